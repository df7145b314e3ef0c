using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;
using Of = Skep.V1.UsageSeriesRequest.Types.Of;

namespace Skep.Manager.Metering;

/// <summary>
/// The history of the cluster, its nodes, services and tasks. Nodes report at different moments, so it samples their latest metrics
/// together, so that each task counts exactly once in a sum.
/// </summary>
internal sealed class UsageHistory(ClusterStore store, LatestUsage latest, SharedHistory shared, TimeProvider time)
{
    /// <summary>How many ended tasks keep their history, which may show why they ended.</summary>
    public const int MaxEndedTasks = 2_000;

    private readonly HistoryTable _tasks = new(maxDetailed: 10_000, maxObjects: 200_000);
    private readonly DateTimeOffset _since = time.GetUtcNow();

    // Reused, because the list of a large cluster would go to the large object heap in every period.
    private readonly List<SwarmTask> _scratch = [];

    /// <summary>The latest samples, for followers.</summary>
    public UsageSamples Samples => shared.Latest;

    /// <summary>Adds the latest metrics and drops removed objects. Calls must not overlap.</summary>
    public void Sample(Func<string, (double Requests, double Errors)?> requestsOf)
    {
        long now = time.GetUtcNow().ToUnixTimeSeconds();
        var samples = new UsageSamples { Time = now };
        foreach (Node node in store.Read(static view => view.List<Node>().ToList()))
        {
            Put(samples.Nodes, node.Id, latest.Of(node).Used);
        }
        SampleTasks(now, samples, requestsOf);
        shared.Add(samples);
        int ended = 0;
        _tasks.Sweep(now, id => Get<SwarmTask>(id) is { } task && (UsageTotal.Runs(task) || ++ended <= MaxEndedTasks));
    }

    public UsageSeries Series(UsageSeriesRequest request)
    {
        if (!System.Enum.IsDefined(request.Range))
        {
            throw Refusal.Invalid("range must be HOUR, DAY or MONTH");
        }
        (HistoryTable table, string[] ids) = Find(request.Of, request.Id, new LabelScope(request.AnyLabel));
        UsageSeries series = table.Series(ids, request.Range, time.GetUtcNow().ToUnixTimeSeconds());
        series.KeptSince = (request.Of == Of.Task ? _since : shared.Since).ToTimestamp();
        return series;
    }

    private (HistoryTable Table, string[] Ids) Find(Of of, string id, LabelScope scope) => of switch
    {
        Of.Cluster when scope.AllowsAll => (shared.Cluster, [SharedHistory.ClusterId]),
        Of.Cluster => (shared.Services, ServiceIds(scope.Allows)),
        Of.Stack => (shared.Services, ServiceIds(service => StackLabels.StackOf(service) == id && scope.Allows(service))),
        Of.Node when !scope.AllowsAll => throw UsageRanking.NodesAreHidden(),
        Of.Node when Get<Node>(id) is not null => (shared.Nodes, [id]),
        Of.Service when Get<Service>(id) is { } service && scope.Allows(service.Spec?.Annotations) => (shared.Services, [id]),
        Of.Task when Get<SwarmTask>(id) is { } task && scope.Allows(Get<Service>(task.ServiceId)?.Spec?.Annotations) => (_tasks, [id]),
        Of.Node or Of.Service or Of.Task => throw Refusal.NotFound($"no {of.ToString().ToLowerInvariant()} has this id; use the full id"),
        _ => throw Refusal.Invalid("of must be CLUSTER, NODE, SERVICE, TASK or STACK"),
    };

    private string[] ServiceIds(Func<Annotations?, bool> counts) =>
        store.Read(view => view.List<Service>().Where(s => counts(s.Spec?.Annotations)).Select(static s => s.Id).ToArray());

    private static void Put(IDictionary<string, UsageFigures> samples, string id, UsageSample used)
    {
        if (used.ToMessage() is { } figures)
        {
            samples[id] = figures;
        }
    }

    private void SampleTasks(long now, UsageSamples samples, Func<string, (double Requests, double Errors)?> requestsOf)
    {
        foreach (Service service in store.Read(static view => view.List<Service>().ToList()))
        {
            List<SwarmTask> tasks = store.Read(view =>
            {
                _scratch.AddRange(view.TasksByService(service.Id));
                return _scratch;
            });
            UsageSample sum = UsageSample.None;
            foreach (SwarmTask task in tasks.Where(UsageTotal.Runs))
            {
                UsageSample used = latest.Of(task);
                _tasks.Add(task.Id, now, used);
                sum = sum.Plus(used);
            }
            (double requests, double errors) =
                (ServiceRoutes.MayHave(service.Spec) ? requestsOf(service.Id) : null) ?? (double.NaN, double.NaN);
            Put(samples.Services, service.Id, sum with { Requests = requests, Errors = errors });
            tasks.Clear();
        }
    }

    private T? Get<T>(string id)
        where T : class, IStoreObject => store.Read(view => view.Get<T>(id));
}
