using CsCheck;
using Docker.Swarmkit.V1;
using Skep.Manager.Shares;
using Skep.Mesos;
using Skep.Offers.Holdings;
using Skep.Offers.Tasks;
using Skep.Offers.Tests.Support;
using Skep.Scheduling;
using Skep.Specs;
using Skep.TestObjects;
using static Skep.Offers.Tests.Support.LittleCluster;
using static Skep.Offers.Tests.Support.TestFramework;

namespace Skep.Offers.Tests.Allocation;

/// <summary>
/// Services, frameworks, nodes and leaders act in a random order, while the scheduler lags behind the store. A failure names the seed that
/// replays it.
/// </summary>
[Slow]
public sealed class Simulated_clusters
{
    [Fact]
    public void Never_overfill_a_node_or_a_role_or_offer_a_thing_twice_and_tell_the_end_of_every_task() =>
        Gen.Int.ForAll(
            seed => new World(seed).Live(steps: 400), iter: Seeds.For(150, 150, 5_000));

    private sealed class World
    {
        private const int Nodes = 3;
        private const long Limit = 5 * Cpu;

        private readonly Random _random;
        private readonly LittleCluster _c;
        private readonly List<TestFramework> _frameworks;

        // The tasks that a framework has launched and whose end it has not heard.
        private readonly Dictionary<string, TestFramework> _open = [];
        private int _names;

        public World(int seed)
        {
            (_random, _c) = (new(seed), new(Nodes, seed) { SettlesByItself = false });
            _c.SetRole("a", r => r.LimitNanoCpus = Limit);
            _c.SetRole("b", r => r.KeepNanoCpus = 2 * Cpu);
            _c.Settle();
            _frameworks = [.. ((string[])["a", "a/x", "b", "*"]).Select(role => _c.Subscribe(role, info =>
            {
                info.FailoverTimeout = 1e6;
                With(role == "b" ? [Capability.PartitionAware, Capability.TaskKillingState] : [])(info);
            }))];
        }

        public void Live(int steps)
        {
            bool hasLostNode = false;
            for (int step = 0; step < steps; step++)
            {
                hasLostNode |= Act();
                CheckStore(checksLimit: !hasLostNode);
            }
            End();
        }

        private T? Any<T>(IEnumerable<T> all) => all.ToList() is [_, ..] some ? some[_random.Next(some.Count)] : default;

        // True if a node went down. Its tasks count for their role again if it returns, whatever the limit.
        private bool Act()
        {
            TestFramework f = Any(_frameworks)!;
            switch (_random.Next(100))
            {
                case < 25 when Any(f.Offers) is { } offer:
                    Answer(f, offer);
                    break;
                case < 40:
                    _c.RunMaster();
                    _c.Master.Offering.Allocate();
                    CheckOffers();
                    break;
                case < 55:
                    _c.RunScheduler(maxCommits: _random.Next(6));
                    break;
                case < 60:
                    string? role = Any((string?[])[null, "a/x", "b"]);
                    _c.AddServiceTasks($"s-{role}", 1, _random.Next(1, 5) / 2.0, role);
                    break;
                case < 80 when Any(_c.Tasks.Where(NodeState.Holds)) is { } task:
                    _c.Report(task, Any((TaskState[])[TaskState.Running, TaskState.Complete, TaskState.Failed]));
                    break;
                case < 90:
                    Listen(f);
                    break;
                case < 92 when Any(_open.Where(t => t.Value == f).Select(t => t.Key)) is { } id:
                    f.Kill(id);
                    break;
                case < 96:
                    _c.Advance(_random.Next(30));
                    break;
                case < 97:
                    _c.RestartScheduler();
                    break;
                case < 99:
                    _c.ElectLeader();
                    _frameworks.ForEach(Resubscribe);
                    break;
                default:
                    bool isDown = _random.Next(2) == 0;
                    _c.ChangeNode(
                        $"n{_random.Next(Nodes) + 1}",
                        n => n.Status.State = isDown ? NodeStatus.Types.State.Down : NodeStatus.Types.State.Ready);
                    return isDown;
            }
            return false;
        }

