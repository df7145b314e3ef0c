using CsCheck;
using Docker.Swarmkit.V1;
using Skep.Manager.Scheduling;
using Skep.Scheduling;
using Skep.Store;
using Skep.TestObjects;
using static Docker.Swarmkit.V1.PortConfig.Types;

namespace Skep.Manager.Tests.Scheduling;

/// <summary>Random clusters live through random changes; after every round what was decided is held against brute force.</summary>
[Slow]
public sealed class SchedulerSimulationTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Nothing_is_ever_over_committed_and_only_tasks_that_do_not_fit_wait() =>
        Gen.Int[0, int.MaxValue].ForAll(seed => new World(seed).Live(rounds: 12), iter: 150);

    [Fact]
    public void Tasks_alike_on_nodes_alike_differ_by_at_most_one() =>
        Gen.Select(Gen.Int[1, 20], Gen.Int[1, 100]).ForAll((nodes, tasks) =>
        {
            var core = new SchedulerCore();
            for (int i = 0; i < nodes; i++)
            {
                core.Note(new(StoreChangeKind.Create, A.Node("n" + i), null), Start);
            }
            for (int i = 0; i < tasks; i++)
            {
                core.Note(new(StoreChangeKind.Create, A.Task("t" + i, "s" + (i % 3)), null), Start);
            }
            List<Decision> decisions = core.Decide(Start);
            Assert.Equal(tasks, decisions.Count);
            foreach (IGrouping<string, Decision> service in decisions.GroupBy(d => d.Task.ServiceId))
            {
                int[] counts = [.. Enumerable.Range(0, nodes).Select(n => service.Count(d => d.Node!.Id == "n" + n))];
                Assert.True(counts.Max() - counts.Min() <= 1, $"{service.Key} is uneven: {string.Join(' ', counts)}");
            }
            int[] all = [.. Enumerable.Range(0, nodes).Select(n => decisions.Count(d => d.Node!.Id == "n" + n))];
            Assert.True(all.Max() - all.Min() <= 1, $"nodes are uneven: {string.Join(' ', all)}");
        });

    private sealed class World(int seed)
    {
        private readonly Random _random = new(seed);
        private readonly SchedulerCore _core = new();
        private readonly Dictionary<string, Node> _nodes = [];
        private readonly Dictionary<string, SwarmTask> _tasks = [];
        private int _names;

        public void Live(int rounds)
        {
            for (int round = 0; round < rounds; round++)
            {
                for (int i = _random.Next(1, 25); i > 0; i--)
                {
                    Change();
                }
                DateTimeOffset now = Start.AddMinutes(round);
                foreach (Decision decision in _core.Decide(now))
                {
                    // Now and then a write is lost, as when the task changed meanwhile.
                    if (_random.Next(10) == 0)
                    {
                        _core.TakeBack(decision);
                        continue;
                    }
                    SwarmTask old = _tasks[decision.Task.Id];
                    SwarmTask written = decision.Apply(old, new());
                    _tasks[old.Id] = written;
                    _core.Note(new(StoreChangeKind.Update, written, old), now);
                }
                foreach (Decision decision in _core.Decide(now))
                {
                    SwarmTask old = _tasks[decision.Task.Id];
                    _tasks[old.Id] = decision.Apply(old, new());
                    _core.Note(new(StoreChangeKind.Update, _tasks[old.Id], old), now);
                }
                Judge(round);
            }
        }

        private void Change()
        {
            switch (_random.Next(12))
            {
                case 0 or 1:
                    Put(RandomNode("n" + _names++));
                    break;
                case 2 when _nodes.Count > 0:
                    Put(RandomNode(Any(_nodes)));
                    break;
                case 3 when _nodes.Count > 2:
                    Remove(Any(_nodes));
                    break;
                case 4 or 5 when _tasks.Count > 0:
                    Put(_tasks[Any(_tasks)].With(Advance));
                    break;
                case 6 when _tasks.Count > 0:
                    string id = Any(_tasks);
                    _tasks.Remove(id, out SwarmTask? gone);
                    _core.Note(new(StoreChangeKind.Remove, gone!, null), Start);
                    break;
                default:
                    Put(RandomTask("t" + _names++));
                    break;
            }
        }

        private void Remove(string nodeId)
        {
            _nodes.Remove(nodeId, out Node? node);
            _core.Note(new(StoreChangeKind.Remove, node!, null), Start);
            foreach (SwarmTask task in _tasks.Values.Where(t => t.NodeId == nodeId).ToList())
            {
                Put(task.With(t => (t.Status.State, t.DesiredState) = (TaskState.Orphaned, TaskState.Shutdown)));
            }
        }

        private void Advance(SwarmTask task)
        {
            if (task.NodeId.Length > 0 && task.Status.State >= TaskState.Assigned)
            {
                task.Status.State = _random.Next(3) == 0
                    ? TaskState.Failed
                    : (TaskState)Math.Max((int)task.Status.State, (int)TaskState.Running);
            }
            if (_random.Next(2) == 0 || task.Status.State > TaskState.Running)
            {
                task.DesiredState = TaskState.Shutdown;
            }
        }

        private Node RandomNode(string id) => A.Node(id, _random.Next(5) * A.GiB, _random.Next(5) * 1_000_000_000L).With(n =>
        {
            // A node never shrinks below what it has given away, so that over-commitment is always the scheduler's fault.
            NodeState used = State(n);
            n.Description.Resources.MemoryBytes += Math.Max(0, -used.FreeMemoryBytes);
            n.Description.Resources.NanoCpus += Math.Max(0, -used.FreeNanoCpus);
            for (int i = 0; i < 3; i++)
            {
                n.Description.Resources.Generic.Add(new GenericResource { NamedResourceSpec = new() { Kind = "gpu", Value = "g" + i } });
            }
            n.Spec.Annotations.Labels["zone"] = "z" + _random.Next(3);
            n.Status.State = _random.Next(8) == 0 ? NodeStatus.Types.State.Down : NodeStatus.Types.State.Ready;
            n.Role = (NodeRole)_random.Next(2);
            if (_random.Next(6) == 0)
            {
                n.Description.Engine.EngineVersion = "";
            }
        });

        private SwarmTask RandomTask(string id)
        {
            // Tasks of a service have the same requirements.
            int kind = _random.Next(8);
            SwarmTask task = A.Task(id, "s" + kind);
            task = kind % 2 == 0 ? task.Reserving(A.GiB * (kind / 2), 500_000_000L * kind) : task;
            task = kind == 3 ? task.Constrained("node.labels.zone!=z1") : task;
            task = kind == 4 ? task.Reserving(0, 0, ("gpu", 2)) : task;
            task = kind == 5 ? task.Publishing(80, PublishMode.Host) : task;
            task = kind == 7
                ? task.With(
                    t => t.Spec.Placement = new()
                    {
                        MaxReplicas = 2,
                        Preferences = { new PlacementPreference { Spread = new() { SpreadDescriptor = "node.labels.zone" } } },
                    })
                : task;
            if (_random.Next(10) == 0 && _nodes.Count > 0)
            {
                task.NodeId = Any(_nodes);
            }
            return task;
        }

        private void Judge(int round)
        {
            string at = $"seed {seed} round {round}";
            foreach (Node node in _nodes.Values)
            {
                List<SwarmTask> here = [.. _tasks.Values.Where(t => t.NodeId == node.Id && NodeState.Holds(t))];
                NodeState fresh = State(node);
                NodeState known = _core.Fleet[_core.Fleet.NumberOf(node.Id)];
                Assert.True(fresh.FreeMemoryBytes >= 0 && fresh.FreeNanoCpus >= 0, $"{at}: {node.Id} is over-committed");
                Assert.Equal(
                    (fresh.FreeMemoryBytes, fresh.FreeNanoCpus, fresh.ActiveTasks, fresh.FreeGeneric("gpu")),
                    (known.FreeMemoryBytes, known.FreeNanoCpus, known.ActiveTasks, known.FreeGeneric("gpu")));
                string[] gpus = [.. here.SelectMany(t => t.AssignedGenericResources).Select(g => g.NamedResourceSpec.Value)];
                Assert.True(gpus.Length == gpus.Distinct().Count(), $"{at}: a gpu of {node.Id} was given twice");
                Assert.True(here.Count(t => t.ServiceId == "s5") <= 1, $"{at}: port 80 of {node.Id} was given twice");
                Assert.True(fresh.ActiveTasksOf("s7") <= 2, $"{at}: {node.Id} has too many of s7");
            }
            foreach (SwarmTask task in _tasks.Values.Where(t => t.Status.State == TaskState.Pending && t.DesiredState == TaskState.Running))
            {
                var asked = TaskRequirements.Of(task);
                IEnumerable<Node> may = task.NodeId.Length == 0 ? _nodes.Values : _nodes.Values.Where(n => n.Id == task.NodeId);
                Node? room = may.FirstOrDefault(n => Feasibility.Fits(asked, State(n)));
                Assert.True(room is null, $"{at}: {task.Id} of {task.ServiceId} waits though {room?.Id} has capacity");
                Assert.True(task.Status.Err.Length > 0 || task.NodeId.Length > 0, $"{at}: {task.Id} waits without a reason");
            }
        }

        private NodeState State(Node node) => NodeState.Of(node, _tasks.Values.Where(t => t.NodeId == node.Id));

        private string Any<T>(Dictionary<string, T> from) => from.Keys.Order(StringComparer.Ordinal).ElementAt(_random.Next(from.Count));

        private void Put(Node node)
        {
            bool known = _nodes.TryGetValue(node.Id, out Node? old);
            _nodes[node.Id] = node;
            _core.Note(new(known ? StoreChangeKind.Update : StoreChangeKind.Create, node, old), Start);
        }

        private void Put(SwarmTask task)
        {
            bool known = _tasks.TryGetValue(task.Id, out SwarmTask? old);
            _tasks[task.Id] = task;
            _core.Note(new(known ? StoreChangeKind.Update : StoreChangeKind.Create, task, old), Start);
        }
    }
}
