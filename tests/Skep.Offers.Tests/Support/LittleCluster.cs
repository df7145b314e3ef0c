using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Api;
using Skep.Manager.Scheduling;
using Skep.Manager.Shares;
using Skep.Manager.Why;
using Skep.Mesos;
using Skep.Offers.Core;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.TestObjects;
using Skep.V1;

namespace Skep.Offers.Tests.Support;

/// <summary>The real master and the real scheduler on a store in memory, driven step by step. The test plays the nodes.</summary>
internal sealed class LittleCluster
{
    public const long Cpu = 1_000_000_000;

    private readonly Random _random;
    private readonly bool _allowsRoot;
    private SchedulerCore _scheduler = null!;
    private StoreSubscription _forScheduler = null!;
    private StoreSubscription _forMaster = null!;
    private int _names;

    /// <summary>Nodes n1, n2 and so on have 4 CPUs, 8 GiB of memory and 1 GiB of disk.</summary>
    public LittleCluster(int nodes = 1, int seed = 1, bool allowsRoot = false)
    {
        (_random, _allowsRoot) = (new(seed), allowsRoot);
        Store = new(Time);
        var host = new Network { Id = "host-id", Spec = new() { Annotations = new() { Name = "host" } } };
        host.Spec.Annotations.Labels[EngineNetworks.PredefinedLabel] = "true";
        Write(tx => tx.Create(host));
        for (int i = 1; i <= nodes; i++)
        {
            Write(tx => tx.Create(A.Node($"n{i}").With(n => n.Description.Engine.Labels[NodeTraits.DiskLabel] = "1g")));
        }
        ElectLeader();
    }

