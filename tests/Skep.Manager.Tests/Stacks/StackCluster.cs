using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Rollouts;
using Skep.Manager.Routing.Claims;
using Skep.Manager.Routing.Explanations;
using Skep.Manager.Scheduling;
using Skep.Manager.Stacks;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Why;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.TestObjects;
using Skep.V1;

namespace Skep.Manager.Tests.Stacks;

/// <summary>
/// The real Stacks service and loops on a <see cref="LittleManager"/>. Tasks of the image "crash" fail, and jobs complete after 1 s.
/// </summary>
internal sealed class StackCluster : IProposer
{
    private readonly SharedFleet _fleet = new();
    private int _writesLeft = int.MaxValue;

    public StackCluster(int seed = 1)
    {
        Manager = new(nodes: 0, seed, time => Store = new(time, this)) { FateOf = FateOf, HasScheduler = true };
        Manager.Write(static tx => Array.ForEach(["n1", "n2", "n3"], id => tx.Create(A.Node(id).WithDataPath())));
        ChangeLeader();
    }

    public LittleManager Manager { get; }

    public ClusterStore Store { get; private set; } = null!;

    public StacksService Stacks { get; private set; } = null!;

    public WhyExplainer Why { get; private set; } = null!;

    public HttpRoutesService Routes { get; private set; } = null!;

    public List<Skep.Manager.Routing.Routers.ConnectedRouter> Routers { get; } = [];

    public Dictionary<string, SiteCertificateStatus> Certificates { get; } = [];

    public KeptLog Log { get; } = new(LogLevel.Warning);

    public IReadOnlyList<string> Warnings => Log.Lines;

    /// <summary>Runs before each transaction is committed.</summary>
    public Action? OnWrite { get; set; }

    public Deployment Deployment => Get().Deployment;

    public static Support.Call Call { get; } = Support.Call.From("manager");

    public static Fate FateOf(SwarmTask task) => task.Spec.Container.Image == "crash" ? Fate.FailsAfter(0.5)
        : task.Spec.Container.Image == "missing" ? Fate.Rejected
        : task.JobIteration is null ? Fate.Runs
        : Fate.CompletesAfter(1);

    /// <summary>Replaces everything that is not in the store.</summary>
    public void ChangeLeader()
    {
        Manager.StartManager();
        Routes = new(Store, Manager.Time, Log) { Connected = () => Routers, Certificates = (_, _) => Certificates };
        Why = new(Store, Manager.Waiting, _fleet, Manager.Time)
        {
            Routes = Routes,
            TroubledStacks = () => StoredDeployments.Troubled(Store),
        };
        Why.Problems
            .Add(() => NodeProblems.Find(Store, Why.Digest, new()))
            .Add(() => ServiceProblems.Find(Why.Digest))
            .Add(() => DeploymentProblems.Find(Store, Why.Digest))
            .Add(Routes.FindProblems);
        Stacks = new(Store, _fleet, Why, Manager.Time, Log);
        Manager.Start(Stacks.NewDeployer());
        Manager.Start(Stacks.NewSweeper());
        Manager.Start(Stacks.NewSequencer());
        Manager.Start(new ClaimKeeper(Store));
        Manager.Start(Routes.Monitor);
        Manager.RecordFailures();
        Manager.Start(new RevisionKeeper(Store, Why.Digest.Snapshot, Manager.Time));
    }

    public StackPlan Plan(StackSpec stack, bool prune = false) => Plan(new DeployStackRequest { Stack = stack, Prune = prune });

    public StackPlan Plan(DeployStackRequest request) => Result(WithFleet().Plan(request, Call));

    public DeployStackResponse Start(StackSpec stack, bool prune = false) => Start(new DeployStackRequest { Stack = stack, Prune = prune });

    /// <param name="writes">The leader is lost after this many transactions of the call.</param>
    public DeployStackResponse Start(DeployStackRequest request, int writes = int.MaxValue)
    {
        _writesLeft = writes;
        try
        {
            return Result(WithFleet().Deploy(request, Call));
        }
        finally
        {
            _writesLeft = int.MaxValue;
        }
    }

    /// <summary>Deploys a stack that is valid, and runs until the deployment has ended.</summary>
    public Deployment Deploy(StackSpec stack, bool prune = false)
    {
        DeployStackResponse response = Start(stack, prune);
        Assert.True(response.Deployment is not null, response.Plan.ToString());
        return Finish(stack.Name);
    }

    public void Succeed(StackSpec stack, bool prune = false)
    {
        Deployment deployment = Deploy(stack, prune);
        Assert.True(deployment.State == Deployment.Types.State.Succeeded, deployment.ToString());
    }

    public Deployment Finish(string stack = Shop.Name)
    {
        Manager.RunUntil(() => Stored(stack)!.State != Deployment.Types.State.Running, "the deployment ends", withinSeconds: 300);
        return Get(stack).Deployment;
    }

    public StoredDeployment? Stored(string stack = Shop.Name) => Store.Read(view => StoredDeployments.Find(view, stack));

    public GetStackResponse Get(string stack = Shop.Name, params string[] anyLabel) =>
        Result(Stacks.Get(new() { Name = stack, AnyLabel = { anyLabel } }, Call));

    public IList<StackRow> List(params string[] anyLabel) => Result(Stacks.List(new() { AnyLabel = { anyLabel } }, Call)).Stacks;

    public RemoveStackResponse Remove(string stack = Shop.Name) => Result(Stacks.Remove(new() { Name = stack }, Call));

    public IList<StackBrief> Troubled() => Result(Why.ClusterStatus(new(), Call)).TroubledStacks;

    /// <summary>A service of the stack by its short name, or null.</summary>
    public Service? Service(string name) => Store.Read(view => view.ByName<Service>($"{Shop.Name}_{name}"));

    public ulong RunsOf(string job) => Service(job)!.JobStatus.JobIteration.Index + 1;

    public string[] TaskIds(string name) => [.. Manager.Wanted(Service(name)!.Id).Select(static t => t.Id)];

    public string[] Names<T>()
        where T : class, IStoreObject => [.. Store.CaptureLists().List<T>().Select(StackObjects.NameOf).Order(StringComparer.Ordinal)];

    /// <summary>The kinds of the resources that stacks have in the store.</summary>
    public string[] Records() =>
    [
        .. Store.CaptureLists().List<Resource>().Select(static r => r.Kind).Where(
            static k => k is not ("skep.failures.v1" or "skep.volume.v1" or "skep.stack-history.v1") && !k.Contains("revision")),
    ];

    ValueTask<ulong> IProposer.BeginAsync() => new(1);

    Task<ulong> IProposer.ProposeAsync(byte[][] transactions, ulong term)
    {
        OnWrite?.Invoke();
        if (_writesLeft-- <= 0)
        {
            throw new StoreException(StoreErrorKind.NotLeader, "not the leader");
        }
        Array.ForEach(transactions, entry => Store.Apply(Store.Version + 1, entry));
        return Task.FromResult(Store.Version);
    }

    private static T Result<T>(Task<T> call)
    {
        // Plans are made on the thread pool.
        return call.WaitAsync(TimeSpan.FromMinutes(1)).GetAwaiter().GetResult();
    }

    private StacksService WithFleet()
    {
        _fleet.Set(Store.Read(SchedulerCore.From).Fleet);
        return Stacks;
    }
}
