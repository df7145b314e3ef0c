using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Skep.Manager.Endpoints;
using Skep.Manager.Endpoints.Delivery;
using Skep.Manager.Endpoints.Table;
using Skep.Store;
using Skep.Store.Backups;
using Skep.V1;

namespace Skep.Manager.Tests.Endpoints;

/// <summary>
/// Random commits, withdrawals, slow nodes, reconnects, leader changes and recoveries that lose commits. After each update, a node's table
/// must equal the one computed from scratch, and <see cref="Replica"/> asserts that versions never decrease.
/// </summary>
[Slow]
public sealed class EndpointSimulationTests
{
    [Fact]
    public void Every_node_applies_exactly_its_part_of_the_table()
    {
        (int updates, int catchUps, int withdrawals, int routed, int kept, int blocks) = (0, 0, 0, 0, 0, 0);
        foreach (int seed in Seeds.Take(40, from: 1))
        {
            using var run = new Run(seed);
            if (Record.Exception(() => run.Play(steps: 1500)) is { } failure)
            {
                Assert.Fail($"seed {seed}: {failure}");
            }
            (updates, catchUps, withdrawals) = (updates + run.Updates, catchUps + run.CatchUps, withdrawals + run.Withdrawals);
            (routed, kept, blocks) = (routed + run.RoutedUpdates, kept + run.KeptTopics, blocks + run.Blocks);
        }
        Assert.True(kept > 200 && blocks > 200, $"only {kept} topics were kept, and {blocks} blocks sent");
        Assert.True(routed > 200, $"only {routed} tables had routed tasks");
        Assert.True(updates > 1000 && catchUps > 20 && withdrawals > 100, $"too little happened: {(updates, catchUps, withdrawals)}");
    }

    private sealed class Run : IDisposable
    {
        private const string AsRouter = "routes";

        private readonly Random _random;
        private readonly RandomChanges _changes;
        private readonly FakeTimeProvider _time = new();
        private readonly ClusterStore _store;
        private readonly SimulatedNode[] _nodes = [.. RandomChanges.Nodes.Select(id => new SimulatedNode(id))];
        private readonly HashSet<string> _withdrawn = [];
        private readonly List<(Withdrawal Withdrawal, string TaskId, (Watcher, string)[] Clients)> _waiting = [];
        private readonly Queue<IStoreLists> _afterCommit = new();
        private (ulong Index, Snapshot Content) _backup;
        private StoreSubscription _commits;
        private IStoreLists _applied = null!;
        private Watchers _watchers = null!;

        public Run(int seed)
        {
            _random = new(seed);
            _changes = new(_random);
            _store = new(_time);
            _store.Put(RandomChanges.Nodes.Select(id => Objects.NodeAt(id)));
            _backup = StoreBackup.Capture(_store);
            _commits = _store.Subscribe();
            Lead();
        }

        public int Updates { get; private set; }

        /// <summary>Complete tables that followed a missed removal.</summary>
        public int CatchUps { get; private set; }

        public int KeptTopics { get; private set; }

        public int Blocks { get; private set; }

        public int RoutedUpdates { get; private set; }

        public int Withdrawals { get; private set; }

        private TimeSpan Now => _time.GetUtcNow() - _time.Start;

        public void Play(int steps)
        {
            for (int step = 0; step < steps; step++)
            {
                Step(_changes.Any(_nodes));
                CheckWithdrawals();
            }
            Apply(int.MaxValue);
            foreach (SimulatedNode node in _nodes)
            {
                Exchange(node);
                Exchange(node);
                Exchange(node);
                AssertSame(ExpectedTable.Of(node.Id, _store.CaptureLists(), _withdrawn), node.Table);
            }
            Assert.All(_waiting, w => Assert.True(w.Withdrawal.Settled.IsCompleted, $"the withdrawal of {w.TaskId} still waits"));
            _watchers.Sweep(Now);
            Assert.False(_watchers.Table.Topics.Ports.HasRemovals || _watchers.Table.Topics.Nodes.HasRemovals);
        }

        public void Dispose()
        {
            _commits.Dispose();
            _store.Dispose();
        }

        private static void AssertSame(List<EndpointEntry> expected, Replica table)
        {
            EndpointEntry[] actual = [.. table.Entries.Select(e => new EndpointEntry(e) { Key = "" })];
            if (expected.Count != actual.Length || expected.Except(actual).Any())
            {
                Assert.Fail($"missing: {string.Join(' ', expected.Except(actual))}; extra: {string.Join(' ', actual.Except(expected))}");
            }
        }