    public FakeTimeProvider Time { get; } = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));

    public ClusterStore Store { get; }

    public bool RequiresLogin { get; set; }

    public SharedFleet Fleet { get; private set; } = null!;

    public Master Master { get; private set; } = null!;

    public WhyExplainer Why => new(Store, new(), Fleet, Time);

    public List<SwarmTask> Tasks => Store.Read(static view => view.List<SwarmTask>().OrderBy(t => t.Id, StringComparer.Ordinal).ToList());

    /// <summary>Loses all that is not stored, as the death of a leader does.</summary>
    public void ElectLeader(bool isServed = true)
    {
        Master?.Close();
        _forScheduler?.Dispose();
        _forMaster?.Dispose();
        Fleet = new();
        RestartScheduler();
        Fleet.TryJoin(static () => { });
        var options = new MasterOptions(
            new() { Id = $"master{++_names}", Ip = 0, Port = 5050 }, isServed, _allowsRoot, () => RequiresLogin);
        var books = new Books(options, Store, Fleet, _random, NullLogger.Instance);
        SetTime(books);
        (Master, _forMaster) = Store.LoadAndSubscribe(stored => new Master(books, stored));
    }

    public void RestartScheduler()
    {
        Fleet.Set(null);
        Fleet.BeginLoading();
        _forScheduler?.Dispose();
        (_scheduler, _forScheduler) = Store.LoadAndSubscribe(SchedulerCore.From);
        Fleet.Set(_scheduler.Fleet);
    }

    public TestFramework Subscribe(string role = "*", Action<FrameworkInfo>? change = null, Caller? caller = null)
    {
        var info = new FrameworkInfo { Name = $"framework{++_names}", User = "nobody", Role = role, FailoverTimeout = 100 };
        change?.Invoke(info);
        var framework = new TestFramework(this, info, caller ?? Caller.Local);
        framework.Subscribe();
        return framework;
    }

    /// <summary>Whether each call is followed by <see cref="Settle"/>. A simulation runs the parts in an order of its own.</summary>
    public bool SettlesByItself { get; init; } = true;

    /// <summary>Runs the scheduler and the master until they have nothing more to do.</summary>
    public void Settle()
    {
        for (int i = 0; i < 3; i++)
        {
            RunMaster();
            RunScheduler();
        }
        RunMaster();
        Master.Offering.Allocate();
    }

    public void Advance(double seconds)
    {
        Time.Advance(TimeSpan.FromSeconds(seconds));
        SettleUnlessSimulated();
    }

    public void SettleUnlessSimulated()
    {
        if (SettlesByItself)
        {
            Settle();
        }
    }

    /// <summary>One step of the loop, without a round of allocation.</summary>
    public void RunMaster()
    {
        Master.WriteAsync(Store, default).GetAwaiter().GetResult();
        SetTime(Master.Books);
        while (_forMaster.Commits.TryRead(out StoreCommit? commit))
        {
            Master.Observe(commit);
        }
        Master.Tick();
    }

    /// <param name="maxCommits">How many commits it hears of before it decides; it may lag behind the store.</param>
    public void RunScheduler(int maxCommits = int.MaxValue)
    {
        for (; maxCommits > 0 && _forScheduler.Commits.TryRead(out StoreCommit? commit); maxCommits--)
        {
            commit.Changes.ToList().ForEach(change => _scheduler.Note(change, Time.GetUtcNow()));
        }
        foreach (Decision decision in Fleet.AwaitsRelease ? [] : _scheduler.Decide(Time.GetUtcNow()))
        {
            Write(tx =>
            {
                if (tx.Get<SwarmTask>(decision.Task.Id) is { } stored && stored.Meta.Version.Equals(decision.Task.Meta.Version))
                {
                    tx.Update(decision.Apply(stored, Time.GetUtcNow().ToTimestamp()));
                }
                else
                {
                    _scheduler.TakeBack(decision);
                }
            });
        }
    }

    public void Write(Action<WriteTransaction> change) => Store.UpdateAsync(change).GetAwaiter().GetResult();

    public void ChangeNode(string id, Action<Node> change) => Change(tx => tx.Update(tx.Get<Node>(id)!.With(change)));

    public void SetRole(string name, Action<RoleSetting> change) => Change(tx =>
    {
        RoleSetting setting = StoredShares.Find(tx, name);
        change(setting);
        StoredShares.Put(tx, setting);
    });

    /// <summary>Adds pending tasks to a service, which is made if it is new.</summary>
    public void AddServiceTasks(string service, int count, double cpus, string? role = null, Func<SwarmTask, SwarmTask>? change = null) =>
        Change(tx =>
        {
            if (tx.Get<Service>(service) is null)
            {
                var spec = new ServiceSpec { Annotations = new() { Name = service } };
                spec.Annotations.Labels.Add(role is null ? [] : new Dictionary<string, string> { [RolePaths.Label] = role });
                tx.Create(new Service { Id = service, Spec = spec });
            }
            for (int i = 0; i < count; i++)
            {
                SwarmTask task = A.Task($"t{++_names}", service).Reserving(nanoCpus: (long)(cpus * Cpu));

                // The scheduler takes tasks of one version for equal.
                task.SpecVersion.Index = (ulong)(cpus * 1000);
                tx.Create(change?.Invoke(task) ?? task);
            }
        });

    public int Placed(string service) => Tasks.Count(t => t.ServiceId == service && Scheduling.NodeState.Holds(t));

    public SwarmTask TaskOf(string mesosId) =>
        Tasks.Where(t => t.ServiceAnnotations?.Labels.GetValueOrDefault(FrameworkTasks.TaskLabel) == mesosId).MaxBy(t => t.Slot)!;

    /// <summary>What a node reports of a framework's task.</summary>
    public void Report(string mesosId, TaskState state, string error = "") => Report(TaskOf(mesosId), state, error);

    public void Report(SwarmTask task, TaskState state, string error = "") => Change(tx => tx.Update(tx.Get<SwarmTask>(task.Id)!.With(t =>
        t.Status = new() { State = state, Err = error, Message = state == TaskState.Rejected ? "preparing" : "started" })));

    public void Change(Action<WriteTransaction> change)
    {
        Write(change);
        SettleUnlessSimulated();
    }

    private void SetTime(Books books) => (books.NowMs, books.Now) = (Time.GetUtcNow().ToUnixTimeMilliseconds(), Time.GetUtcNow());
}
