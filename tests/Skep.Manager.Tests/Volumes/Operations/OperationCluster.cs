using System.Collections.Concurrent;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Scheduling;
using Skep.Manager.Tests.Support;
using Skep.Manager.VolumeOperations;
using Skep.Scheduling;
using Skep.Store;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.Tests.Volumes;

/// <summary>
/// The real operator, orchestrator and scheduler in one thread. In each tick, each running task checks that its volumes have all writes so
/// far, and adds one.
/// </summary>
public abstract class OperationCluster : VolumeCluster
{
    protected static readonly BackupRepository Repository = new() { Location = "/mnt/backup", Passphrase = "correct horse" };

    private readonly Continuations _continuations = new();

    protected OperationCluster()
    {
        Disks = new(Cluster.Time);
        foreach (string node in (string[])["n1", "n2", "n3"])
        {
            Cluster.Change(node, static n => n.Description.Engine.Labels[SkepMark.EngineLabel] = SkepMark.Version);
        }
        Cluster.Write(FinalizedRelease.Write);
        ChangeLeader();
    }

    private protected SimulatedDisks Disks { get; }

    private protected VolumeOperator Leader { get; private set; } = null!;

    /// <summary>Starts further loops on each new leader.</summary>
    protected Action? OnLeaderChange { get; set; }

    /// <summary>Runs in each tick, before the tasks write.</summary>
    protected Action? OnTick { get; set; }

    /// <summary>The number of writes to each volume.</summary>
    protected Dictionary<string, long> Written { get; } = [];

    protected List<string> Problems =>
        Cluster.Store.Read(view => VolumeProblems.Find(view, Cluster.Now)).ConvertAll(static problem => problem.Describe().Detail);

    protected bool IsStopped => Cluster.Tasks(Db).TrueForAll(static t => t.Observed() != TaskState.Running);

    /// <summary>The former leader's attempts continue as far as they can.</summary>
    protected void ChangeLeader()
    {
        VolumeOperator leader = null!;
        Leader = leader = new(
            Cluster.Store,
            (node, request, ct) => Leader == leader ? OpenAsync(node, request, ct) : throw new IOException("not connected"),
            Cluster.Time,
            NullLogger<VolumeOperator>.Instance);
        Cluster.StartManager();
        OnLeaderChange?.Invoke();
    }

    /// <summary>For operations that do some of their work on the thread pool: the other loops run only when that is done.</summary>
    private protected void WaitForPoolWith(TestThread thread) => _continuations.WaitForPool = thread.Serve;

    /// <summary>Starts the service db on n1, and lets it write.</summary>
    protected string StartDatabase(Action<ServiceSpec>? change = null)
    {
        Assert.Equal("n1", Start(change: change));
        Run(1);
        return Cluster.Running(Db)[0].Id;
    }

    protected T Request<T>(Func<VolumeOperationsService, ServerCallContext, Task<T>> send)
    {
        var fleet = new SharedFleet();
        fleet.Set(Cluster.Store.Read(SchedulerCore.From).Fleet);
        using var call = Call.From("n1");
        Task<T> response = _continuations.Run(() => send(new(Cluster.Store, fleet, Leader, OpenAsync, Cluster.Time), call));
        RunUntil(() => response.IsCompleted);
        return response.GetAwaiter().GetResult();
    }

    protected VolumeOperation Move(string node = "n2") => Request((api, call) => api.Move(new() { Volume = "data", NodeId = node }, call));

    protected VolumeOperation Backup() =>
        Request(static (api, call) => api.Backup(new() { Volume = "data", Repository = Repository }, call));

    protected VolumeOperation Cancel() => Request(static (api, call) => api.Cancel(new() { Volume = "data" }, call));

    protected VolumeOperation? Ended(VolumeOperation operation) =>
        Cluster.Store.Read(view => StoredOperations.Ended.Find(view, operation.Id));

    /// <summary>Waits for an operation's end, and returns its error.</summary>
    protected string Finish(VolumeOperation operation)
    {
        RunUntil(() => Ended(operation) is not null);
        return Ended(operation)!.Error;
    }

    protected void Fail(StepAction action, string reason) =>
        Disks.BeforeStep = (step, _) => step == action ? throw new IOException(reason) : Task.CompletedTask;

    protected void Hang(StepAction action) =>
        Disks.BeforeStep = (step, ct) => step == action ? Task.Delay(Timeout.InfiniteTimeSpan, Cluster.Time, ct) : Task.CompletedTask;

    protected void AssertWritesOn(string node, string volume = "data")
    {
        long before = Written[volume];
        RunUntil(() => Written[volume] > before + 20);
        Assert.Equal(Written[volume], Disks.Data[(node, volume)]);
    }

    protected static string Refused(Func<object> request) => Assert.Throws<RpcException>(request).Status.Detail;

    protected void Skip(TimeSpan time) => _continuations.Run(() =>
    {
        Cluster.Time.Advance(time);
        return Cluster.Now;
    });

    protected void Run(double seconds)
    {
        DateTimeOffset end = Cluster.Now.AddSeconds(seconds);
        RunUntil(() => Cluster.Now >= end);
    }

    protected void RunUntil(Func<bool> isMet)
    {
        for (int ticks = 0; !isMet(); ticks++)
        {
            if (ticks == 3_000)
            {
                Assert.Fail($"{string.Join('\n', Cluster.Store.Read(StoredOperations.Active))}\n{Cluster.Describe()}");
            }
            _continuations.Run(() => Leader.StepAsync(triggers: true, CancellationToken.None)).GetAwaiter().GetResult();
            Cluster.Run(0.1);
            OnTick?.Invoke();
            Write();
        }
    }

    protected virtual void Write()
    {
        foreach (SwarmTask task in Cluster.Store.Read(static view => view.List<SwarmTask>()
            .Where(t => t.Observed() == TaskState.Running && !TaskFacts.IsUnreachable(view.Get<Node>(t.NodeId))).ToList()))
        {
            foreach (string volume in LocalVolumes.MountedBy(task))
            {
                long found = Disks.Data.GetValueOrDefault((task.NodeId, volume));
                if (found != Written.GetValueOrDefault(volume))
                {
                    Assert.Fail($"{volume} has {found} of {Written[volume]} writes on {task.NodeId}\n{Cluster.Describe()}");
                }
                Disks.Data[(task.NodeId, volume)] = Written[volume] = found + 1;
            }
        }
    }

    private protected virtual Task<IVolumeSession> OpenAsync(string node, VolumeSessionRequest request, CancellationToken ct) =>
        Task.FromResult(Disks.Open(node.Length == 0 ? "" : Cluster.Store.Read(view => VolumeChecks.Usable(view, node).Id), request));

    /// <summary>Keeps asynchronous code on the test's thread.</summary>
    private sealed class Continuations : SynchronizationContext
    {
        private readonly ConcurrentQueue<Action> _pending = [];

        public Action? WaitForPool { get; set; }

        public override void Post(SendOrPostCallback d, object? state) => _pending.Enqueue(() => d(state));

        public T Run<T>(Func<T> start)
        {
            SynchronizationContext? outer = Current;
            SetSynchronizationContext(this);
            try
            {
                T result = start();
                for (WaitForPool?.Invoke(); _pending.TryDequeue(out Action? next); WaitForPool?.Invoke())
                {
                    next();
                }
                return result;
            }
            finally
            {
                SetSynchronizationContext(outer);
            }
        }
    }
}
