using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Listing;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Pins;
using Skep.Manager.Routing.Claims;
using Skep.Manager.Scheduling;
using Skep.Manager.VolumeOperations;
using Skep.Manager.Volumes;
using Skep.Manager.Why;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;
using Contract = Skep.V1.Stacks;

namespace Skep.Manager.Stacks;

/// <summary>Plans, deploys, lists and removes stacks.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "The semaphores never create a wait handle.")]
public sealed class StacksService(ClusterStore store, SharedFleet fleet, WhyExplainer why, TimeProvider time, ILogger logger)
    : Contract.StacksBase
{
    /// <summary>The maximum number of Plan and Deploy calls that run or wait for their turn.</summary>
    internal const int MaxPlans = 16;

    private static readonly TimeSpan NetworkTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan NetworkInterval = TimeSpan.FromMilliseconds(100);

    // The calls and the loops take turns in changing stacks.
    private readonly SemaphoreSlim _gate = new(1, 1);

    // Plans are made one at a time. It is taken before the gate, so that the loops do not wait for the queue.
    private readonly SemaphoreSlim _turn = new(1, 1);
    private int _plans;

    /// <summary>Has a node pull an image. It does nothing if there are no agents.</summary>
    internal PullImage PullImage { get; init; } = static (_, _, _, _) => Task.FromResult<string?>(null);

    /// <summary>Has nodes report their volumes. It does nothing if there are no agents.</summary>
    internal RefreshVolumes RefreshVolumes { get; init; } = static (_, _) => Task.FromResult<List<Node>>([]);

    /// <summary>Asks nodes about paths. None responds if there are no agents.</summary>
    internal FindDirectories SearchDirectories { get; init; } = static (_, _, _) => Task.FromResult(BindSearch.None);

    private DirectoryLookup Directories => new(store, SearchDirectories);

    /// <summary>The state of each stack's latest deployment, for metrics.</summary>
    public IReadOnlyList<StackBrief> DeploymentStates() => StoredDeployments.States(store);

    public override async Task<StackPlan> Plan(DeployStackRequest request, ServerCallContext context) =>
        (await PlanAsync(request, restored: null, context.CancellationToken)).Plan;

    public override Task<DeployStackResponse> Deploy(DeployStackRequest request, ServerCallContext context) =>
        DeployAsync(request, restored: null, Principal.Of(context).Author, context.CancellationToken);

    public override Task<FindDirectoriesResponse> FindDirectories(FindDirectoriesRequest request, ServerCallContext context) =>
        Directories.FindAsync(request, context.CancellationToken);

    public override Task<GetStackResponse> Get(GetStackRequest request, ServerCallContext context)
    {
        var scope = new LabelScope(request.AnyLabel);

        // The deployment is read first, so that the rows are at least as recent.
        StoredDeployment? deployment = store.Read(view => StoredDeployments.Find(view, request.Name));
        deployment = deployment is not null && StackOwnership.IsWithin(deployment, request.AnyLabel) ? deployment : null;
        List<ServiceDigest> services =
            why.Digest.Services(s => StoredDeployments.StackOf(s) == request.Name && scope.Allows(s.Spec.Annotations));
        if (deployment is null && services.Count == 0
            && !StoredDeployments.MembersByStack(store.CaptureLists())[request.Name].Any(o => scope.Allows(StackObjects.AnnotationsOf(o))))
        {
            throw NotFound(request.Name);
        }
        WhySnapshot cluster = why.Digest.Snapshot();
        var explainer = new ServiceExplainer(cluster);
        StackAccess access = store.Read(view => SharedKinds.AccessOf(view, request.Name));
        bool isOfCaller = access.Covers(request.AnyLabel);
        List<string> volumes = store.Read(view => StackVolumes.Declared(view, request.Name, services.Select(static s => s.Service)));
        return Task.FromResult(new GetStackResponse
        {
            Services = { services.OrderBy(static s => s.Name, StringComparer.Ordinal).Select(s => ServiceList.Row(s, explainer)) },
            Deployment = deployment is null ? null : DeploymentText.Of(deployment, step => StepProgress.Of(step, cluster)),
            Summary = RowOf(request.Name, services, deployment, RestoreStates()),
            WhyBlocked = (isOfCaller ? store.Read(view => IncompleteRestores.WhyBlocked(view, request.Name)) : null) ?? "",
            Package = isOfCaller ? PackageOf(access) : null,
            Volumes = { volumes },
            LocalVolumes = { request.WithVolumes && isOfCaller ? StackVolumes.Show(store, volumes, scope, access) : [] },
            Pending = { new StopOrder(services.ConvertAll(static s => s.Service), deployment, cluster).Describe() },
        });
    }

    public override Task<StackHistory> History(GetStackRequest request, ServerCallContext context)
    {
        StackHistory history = store.Read(view => DeploymentHistory.VisibleTo(view, request.Name, request.AnyLabel));
        return history.Deployments.Count > 0
            ? Task.FromResult(history)
            : throw Refusal.NotFound($"stack {UserText.Short(request.Name)} has no recorded deployments");
    }

    public override Task<GetStackSourceResponse> GetSource(GetStackSourceRequest request, ServerCallContext context)
    {
        StoredDeployment latest = store.Read(view => StoredDeployments.Find(view, request.Name))
            ?? throw Refusal.NotFound($"stack {UserText.Short(request.Name)} has no recorded deployments");
        ulong number = request.Number == 0 ? latest.Number : request.Number;
        KeptDeployment kept = FindKept(request.Name, number);
        if (request.DeploymentId.Length > 0 && request.DeploymentId != kept.DeploymentId)
        {
            throw new RpcException(new(StatusCode.Aborted, "the stack has changed during the request: try again"));
        }
        return Task.FromResult(new GetStackSourceResponse
        {
            Number = number,
            Source = kept.Source ?? throw Refusal.NotFound(
                $"deployment {number} of stack {UserText.Short(request.Name)} has kept no files: its plan has warned of that, or its "
                + "client was older than swarmctl 0.4. Deploy the stack again"),
            BindsDirectories = kept.Stack.Directories.Any(static d => d.Kind == ProjectDirectory.Types.Kind.Bind),
            ChangedJobs = { ChangedJobsOf(kept.Stack) },
            Images = { ClusterImagesOf(kept.Stack) },
        });
    }

    public override Task<ListStacksResponse> List(ListStacksRequest request, ServerCallContext context)
    {
        var scope = new LabelScope(request.AnyLabel);
        IStoreLists all = store.CaptureLists();
        var deployments = StoredDeployments.Kind.All(all).Select(static d => d.Value)
            .Where(d => StackOwnership.IsWithin(d, request.AnyLabel)).ToDictionary(static d => d.Stack);
        ILookup<string?, ServiceDigest> services = why.Digest
            .Services(s => StoredDeployments.StackOf(s) is not null && scope.Allows(s.Spec.Annotations))
            .ToLookup(static s => StoredDeployments.StackOf(s.Service));
        IEnumerable<string> names = StoredDeployments.MembersByStack(all)
            .Where(members => members.Any(o => scope.Allows(StackObjects.AnnotationsOf(o)))).Select(static members => members.Key)
            .Union(deployments.Values.Where(static d => d.State == Deployment.Types.State.Running).Select(static d => d.Stack));
        Restores restores = RestoreStates();
        IEnumerable<StackRow> rows = names.Order(StringComparer.Ordinal)
            .Select(name => RowOf(name, [.. services[name]], deployments.GetValueOrDefault(name), restores));
        return Task.FromResult(new ListStacksResponse { Stacks = { rows } });
    }

    public override async Task<RemoveStackResponse> Remove(RemoveStackRequest request, ServerCallContext context)
    {
        if (request.Name.Length == 0)
        {
            throw Refusal.Invalid("stack name must be provided");
        }
        var author = new ChangeAuthor(Principal.Of(context).Author);
        RemoveStackResponse response = await ChangeAsync(() => StackRemoval.RunAsync(store, request, author), context.CancellationToken);
        string name = UserText.Short(request.Name);
        StackLog.Removed(logger, name);
        return response;
    }

    public override Task<StopStackResponse> Stop(StopStackRequest request, ServerCallContext context) =>
        StopAsync(request, context.CancellationToken);

    public override Task<StopStackResponse> Start(GetStackRequest request, ServerCallContext context) =>
        ChangeAsync(() => StackStops.StartAsync(store, request), context.CancellationToken);

    public override Task<StackAccess> GetAccess(GetStackRequest request, ServerCallContext context)
    {
        StackAccess stack = store.Read(view => SharedKinds.AccessOf(view, request.Name));
        return Task.FromResult(stack.Covers(request.AnyLabel) ? stack : new() { Name = request.Name });
    }

    public override Task<StackAccess> Grant(GrantStackRequest request, ServerCallContext context) =>
        ChangeAccessAsync(tx => StoredAccess.Grant(tx, request), context.CancellationToken);

    public override Task<StackAccess> Share(ShareStackRequest request, ServerCallContext context) =>
        ChangeAccessAsync(tx => StoredAccess.Share(tx, request), context.CancellationToken);

    public override Task<StackValues> GetValues(GetStackValuesRequest request, ServerCallContext context) =>
        store.Read(view => Installations.Find(view, request.Name)) is { Values.Count: > 0 } installed
            ? Task.FromResult(new StackValues { Values = { installed.Values } })
            : throw Refusal.NotFound($"stack {UserText.Short(request.Name)} has no generated values");

    internal static RpcException NotFound(string stack) => Refusal.NotFound($"stack {UserText.Short(stack)} not found");

    internal async Task<PlannedDeployment> PlanAsync(DeployStackRequest request, RestoredData? restored, CancellationToken ct)
    {
        List<SpecProblem> ofNodes = await PrepareAsync(request, ct);
        PlannedDeployment planned = await InTurnAsync(() => Task.FromResult(PlanWithoutGate(request, restored, ct)), ct);
        planned.Plan.Errors.Add(ofNodes);
        return planned;
    }

    internal async Task<DeployStackResponse> DeployAsync(
        DeployStackRequest request, RestoredData? restored, string author, CancellationToken ct)
    {
        List<SpecProblem> ofNodes = await PrepareAsync(request, ct);
        return await InTurnAsync(() => ChangeAsync(() => StartDeploymentAsync(request, restored, ofNodes, author, ct), ct), ct);
    }

    internal Task<StopStackResponse> StopAsync(StopStackRequest request, CancellationToken ct) =>
        ChangeAsync(() => StackStops.StopAsync(store, request, why.Digest.Snapshot()), ct);

    internal Deployer NewDeployer() => new(store, why.Digest, new(store, PullImage), _gate, time, logger);

    internal StopSequencer NewSequencer() => new(store, why.Digest, time);

    internal StackSweeper NewSweeper() => new(store, _gate, time, logger);

    private StackRow RowOf(string name, List<ServiceDigest> services, StoredDeployment? deployment, Restores restores) => new()
    {
        Name = name,
        HasFailedRestore = restores.Failed.Contains(name),
        IsBeingRestored = restores.Running.Contains(name),
        Package = PackageOf(store.Read(view => SharedKinds.AccessOf(view, name))) is { } package ? $"{package.Name} {package.Version}" : "",
        Services = (uint)services.Count,
        ReadyServices = (uint)services.Count(static s => s.HasConverged && !DeclaredRoutes.IsStoppedForSuccessor(s.Service)),
        FailingServices = (uint)services.Count(static s => s.IsFailing),
        StoppedServices = (uint)services.Count(static s => s.Service.Spec.IsStopped()),
        Deployment = deployment is null ? null : DeploymentText.Summary(deployment),
    };

    private static Dictionary<string, string> ClusterImagesOf(StackSpec stack) => stack.Services
        .Select(static s => (Name: s.Spec.Annotations.Labels.GetValueOrDefault(StackLabels.Image, ""), s.Spec.Task?.Container?.Image))
        .Where(static image => image.Name.Length > 0 && ClusterImage.Is(image.Image)).DistinctBy(static image => image.Name)
        .ToDictionary(static image => image.Name, static image => image.Image!);

    // The record may be left from another owner of the name.
    private StackPackage? PackageOf(StackAccess stack)
    {
        StoredInstallation? installed = store.Read(view => SharedKinds.InstallationOf(view, stack.Name));
        StackPackage? package = installed?.Owner == stack.Owner ? installed.Package : null;
        package?.Inputs.Clear();
        return package;
    }

    private Dictionary<string, string> ValuesOf(StackSpec stack) =>
        SecretValues.Known(stack, store.Read(view => SharedKinds.InstallationOf(view, stack.Name)));

    private Task<StackAccess> ChangeAccessAsync(Func<WriteTransaction, StackAccess> change, CancellationToken ct) => ChangeAsync(
        async () =>
        {
            StackAccess changed = null!;
            await store.UpdateAsync(tx => changed = change(tx));
            return changed;
        },
        ct);

    private Restores RestoreStates() =>
        store.Read(static view => new Restores(IncompleteRestores.Down(view), IncompleteRestores.Running(view)));

    private IEnumerable<string> ChangedJobsOf(StackSpec stack) =>
        new ResolvedStack(
            new() { Stack = stack }, new(stack.Name, StoredDeployments.Objects(store.CaptureLists())), values: ValuesOf(stack)).Services
            .Where(static s => StackRollback.IsLeftAlone(s.Spec) && !Equals(s.Spec.Task?.Container, s.Stored?.Spec.Task?.Container))
            .Select(static s => s.Name);

    private KeptDeployment FindKept(string stack, ulong number) =>
        store.Read(view => KeptDeployments.Find(view, stack, number)) ?? throw Refusal.NotFound(StackRollback.NotKept(stack, number));

    // Everything that waits for nodes comes before a plan's turn. Returns the errors that they have found.
    private async Task<List<SpecProblem>> PrepareAsync(DeployStackRequest request, CancellationToken ct)
    {
        StackLimits.Check(request.Stack);

        // For a user, authorization has added the services, and checked them.
        if (request is { RollbackTo: > 0, Stack.Services.Count: 0 })
        {
            request.Stack = StackRollback.SpecOf(FindKept(request.Stack.Name, request.RollbackTo).Stack);
        }
        StackSpec stack = request.Stack;
        await UntilChangedNetworksAreGoneAsync(stack, ct);
        string? doubt = await new UnrecordedVolumes(store, RefreshVolumes).RefreshAsync([.. stack.Services.Select(static s => s.Spec)], ct);
        List<SpecProblem> errors = (await Directories.InspectAsync(stack, ct)).ConvertAll(static text => ErrorOf("directories", text));
        return doubt is null ? errors : [ErrorOf("volumes", doubt), .. errors];

        static SpecProblem ErrorOf(string field, string text) =>
            new() { Field = field, Message = text, Code = (uint)StatusCode.FailedPrecondition };
    }

    // Between a plan's reads of the store, the sweeper may remove a network of a stack that was just removed.
    private PlannedDeployment PlanWithoutGate(DeployStackRequest request, RestoredData? restored, CancellationToken ct)
    {
        for (int retriesLeft = request.Stack.Networks.Count; ; retriesLeft--)
        {
            int networks = CountStoredNetworks();

            // The planner changes its request.
            PlannedDeployment planned = StackPlanner.Plan(store, fleet, why.Digest.Snapshot(), request.Clone(), restored, ct);
            if (!planned.HasErrors || retriesLeft == 0 || CountStoredNetworks() == networks)
            {
                return planned;
            }
        }

        int CountStoredNetworks() => store.Read(
            view => request.Stack.Networks.Count(declared => view.ByName<Network>(declared.Annotations?.Name ?? "") is not null));
    }

    private async Task<DeployStackResponse> StartDeploymentAsync(
        DeployStackRequest request, RestoredData? restored, List<SpecProblem> ofNodes, string author, CancellationToken ct)
    {
        // The commit before this call may have resumed it on another component's thread.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        WhySnapshot cluster = why.Digest.Snapshot();
        PlannedDeployment planned = StackPlanner.Plan(store, fleet, cluster, request, restored, ct);
        if (request.Fingerprint.Length > 0 && request.Fingerprint != planned.Plan.Fingerprint)
        {
            throw new RpcException(new(StatusCode.Aborted, "the stack has changed since the plan was made: plan it again"));
        }
        planned.Plan.Errors.Add(ofNodes);
        if (planned.HasErrors)
        {
            return new() { Plan = planned.Plan };
        }
        if (store.Read(view => new DirectoryPlan(view, request.Stack, new(request.AnyLabel)).FindMissingCopy()) is { } missing)
        {
            throw Refusal.Precondition(missing);
        }
        planned.Deployment.Author = author;
        await DeploymentWriter.WriteAsync(store, planned);
        if (planned.Previous is { State: Deployment.Types.State.Running } superseded)
        {
            StackLog.Superseded(logger, superseded.Number, superseded.Stack);
        }
        StackLog.Started(logger, planned.Deployment.Number, planned.Deployment.Stack);
        return new() { Plan = planned.Plan, Deployment = DeploymentText.Of(planned.Deployment, step => StepProgress.Of(step, cluster)) };
    }

    private async Task<T> InTurnAsync<T>(Func<Task<T>> plan, CancellationToken ct)
    {
        try
        {
            if (Interlocked.Increment(ref _plans) > MaxPlans)
            {
                throw new RpcException(new(StatusCode.ResourceExhausted, $"{MaxPlans} stacks are waiting to be planned: try again"));
            }
            await _turn.WaitAsync(ct);
            try
            {
                // Handlers run on the sockets' threads, which must not block.
                return await Task.Run(plan, ct);
            }
            finally
            {
                _turn.Release();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _plans);
        }
    }

    private async Task<T> ChangeAsync<T>(Func<Task<T>> change, CancellationToken ct)
    {
        await _gate.WaitAsync(ct);
        try
        {
            // An empty transaction fails unless this manager leads and has applied what earlier leaders committed.
            await store.UpdateAsync(static _ => { }, ct);
            return await change();
        }
        catch (StoreException e)
        {
            throw Refusal.From(e);
        }
        finally
        {
            _gate.Release();
        }
    }

    // A stack that was just removed gets its networks back if they are declared as before. Otherwise they must go first.
    private async Task UntilChangedNetworksAreGoneAsync(StackSpec stack, CancellationToken ct)
    {
        long started = time.GetTimestamp();
        while (time.GetElapsedTime(started) < NetworkTimeout && stack.Networks.Any(IsLeavingAndChanged))
        {
            await Task.Delay(NetworkInterval, time, ct);
        }

        bool IsLeavingAndChanged(NetworkSpec declared) => store.Read(view =>
            view.ByName<Network>(declared.Annotations?.Name ?? "") is { } stored
            && StoredDeployments.LeavingNetworks.Find(view, stored.Id) is not null
            && NetworkDifferences.Between(stored.Spec, declared).Count > 0);
    }

    // The names of stacks.
    private sealed record Restores(HashSet<string> Failed, HashSet<string> Running);
}
