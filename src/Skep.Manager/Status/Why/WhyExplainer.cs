using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Certificates;
using Skep.Manager.Health;
using Skep.Manager.Images;
using Skep.Manager.Logs;
using Skep.Manager.Orchestration;
using Skep.Manager.Problems;
using Skep.Manager.Routing.Explanations;
using Skep.Manager.Scheduling;
using Skep.Manager.VolumeOperations;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;
using Contract = Skep.V1.Why;

namespace Skep.Manager.Why;

/// <summary>Explains what the cluster's tasks and services are waiting for, and how to fix it.</summary>
/// <param name="waiting">The tasks that wait for their restart delay.</param>
/// <param name="fleet">What the scheduler knows about the nodes.</param>
public sealed class WhyExplainer(ClusterStore store, WaitingTasks waiting, SharedFleet fleet, TimeProvider time) : Contract.WhyBase
{
    private const int MaxUnprotected = 20;

    /// <summary>The aggregates that are cached between calls. The lists share them.</summary>
    internal ClusterDigest Digest { get; } = new(store, waiting, fleet, time);

    /// <summary>Fetches the output of failed tasks; null if there are no agents to query.</summary>
    internal FailureOutputs? Outputs { get; init; }

    /// <summary>The problems that nodes report; null if there are no agents.</summary>
    internal NodeHealthService? Health { get; init; }

    /// <summary>Tests paths between tasks; null if there are no agents.</summary>
    internal PathTester? Paths { get; init; }

    /// <summary>Finds the problems of HTTP routes; null to leave them out.</summary>
    internal HttpRoutesService? Routes { get; init; }

    /// <summary>Knows which managers have the cluster's images; null if there are no other managers to query.</summary>
    internal ImageParts? Images { get; init; }

    /// <summary>The stacks whose deployment has failed or is stuck.</summary>
    internal Func<IEnumerable<StackBrief>> TroubledStacks { get; set; } = static () => [];

    /// <summary>What the autoscaler has decided for a service.</summary>
    internal Func<Service, IEnumerable<Reason>> ScalingNotes { get; set; } = static _ => [];

    /// <summary>Whether this manager's log has no space, so that it cannot store what agents report.</summary>
    internal Func<bool> IsDiskFull { get; init; } = static () => false;

    internal ProblemList Problems { get; init; } = new();

    /// <summary>Explains why a task is not running. The task is specified by id or unique id prefix.</summary>
    public override async Task<WhyTaskResponse> WhyTask(WhyTaskRequest request, ServerCallContext context)
    {
        if (request.TaskId.Length == 0)
        {
            throw Refusal.Invalid("task ID must be provided");
        }
        SwarmTask task = One<SwarmTask>(request.TaskId, "task");
        TaskExplanation explanation = new TaskExplainer(Digest.Snapshot()).Explain(task);
        if (explanation is { AsDesired: false, State: < TaskState.Starting or TaskState.Rejected }
            && Images is not null && await Images.ExplainAsync(task.Spec, context.CancellationToken) is { } image)
        {
            explanation.Reasons.Insert(0, image);
        }
        if (request.WithOutput && Outputs is not null)
        {
            await Outputs.AddToAsync(explanation.Reasons);
        }
        return new() { Task = explanation };
    }

    /// <summary>Explains why a service does not match its spec. The service is specified by id, name or unique id prefix.</summary>
    public override async Task<WhyServiceResponse> WhyService(WhyServiceRequest request, ServerCallContext context)
    {
        if (request.Service.Length == 0)
        {
            throw Refusal.Invalid("service ID or name must be provided");
        }
        Service service = store.Read(view => view.ByName<Service>(request.Service)) ?? One<Service>(request.Service, "service");
        WhySnapshot cluster = Digest.Snapshot();
        var explainer = new ServiceExplainer(cluster);
        ServiceExplanation explanation = explainer.Explain(service);
        if (!explanation.Converged && explainer.Digest(service) is var digest)
        {
            explanation.Headline = explainer.HeadlineOf(digest, explainer.ReasonFor(digest));
        }
        AddRevision(explanation, cluster.RevisionsOf(service));
        explanation.Notes.Add(ScalingNotes(service));
        explanation.Reasons.Add(ServiceNetworking.Problems(service, cluster, Health?.NetworkFindings() ?? []));
        explanation.Reasons.Add(Routes?.ProblemsOf(service) ?? []);
        explanation.Notes.Add(ServiceNetworking.Notes(service, cluster));
        if (Images is not null && await Images.ExplainAsync(service.Spec?.Task, context.CancellationToken) is { } image)
        {
            // Tasks that have started do not need the image.
            (explanation.Reasons.Count > 0 ? explanation.Reasons : explanation.Notes).Insert(0, image);
        }
        if (IsDiskFull())
        {
            explanation.Reasons.Insert(0, new()
            {
                Summary = "the manager's disk is full, so the states of tasks are out of date",
                Mend = "Free space for its state directory.",
            });
        }
        if (request.WithOutput && Outputs is not null)
        {
            await Outputs.AddToAsync(explanation.Reasons);
        }
        return new() { Service = explanation };
    }