        private void Step(SimulatedNode node)
        {
            switch (_random.Next(1000))
            {
                case < 300:
                    _store.Commit(tx => Enumerable.Range(0, _random.Next(1, 4)).ToList().ForEach(_ => _changes.Make(tx)));
                    if (_commits.Commits.Count > _afterCommit.Count)
                    {
                        _afterCommit.Enqueue(_store.CaptureLists());
                    }
                    break;
                case < 480:
                    Apply(_random.Next(1, 5));
                    break;
                case < 880 when !node.IsFrozen:
                    Exchange(node);
                    break;
                case >= 880 and < 930:
                    _time.Advance(TimeSpan.FromSeconds(1));
                    _watchers.Sweep(Now);
                    break;
                case >= 930 and < 960:
                    Withdraw();
                    break;
                case >= 960 and < 985:
                    node.IsFrozen = !node.IsFrozen && _random.Next(2) == 0;
                    break;
                case >= 985 and < 990:
                    Connect(node);
                    break;
                case >= 990 and < 994 when node.Watcher is not null:
                    _watchers.Close(node.Watcher, Status.DefaultCancelled);
                    break;
                case 994 or 995:
                    _backup = StoreBackup.Capture(_store);
                    break;
                case 996 or 997:
                    Lead();
                    break;
                case 998:
                    _time.Advance(TimeSpan.FromSeconds(1));
                    _store.Restore(_backup.Index, _backup.Content.Clone());
                    Lead();
                    break;
            }
        }

        private void Lead()
        {
            _watchers?.CloseAll(Status.DefaultCancelled);
            _commits.Dispose();
            _afterCommit.Clear();
            _withdrawn.Clear();
            _waiting.Clear();
            ulong epoch = EndpointEpoch.AdvanceAsync(_store, _time, default).GetAwaiter().GetResult();
            (_applied, _commits) = _store.LoadAndSubscribe(lists => lists);
            _watchers = new(new EndpointTable(_applied, _store.Version, []), epoch);
        }

        private void Apply(int max)
        {
            List<StoreCommit> commits = [];
            while (commits.Count < max && _commits.Commits.TryRead(out StoreCommit? commit))
            {
                commits.Add(commit);
                _applied = _afterCommit.Dequeue();
            }
            _watchers.Apply(commits);
        }

        private void Connect(SimulatedNode node)
        {
            (node.Watcher, node.InFlight) = (_watchers.Open(node.Id), []);
            node.Table.Reconnect();

            // The first node runs 0.3.0.
            node.Watcher.Resume(node == _nodes[0] ? new() : node.Table.FirstAck.Clone());
        }

        // One of: connect, apply the update in flight, or send the next one if the watcher was woken.
        private void Exchange(SimulatedNode node)
        {
            if (node.Watcher is not { Ended.IsCompleted: false } watcher)
            {
                Connect(node);
                Exchange(node);
            }
            else if (node.InFlight.Count > 0)
            {
                node.InFlight.ForEach(node.Table.Receive);
                AssertSame(node.Expected, node.Table);
                Updates++;
                KeptTopics += node.InFlight[0].KeptTopics.Count;
                Blocks += node.InFlight[0].Blocks.Count;
                RoutedUpdates += node.Table.RouteTasks.Any() ? 1 : 0;
                CatchUps += node.InFlight[0] is { Complete: true, Sequence: > 1 } ? 1 : 0;
                node.InFlight = [];
                Assert.True(watcher.Acknowledge(node.Table.Sequence));
            }
            else if (watcher.Ready.Reset())
            {
                (node.InFlight, node.Expected) = (_watchers.Take(watcher, Now), ExpectedTable.Of(node.Id, _applied, _withdrawn));
            }
        }

        private void Withdraw()
        {
            Apply(int.MaxValue);
            SwarmTask[] running =
                [.. _applied.List<SwarmTask>().Where(t => t.Status.State == TaskState.Running).OrderBy(t => t.Id, StringComparer.Ordinal)];
            if (running.Length > 0)
            {
                SwarmTask task = _changes.Any(running);
                _withdrawn.Add(task.Id);

                // A node whose last task on a network has ended may still have the network's entries, but sends no traffic there.
                (Watcher, string)[] clients =
                [
                    .. from node in _nodes
                       where node.Watcher is { Ended.IsCompleted: false }
                       from entry in ExpectedTable.Of(node.Id, _applied, _withdrawn)
                       where entry.Network is not null || entry.Routes?.ServiceId == task.ServiceId
                       select (node.Watcher, entry.Network?.NetworkId ?? AsRouter),
                ];
                _waiting.Add((_watchers.Withdraw(task, Now), task.Id, clients));
            }
        }

        private void CheckWithdrawals()
        {
            foreach ((Withdrawal withdrawal, string taskId, (Watcher, string)[] clients) in
                _waiting.Where(w => w.Withdrawal.Settled.IsCompleted))
            {
                int stale = _nodes.Count(
                    n => n.Table.Tasks.Any(t => t.TaskId == taskId && t.Serving && clients.Contains((n.Watcher!, t.NetworkId)))
                        || (n.Table.RouteTasks.Any(t => t.TaskId == taskId && t.Serving) && clients.Contains((n.Watcher!, AsRouter))));
                Assert.True(stale <= withdrawal.PendingNodes, $"{stale} nodes still send traffic to {taskId}");
                Withdrawals++;
            }
            _waiting.RemoveAll(w => w.Withdrawal.Settled.IsCompleted);
        }
    }

    private sealed class SimulatedNode(string id)
    {
        public string Id => id;

        public Replica Table { get; } = new();

        public Watcher? Watcher { get; set; }

        public bool IsFrozen { get; set; }

        public List<EndpointUpdate> InFlight { get; set; } = [];

        public List<EndpointEntry> Expected { get; set; } = [];
    }
}
