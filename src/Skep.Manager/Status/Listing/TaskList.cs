using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Why;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Listing;

/// <summary>The list of the tasks of a service, a stack or a node.</summary>
internal static class TaskList
{
    private const int MaxMarks = 48;

    /// <summary>One page. Only its tasks are explained.</summary>
    public static TaskRows Of(TaskRowsRequest request, ClusterStore store, WhySnapshot cluster)
    {
        var paging = new Paging(request.Search, request.Offset, request.Limit);
        var scope = new LabelScope(request.AnyLabel);
        SwarmTask[] found = Array.FindAll(
            store.Read(view => Candidates(request, view)),
            t => IsRequested(request, t)
                && (scope.AllowsAll
                    || scope.Allows(t.ServiceId.Length > 0 ? cluster.Service(t.ServiceId)?.Spec.Annotations : t.ServiceAnnotations))
                && (paging.MatchesAll || Matches(t, paging, cluster)));
        var troubled = found.Where(t => !TaskExplainer.IsAsDesired(t) || cluster.IsLost(t)).Select(SlotOf).ToHashSet();
        IEnumerable<SwarmTask> sorted = found
            .OrderBy(t => cluster.IsCanary(t) ? 0 : troubled.Contains(SlotOf(t)) ? 1 : 2)
            .ThenBy(t => request.ServiceId.Length > 0 ? null : t.ServiceAnnotations?.Name, StringComparer.OrdinalIgnoreCase)
            .ThenBy(static t => t.Slot)
            .ThenBy(t => t.Slot > 0 ? null : NodeName(t, cluster), StringComparer.Ordinal)
            .ThenByDescending(static t => t.CreatedAt())
            .ThenByDescending(static t => t.Id, StringComparer.Ordinal);
        var explainer = new TaskExplainer(cluster);
        return new() { Rows = { paging.Page(sorted).Select(t => Row(t, explainer.Explain(t), cluster)) }, Total = (uint)found.Length };
    }

    /// <summary>The tasks of a node for the cluster's map.</summary>
    public static IEnumerable<TaskMark> Marks(IEnumerable<SwarmTask> tasks) => tasks.Where(NodeState.Holds)
        .OrderBy(static t => t.ServiceAnnotations?.Name, StringComparer.Ordinal).ThenBy(static t => t.Slot).Take(MaxMarks)
        .Select(static t => new TaskMark
        {
            Name = ObjectNames.ServiceAndSlot(t),
            ServiceId = t.ServiceId,
            Running = t.Observed() == TaskState.Running,
        });

    private static SwarmTask[] Candidates(TaskRowsRequest request, IStoreView view) => request switch
    {
        { TaskId.Length: > 0 } => view.Get<SwarmTask>(request.TaskId) is { } task ? [task] : [],
        { NodeId.Length: > 0 } => [.. view.TasksByNode(request.NodeId)],
        { ServiceId.Length: > 0 } => [.. view.TasksByService(request.ServiceId)],
        { Stack.Length: > 0 } =>
        [
            .. view.List<Service>().Where(s => StackLabels.StackOf(s.Spec?.Annotations) == request.Stack)
                .SelectMany(s => view.TasksByService(s.Id)),
        ],
        _ => throw Refusal.Invalid("service_id, node_id, task_id or stack must be provided"),
    };

    private static bool IsRequested(TaskRowsRequest request, SwarmTask task) =>
        (request.ServiceId.Length == 0 || task.ServiceId == request.ServiceId)
        && (request.NodeId.Length == 0 || task.NodeId == request.NodeId)
        && !(request.WithoutEnded && task.HasEnded());

    private static bool Matches(SwarmTask task, Paging paging, WhySnapshot cluster) => paging.Matches(
        ObjectNames.ServiceAndSlot(task),
        task.Id,
        NodeName(task, cluster),
        cluster.IsLost(task) ? LostTasks.StateName : task.Observed().ToString(),
        task.Status?.Err);

    private static (string Service, ulong Slot, string Node) SlotOf(SwarmTask task) =>
        (task.ServiceId, task.Slot, task.Slot > 0 ? "" : task.NodeId);

    private static string NodeName(SwarmTask task, WhySnapshot cluster) =>
        cluster.NodeOf(task) is { } node ? ObjectNames.Of(node) : task.NodeId;

    private static TaskRow Row(SwarmTask task, TaskExplanation why, WhySnapshot cluster) => new()
    {
        Id = task.Id,
        Name = why.Name,
        ServiceId = task.ServiceId,
        ServiceName = why.ServiceName,
        Slot = task.Slot,
        NodeId = task.NodeId,
        NodeName = why.NodeName,
        Image = RowParts.ImageOf(task.Spec),
        DesiredState = task.DesiredState,
        State = why.State,
        AsDesired = why.AsDesired,
        Lost = why.Lost,
        Revision = cluster.Service(task.ServiceId) is { } service ? cluster.RevisionsOf(service).NumberOf(task) : 0,
        Canary = cluster.IsCanary(task),
        Ended = task.HasEnded(),
        CreatedAt = task.Meta.CreatedAt,
        Since = why.Since,
        Reason = RowParts.InShort(TaskExplainer.MainReason(why)),
        Addresses = { task.Networks.SelectMany(static n => n.Addresses) },
    };
}