    /// <summary>Returns what is running, and which services have not converged.</summary>
    public override async Task<ClusterStatusResponse> ClusterStatus(ClusterStatusRequest request, ServerCallContext context)
    {
        string clusterId = store.Read(ClusterObject.Find)?.Id ?? "";
        ClusterStatusResponse status = ClusterSummary.Of(Digest, Health?.NetworkFindings() ?? [], clusterId, request.OnlyCounts);
        status.TroubledStacks.Add(request.OnlyCounts ? [] : TroubledStacks());
        if (Images is not null && !request.OnlyCounts)
        {
            await Images.FindProblemsAsync(context.CancellationToken);
        }
        StatusProblems.AddTo(status, Problems.FindListed());
        List<string> unprotected = request.OnlyCounts ? [] : store.Read(UnprotectedData.Find);
        status.DataWithoutBackup.Add(unprotected.Take(MaxUnprotected));
        status.MoreDataWithoutBackup = (uint)(unprotected.Count - status.DataWithoutBackup.Count);
        return status;
    }

    /// <summary>Returns how many tasks of a service would fit the current free capacity, and what the others lack.</summary>
    public override Task<WillFitResponse> WillFit(WillFitRequest request, ServerCallContext context)
    {
        ServiceRules.Check(request.Spec).ThrowFirst();
        store.Read(view => ImagePins.Pin(view, request.Spec, view.Get<Service>(request.ServiceId)?.Spec, new()));
        return Task.FromResult(FitTrial.Of(store, request, time.GetUtcNow()).Run(fleet));
    }

    /// <summary>Returns the changes that would unblock a service.</summary>
    public override Task<FixesResponse> Fixes(FixesRequest request, ServerCallContext context)
    {
        if (request.ServiceId.Length == 0)
        {
            throw Refusal.Invalid("service ID must be provided");
        }
        WhySnapshot cluster = Digest.Snapshot();
        Service service = cluster.Service(request.ServiceId) ?? throw Refusal.NotFound($"service {request.ServiceId} not found");
        return Task.FromResult(new FixesResponse { Fixes = { FixFinder.For(service, cluster, store) } });
    }

    /// <summary>Tests the path from a task to a name, and returns its steps up to the first that fails.</summary>
    public override Task<NetworkExplanation> WhyNetwork(WhyNetworkRequest request, ServerCallContext context)
    {
        PathTester.Validate(request);
        PathFacts facts = new PathReader(store, Digest.Snapshot(), new(request.AnyLabel)).Read(request);
        return Paths?.TestAsync(facts, request, context.CancellationToken) ?? base.WhyNetwork(request, context);
    }

    public override Task<NodeLossResponse> NodeLoss(NodeLossRequest request, ServerCallContext context) => Task.Run(() =>
    {
        var trial = new NodeLossTrial(store, Digest.Snapshot());
        return request.NodeId.Length > 0 ? trial.Of(request.NodeId) : trial.OfEach();
    });

    private static void AddRevision(ServiceExplanation explanation, RevisionView revisions)
    {
        explanation.Revision = revisions.All is [var current, ..] ? revisions.Describe(current, withValues: false) : null;
        if (revisions.RollbackCause is { } failed)
        {
            string summary = $"revision {failed.Number} was rolled back: {UpdateMessages.CauseIn(failed.Message)}";
            explanation.Notes.Add(new Reason { Kind = Reason.Types.Kind.RollingBack, Summary = summary });
        }
    }

    private T One<T>(string wanted, string kind)
        where T : class, IStoreObject
    {
        if (store.Read(view => view.Get<T>(wanted)) is { } exact)
        {
            return exact;
        }
        T[] all = store.Read(static view => view.List<T>().ToArray());
        List<T> found = [.. all.Where(o => o.Id.StartsWith(wanted, StringComparison.Ordinal)).Take(2)];
        return found.Count switch
        {
            0 => throw Refusal.NotFound($"{kind} {wanted} not found"),
            1 => found[0],
            _ => throw Refusal.Invalid($"{kind} {wanted} is ambiguous: several ids start with it"),
        };
    }
}
