using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Logs;

/// <summary>A node that a search asks.</summary>
/// <param name="Tasks">The selected tasks on it that have started, and are still in the store.</param>
internal sealed record SearchedNode(Node Node, List<SwarmTask> Tasks);

/// <summary>Whose logs a request may read, and where they are. Pure.</summary>
/// <param name="Names">The names of the selected services, by ID.</param>
internal sealed record SearchPlan(NodeLogRequest Request, Dictionary<string, string> Names, List<SearchedNode> Nodes)
{
    private const int MaxIds = 5_000;

    /// <exception cref="RpcException">The request is invalid, or selects something that is unknown or hidden.</exception>
    public static SearchPlan Of(ClusterStore store, SearchLogsRequest request)
    {
        if (request.ServiceIds.Count + request.TaskIds.Count + request.RemovedNames.Count > MaxIds)
        {
            throw Refusal.Invalid($"expected at most {MaxIds} services and tasks");
        }
        var scope = new LabelScope(request.AnyLabel);
        Dictionary<string, string> names = FindRemoved(store, request, scope);
        foreach (string id in request.ServiceIds)
        {
            Annotations? annotations = store.Read(view => AnnotationsOf(view, id));
            names[id] = annotations is not null && scope.Allows(annotations)
                ? annotations.Name
                : throw Refusal.NotFound($"service {UserText.Short(id)} not found");
        }
        var ofNodes = new NodeLogRequest { ServiceIds = { names.Keys }, TaskIds = { request.TaskIds }, Query = request.Query ?? new() };
        List<SwarmTask> tasks =
            names.Count > 0 ? TasksOf(store, ofNodes) : [.. request.TaskIds.Select(id => RequireTask(store, id, scope))];
        if (names.Count == 0 && tasks.Count == 0)
        {
            throw Refusal.Invalid("expected a service or a task");
        }
        ILookup<string, SwarmTask> byNode =
            tasks.Where(static task => task.NodeId.Length > 0 && task.Status?.State >= TaskState.Starting).ToLookup(
                static task => task.NodeId);
        HashSet<string> recorded =
            [.. names.Keys.SelectMany(id => store.Read(view => LogNodeRecorder.Stored.Find(view, id))?.Days.Keys ?? [])];
        IEnumerable<Node> nodes = store.CaptureLists().List<Node>().Where(node => byNode.Contains(node.Id)
            || ((recorded.Contains(node.Id) || recorded.Contains(LogNodeRecorder.AllNodes)) && node.Supports(Feature.KeptLogs)));
        foreach (SwarmTask task in tasks)
        {
            names.TryAdd(task.ServiceId, task.ServiceAnnotations?.Name ?? "");
        }
        return new(ofNodes, names, [.. nodes.Select(node => new SearchedNode(node, [.. byNode[node.Id]]))]);
    }

    private static Annotations? AnnotationsOf(IStoreView view, string serviceId) => view.Get<Service>(serviceId)?.Spec?.Annotations
        ?? (LogNodeRecorder.Stored.Find(view, serviceId) is { } record ? AnnotationsOf(record) : null);

    private static Annotations AnnotationsOf(StoredLogNodes removed) => new() { Name = removed.ServiceName, Labels = { removed.Labels } };

    private static Dictionary<string, string> FindRemoved(ClusterStore store, SearchLogsRequest request, LabelScope scope)
    {
        if (request is { RemovedNames.Count: 0, RemovedStack: "" })
        {
            return [];
        }
        HashSet<string> wanted = new(request.RemovedNames, StringComparer.OrdinalIgnoreCase);
        var found = LogNodeRecorder.Stored.All(store.CaptureLists())
            .Where(record => record.Value.RemovedAt is not null && IsSelected(AnnotationsOf(record.Value)))
            .ToDictionary(static record => record.Key, static record => record.Value.ServiceName);
        return found.Count > 0 || request.ServiceIds.Count > 0 ? found : throw Refusal.NotFound("no removed service matches");

        bool IsSelected(Annotations service) => scope.Allows(service) && (wanted.Count == 0 || wanted.Contains(service.Name))
            && (request.RemovedStack.Length == 0 || StackLabels.StackOf(service) == request.RemovedStack);
    }

    private static List<SwarmTask> TasksOf(ClusterStore store, NodeLogRequest request)
    {
        HashSet<string> only = [.. request.TaskIds];
        return
        [
            .. request.ServiceIds.SelectMany(id => store.Read(view => view.TasksByService(id).ToList()))
                .Where(task => only.Count == 0 || only.Contains(task.Id)),
        ];
    }

    // A task has the present labels of its service, or its framework's.
    private static SwarmTask RequireTask(ClusterStore store, string id, LabelScope scope) => store.Read(view =>
        view.Get<SwarmTask>(id) is { } task
        && scope.Allows(FrameworkTasks.FrameworkOf(task) is null ? AnnotationsOf(view, task.ServiceId) : task.ServiceAnnotations)
            ? task
            : throw Refusal.NotFound($"task {UserText.Short(id)} not found"));
}
