using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Time.Testing;
using Skep.Api;
using Skep.Manager.Dispatch.Writing;
using Skep.Manager.Endpoints.Table;
using Skep.Manager.Orchestration;
using Skep.Manager.Scheduling;
using Skep.Manager.Why;
using Skep.Store;

namespace Skep.Manager.Tests.Orchestration;

/// <summary>
/// From a service's creation to its tasks' reports that they run, on one thread. The bounds are about a fifth above the costs, which do not
/// depend on the machine.
/// </summary>
public sealed class The_cost_of_a_task : IProposer, IDisposable
{
    private const int Nodes = 200, Services = 10, Replicas = 100, Tasks = Services * Replicas;

    private readonly FakeTimeProvider _time = new();
    private readonly List<byte[]> _log = [];
    private readonly ClusterStore _leader;

    public The_cost_of_a_task() => _leader = new(_time, this);

    public void Dispose() => _leader.Dispose();

    [Fact]
    public async Task In_the_log_is_three_small_changes_that_share_their_entries()
    {
        await CreateNodesAndServicesAsync();
        int before = _log.Count;

        await RunTasksAsync();

        Assert.InRange(_log.Count - before, 1, 3 * Tasks / 150);
        Assert.InRange(_log.Skip(before).Sum(static entry => entry.Length) / Tasks, 1, 520);
    }

    [Fact]
    public async Task In_the_leaders_allocations_is_bounded()
    {
        await CreateNodesAndServicesAsync();
        long before = GC.GetAllocatedBytesForCurrentThread();

        await RunTasksAsync();

        Assert.InRange(BytesPerTaskSince(before), 1, 12_000);
    }

    [Fact]
    public async Task In_a_followers_allocations_is_bounded()
    {
        await CreateNodesAndServicesAsync();
        await RunTasksAsync();
        using var follower = new ClusterStore(_time);
        long before = GC.GetAllocatedBytesForCurrentThread();

        _log.ForEach(entry => follower.Apply(follower.Version + 1, entry));

        Assert.InRange(BytesPerTaskSince(before), 1, 6_200);
        Assert.Equal(_leader.TakeSnapshot(), follower.TakeSnapshot());
    }

    [Fact]
    public async Task In_the_allocations_for_its_services_health_is_bounded()
    {
        await CreateNodesAndServicesAsync();
        await RunTasksAsync();
        ClusterDigest NewDigest() => new(_leader, new(), new(), _time);
        Assert.All(NewDigest().Services(static _ => true), static service => Assert.True(service.HasConverged));
        long before = GC.GetAllocatedBytesForCurrentThread();

        NewDigest().Services(static _ => true);

        Assert.InRange(BytesPerTaskSince(before), 1, 550);
    }

    ValueTask<ulong> IProposer.BeginAsync() => new(1UL);

    Task<ulong> IProposer.ProposeAsync(byte[][] transactions, ulong term)
    {
        _log.AddRange(transactions);
        Array.ForEach(transactions, entry => _leader.Apply(_leader.Version + 1, entry));
        return Task.FromResult(_leader.Version);
    }

    private static long BytesPerTaskSince(long allocated) => (GC.GetAllocatedBytesForCurrentThread() - allocated) / Tasks;

    private async Task CreateNodesAndServicesAsync()
    {
        await _leader.UpdateAsync(FinalizedRelease.Write);
        await _leader.BatchAsync(Enumerable.Range(0, Nodes), static (tx, _) => tx.Create(LittleManager.NewNode(Ids.New())));
        await _leader.BatchAsync(Enumerable.Range(0, Services), static (tx, number) => tx.Create(new Service
        {
            Id = Ids.New(),
            SpecVersion = new() { Index = 1 },
            Spec = new()
            {
                Annotations = new() { Name = $"app-{number}" },
                Replicated = new() { Replicas = Replicas },
                Task = new() { Container = new() { Image = "app", Env = { $"LARGE={new string('x', 2_000)}" } } },
            },
        }));
    }

    private async Task RunTasksAsync()
    {
        DateTimeOffset now = _time.GetUtcNow();
        using StoreSubscription subscription = _leader.Subscribe();
        var orchestrator = new Orchestrator(_leader, _time, Ids.New, new());
        orchestrator.Load(_leader.CaptureLists());
        var scheduler = SchedulerCore.From(_leader.CaptureLists());
        var endpoints = new EndpointTable(_leader.CaptureLists(), _leader.Version, []);

        await orchestrator.StepAsync(CancellationToken.None);
        await ObserveAsync();
        List<Decision> decisions = scheduler.Decide(now);
        await _leader.BatchAsync(decisions, (tx, decision) => decision.TryWrite(tx, now.ToTimestamp()));
        await ObserveAsync();
        await _leader.BatchAsync(decisions, (tx, placed) =>
            StatusChanges.Observe(tx, placed.Task.Id, new(placed.Node!.Id, now), new() { State = TaskState.Running }, "leader", now));
        await ObserveAsync();
        Assert.Equal(Tasks, _leader.CaptureLists().List<SwarmTask>().Count(static task => task.Observed() == TaskState.Running));

        Task ObserveAsync()
        {
            while (subscription.Commits.TryRead(out StoreCommit? commit))
            {
                orchestrator.Observe(commit);
                endpoints.Apply(commit);
                foreach (StoreChange change in commit.Changes)
                {
                    scheduler.Note(change, now);
                }
            }
            return orchestrator.StepAsync(CancellationToken.None);
        }
    }
}