        private void Answer(TestFramework f, Offer offer)
        {
            string role = f.Info.Role;
            double reserved = role == "*" ? 0 : Amount(offer, "cpus", role);
            var part = new AgentResources { Resources = { Scalar("cpus", 0.5, role) } };
            switch (_random.Next(8))
            {
                case 0:
                    f.Decline(offer, _random.Next(3));
                    break;
                case 1:
                    f.Accept(offer, new Operation { Type = Operation.Types.Type.Reserve, Reserve = part });
                    break;
                case 2:
                    f.Accept(
                        offer, new Operation { Type = Operation.Types.Type.Unreserve, Unreserve = part }, LaunchOf(NewTask(0.5, null)));
                    break;
                default:
                    f.Accept(offer, LaunchOf(NewTask(_random.Next(1, 5) / 2.0, null), NewTask(0.5, reserved > 0 ? role : null)));
                    break;
            }

            TaskInfo NewTask(double cpus, string? reservedFor)
            {
                _open[$"task{++_names}"] = f;
                TaskInfo task = Task(offer, $"task{_names}");
                task.Resources[0] = Scalar("cpus", cpus, reservedFor);
                task.Resources.Add(Scalar("disk", 200));
                ulong port = offer.Resources.FirstOrDefault(r => r.Name == "ports")?.Ranges.Range[0].Begin ?? 31_000;
                task.Resources.Add(Ports(port + (ulong)_random.Next(2), port + 1));
                return task;
            }
        }

        private void Listen(TestFramework f)
        {
            foreach (StatusUpdate update in f.TakeUpdates())
            {
                // A task that its framework takes for ended must not be wanted to run: the framework would launch a second one.
                if (update.State.IsEnd() && _open.Remove(update.TaskId.Value) && _c.TaskOf(update.TaskId.Value) is { } task)
                {
                    Assert.True(!NodeState.Holds(task) || task.DesiredState >= TaskState.Shutdown, $"the task of {update} continues");
                }
                if (update.HasUuid)
                {
                    f.Acknowledge(update);
                }
            }
        }

        private void Resubscribe(TestFramework f)
        {
            f.TakeUpdates();
            f.Subscribe();
            f.Call(new()
            {
                Type = Mesos.Scheduler.Call.Types.Type.Reconcile,
                Reconcile = new()
                {
                    Tasks = { _open.Where(t => t.Value == f).Select(t => new Mesos.Scheduler.TaskOnAgent { TaskId = MesosId.Of(t.Key) }) },
                },
            });
        }

        // From the store alone: what tasks and reservations hold.
        private List<(string Node, string Role, Portion Held)> Holdings() =>
        [
            .. _c.Tasks.Where(NodeState.Holds).Select(t => TaskRecord.Read(t) is { } record
                ? (t.NodeId, record.Role, record.Resources.Unreserved)
                : (t.NodeId, t.ServiceId[2..], new Portion(TaskRequirements.Of(t).Quantities, default))),
            .. _c.Store.Read(StoredShares.Reservations.All)
                .Select(r => (r.Value.NodeId, r.Value.Role, new Portion(new(r.Value.NanoCpus, r.Value.MemoryBytes), default))),
        ];

        private static void CheckNodes(IEnumerable<(string Node, Portion Held)> holdings)
        {
            foreach (IGrouping<string, Portion> node in holdings.GroupBy(h => h.Node, h => h.Held))
            {
                Portion sum = node.Aggregate((a, b) => a + b);
                Assert.True(new Quantities(4 * Cpu, 8 * A.GiB, A.GiB).Contains(sum.Quantities), $"{node.Key} has given out {sum}");
                Assert.Equal(node.Sum(p => p.Ports.Count), sum.Ports.Count);
            }
        }

        private void CheckStore(bool checksLimit)
        {
            List<(string Node, string Role, Portion Held)> holdings = Holdings();
            CheckNodes(holdings.Select(h => (h.Node, h.Held)));
            Assert.True(!checksLimit || holdings.Where(h => RolePaths.IsWithin(h.Role, "a")).Sum(h => h.Held.Quantities.NanoCpus) <= Limit);
        }

        private void CheckOffers() => CheckNodes(Holdings().Select(h => (h.Node, h.Held)).Concat(
            _frameworks.SelectMany(f => f.Offers).Select(o => (o.AgentId.Value, ResourceMessages.Read(
                [.. o.Resources]).Unreserved))));

        private void End()
        {
            _c.Settle();
            _c.Tasks.Where(t => t.ServiceId.Length == 0 && NodeState.Holds(t)).ToList().ForEach(t => _c.Report(t, TaskState.Complete));
            for (int i = 0; i < 8; i++)
            {
                _c.Settle();
                _frameworks.ForEach(Listen);
            }
            Assert.Empty(_open.Keys);
            Assert.All(_c.Master.Books.Nodes.Values, node => Assert.True(node.Used.IsEmpty));

            // The scheduler's running sums equal those of one that has just started.
            (Quantities, Quantities, Quantities) Sums() =>
                _c.Fleet.Use(f => (f.Roles.Free, f.Roles.Total, f.Roles.UsedBy("a") + f.Roles.UsedBy("b")));
            (Quantities, Quantities, Quantities) running = Sums();
            _c.RestartScheduler();
            Assert.Equal(running, Sums());
        }
    }
}
