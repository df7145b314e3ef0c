using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Store;
using Skep.V1;
using By = Skep.V1.UsageTopRequest.Types.By;
using Sort = Skep.V1.UsageTopRequest.Types.Sort;

namespace Skep.Manager.Metering;

/// <summary>Ranks services, tasks or nodes by their current use. It holds the store's lock only to copy references.</summary>
internal sealed class UsageRanking(ClusterStore store, LatestUsage latest)
{
    public static RpcException NodesAreHidden() =>
        Refusal.Denied("node usage requires a cluster-wide role; query services or tasks instead");

    public UsageTopResponse Top(UsageTopRequest request)
    {
        Check(request);
        var paging = new Paging(request.Search, request.Offset, request.Limit);
        var ranked = new List<(IStoreObject Object, double Metric)>();
        UsageTotal sum = UsageTotal.Empty;
        foreach (IStoreObject found in Find(request).Where(o => paging.MatchesAll || paging.Matches(NameOf(o), o.Id)))
        {
            UsageTotal total = TotalOf(found);
            sum = sum.Plus(total);
            ranked.Add((found, MetricOf(total.Used, request.Sort)));
        }

        // NaN sorts below every number.
        IEnumerable<(IStoreObject Object, double Metric)> page = paging.Page(
            ranked.OrderByDescending(static r => r.Metric).ThenBy(static r => r.Object, Comparer<IStoreObject>.Create(CompareNames)));
        return new UsageTopResponse { Rows = { page.Select(r => RowOf(r.Object)) }, Total = (uint)ranked.Count, Sum = sum.ToRow() };
    }

    public List<UsageRow> All(By by) => [.. Find(new UsageTopRequest { By = by }).Select(RowOf)];

    private static void Check(UsageTopRequest request)
    {
        string? wrong =
            !Enum.IsDefined(request.By) ? "by must be SERVICE, TASK or NODE"
            : !Enum.IsDefined(request.Sort) ? "sort must be CPU, MEMORY, DISK, NETWORK or NAME"
            : request.Ids.Count > Paging.MaxLimit ? $"ids has {request.Ids.Count} entries; at most {Paging.MaxLimit} are allowed"
            : request is not ({ By: By.Task } or { ServiceId: "", NodeId: "" }) ? "service_id and node_id select tasks; set by to TASK"
            : null;
        if (wrong is not null)
        {
            throw Refusal.Invalid(wrong);
        }
    }

    private static double MetricOf(in UsageSample used, Sort sort) => sort switch
    {
        Sort.Cpu => used.Cpu,
        Sort.Memory => used.Memory,
        Sort.Disk => UsageSample.Sum(used.Read, used.Written),
        Sort.Network => UsageSample.Sum(used.Received, used.Transmitted),
        _ => 0,
    };

    private static bool IsLost(IStoreView view, SwarmTask task) => LostTasks.IsLost(task, view.Get<Node>(task.NodeId));

    private static string NameOf(IStoreObject found) => found switch
    {
        SwarmTask task => ObjectNames.ServiceAndSlot(task),
        Node node => ObjectNames.Of(node),
        _ => ((Service)found).Spec?.Annotations?.Name ?? "",
    };

    // Puts web.2 before web.10, without building either name.
    private static int CompareNames(IStoreObject a, IStoreObject b)
    {
        (int byName, int bySlot) = (a, b) is (SwarmTask x, SwarmTask y)
            ? (string.CompareOrdinal(x.ServiceAnnotations?.Name, y.ServiceAnnotations?.Name), x.Slot.CompareTo(y.Slot))
            : (string.CompareOrdinal(NameOf(a), NameOf(b)), 0);
        return byName != 0 ? byName : bySlot != 0 ? bySlot : string.CompareOrdinal(a.Id, b.Id);
    }

    private IEnumerable<IStoreObject> Find(UsageTopRequest request)
    {
        var scope = new LabelScope(request.AnyLabel);
        return request.By switch
        {
            By.Service => Services(request.Ids, scope),
            By.Task => Tasks(request, scope),
            _ => scope.AllowsAll ? Copy(request.Ids, static view => view.List<Node>()) : throw NodesAreHidden(),
        };
    }

    private IEnumerable<Service> Services(IReadOnlyList<string> ids, LabelScope scope) =>
        Copy(ids, static view => view.List<Service>()).Where(service => scope.Allows(service.Spec?.Annotations));

    private IEnumerable<SwarmTask> Tasks(UsageTopRequest request, LabelScope scope)
    {
        HashSet<string>? allowed = scope.AllowsAll ? null : [.. Services([], scope).Select(static service => service.Id)];
        SwarmTask[] candidates = Copy(request.Ids, view =>
            request.NodeId.Length > 0 ? view.TasksByNode(request.NodeId)
            : request.ServiceId.Length > 0 ? view.TasksByService(request.ServiceId)
            : view.List<SwarmTask>());
        HashSet<string> down = [.. Copy([], static view => view.List<Node>()).Where(LostTasks.IsDown).Select(static node => node.Id)];

        // A network attachment is a task that runs nothing.
        return candidates.Where(task => UsageTotal.Runs(task) && task.Spec?.Attachment is null && !down.Contains(task.NodeId)
            && (allowed is null || (task.ServiceId.Length > 0 ? allowed.Contains(task.ServiceId) : scope.Allows(task.ServiceAnnotations)))
            && (request.NodeId.Length == 0 || task.NodeId == request.NodeId)
            && (request.ServiceId.Length == 0 || task.ServiceId == request.ServiceId));
    }

    private T[] Copy<T>(IReadOnlyList<string> ids, Func<IStoreView, IEnumerable<T>> withoutIds)
        where T : class, IStoreObject =>
        store.Read(view => (ids.Count > 0 ? ids.Distinct().Select(view.Get<T>).OfType<T>() : withoutIds(view)).ToArray());

    private UsageTotal TotalOf(IStoreObject found) => found switch
    {
        SwarmTask task => UsageTotal.Of(task, latest.Of(task)),
        Node node => Sum(node.Id, static (view, id) => view.TasksByNode(id)) with
        {
            Used = latest.Of(node).Used,
            Limit = node.Status?.State == NodeStatus.Types.State.Down ? default : Amounts.Of(node.Description?.Resources, unset: 0),
        },
        _ => Sum(found.Id, static (view, id) => view.TasksByService(id)),
    };

    private UsageTotal Sum(string id, Func<IStoreView, string, IEnumerable<SwarmTask>> tasksOf) =>
        store.Read(view => tasksOf(view, id).Where(task => UsageTotal.Runs(task) && !IsLost(view, task)).ToArray())
            .Aggregate(UsageTotal.Empty, (sum, task) => sum.Plus(TotalOf(task)));

    private UsageRow RowOf(IStoreObject found)
    {
        UsageRow row = TotalOf(found).ToRow();
        (row.Id, row.Name) = (found.Id, NameOf(found));
        if (found is SwarmTask task)
        {
            (row.ServiceId, row.NodeId) = (task.ServiceId, task.NodeId);
            row.NodeName = store.Read(view => view.Get<Node>(task.NodeId)) is { } home ? ObjectNames.Of(home) : task.NodeId;
        }
        else if (found is Node node)
        {
            row.DiskSpace = latest.Of(node).Space;
        }
        return row;
    }
}
