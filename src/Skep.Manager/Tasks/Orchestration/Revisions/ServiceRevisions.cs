using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;
using State = Skep.V1.Revision.Types.State;

namespace Skep.Manager.Orchestration.Revisions;

/// <summary>Who changes a service.</summary>
/// <param name="Deployment">The number of the stack's deployment; 0 for a direct change.</param>
internal sealed record ChangeAuthor(string Name, ulong Deployment = 0)
{
    public static readonly ChangeAuthor Unknown = new("");
    public static readonly ChangeAuthor AutomaticRollback = new("(automatic rollback)");
    public static readonly ChangeAuthor Autoscaler = new("(autoscaler)");
}

/// <summary>The revisions of services in the store. Each is written in the transaction that changes its service.</summary>
internal static class ServiceRevisions
{
    public const int MaxKept = 10;

    /// <summary>A larger spec is not kept, so that it never makes the transaction of its service too large.</summary>
    public const int MaxSpecBytes = 128 * 1024;

    // The newest healthy revision may still fail, so the one before it is protected too.
    private const int ProtectedHealthy = 2;

    /// <summary>By the service's ID.</summary>
    public static StoredKind<StoredRevisions> Stored { get; } = new("skep.revisions.v1", StoredRevisions.Parser);

    private static StoredKind<ServiceSpec> Specs { get; } = new(ConfidentialKinds.Prefix + "revision-spec.v1", ServiceSpec.Parser);

    /// <summary>The specs of all revisions, which keep their secrets, configs and images.</summary>
    public static IEnumerable<ServiceSpec> AllSpecs(IStoreLists view) => Specs.All(view).Select(static s => s.Value);

    /// <summary>Null if the spec was too large.</summary>
    public static ServiceSpec? SpecOf(IStoreView view, string serviceId, Revision revision) => Specs.Find(view, KeyOf(serviceId, revision));

    /// <summary>Whether two task specs differ at most by restarts and registry credentials.</summary>
    public static bool IsSameTask(TaskSpec? a, TaskSpec? b) =>
        Equals(a, b) || (a?.Container?.Image == b?.Container?.Image && IsSame(new() { Task = a }, new() { Task = b }));

    /// <summary>Whether two specs differ at most by scaling, restarts and registry credentials.</summary>
    public static bool IsSame(ServiceSpec a, ServiceSpec b) => Comparable(a).Equals(Comparable(b));

    /// <summary>A copy of a spec without what scaling, restarts, registry logins and pins change.</summary>
    public static ServiceSpec Comparable(ServiceSpec spec)
    {
        ServiceSpec copy = WithoutPresentState(spec).Clone();
        copy.Replicated?.Replicas = 0;
        copy.Task?.ForceUpdate = 0;
        copy.Task?.Container?.PullOptions = null;
        return copy;
    }

    /// <summary>Whether the newest revision has the service's spec. A leader of an earlier release records none.</summary>
    public static bool IsUpToDate(IStoreView view, Service service, StoredRevisions record) =>
        record.Revisions is [var current, ..] && (SpecOf(view, service.Id, current) is not { } spec || IsSame(spec, service.Spec));

    /// <summary>Records a change of a service.</summary>
    /// <param name="before">Null for a new service.</param>
    /// <param name="failure">Why the revision of <paramref name="before"/> is rolled back.</param>
    /// <returns>Whether the change restores a healthy revision.</returns>
    public static bool Record(
        WriteTransaction tx, Service? before, Service after, ChangeAuthor author, DateTimeOffset now, string? failure = null)
    {
        StoredRevisions record = before is null ? new() { CreatedByVersion = SkepMark.Version } : CatchUp(tx, before, now);
        if (failure is not null && !IsSame(before!.Spec, after.Spec))
        {
            (record.Revisions[0].State, record.Revisions[0].Message, record.Revisions[0].HealthyAt) = (State.Failed, failure, null);
        }
        bool restores = (before is null || !IsSame(before.Spec, after.Spec)) && Add(tx, record, after, author, now.ToTimestamp());
        record.ChangedBy = author.Name;
        Stored.Put(tx, after.Id, record);
        return restores;
    }

    /// <summary>Records who removes a service. The history reads that from the transaction; the record is swept afterwards.</summary>
    public static void RecordRemoval(WriteTransaction tx, string serviceId, ChangeAuthor author)
    {
        if (Stored.Find(tx, serviceId) is { } record)
        {
            record.ChangedBy = author.Name;
            Stored.Put(tx, serviceId, record);
        }
    }

    /// <summary>The record with the present spec and its present state. The caller stores it.</summary>
    public static StoredRevisions CatchUp(WriteTransaction tx, Service service, DateTimeOffset now)
    {
        StoredRevisions record = Stored.Find(tx, service.Id) ?? new();
        if (!IsUpToDate(tx, service, record))
        {
            Add(tx, record, service, ChangeAuthor.Unknown, service.Meta?.UpdatedAt ?? now.ToTimestamp());
        }
        if (!RevisionHealth.IsSettled(record.Revisions[0], now))
        {
            StoredRouteOutage? outage = RouteOutages.Stored.Find(tx, service.Id);
            RevisionHealth.Judge(
                record.Revisions[0], service, [.. tx.TasksByService(service.Id)], t => tx.Get<Node>(t.NodeId), outage, now);
        }
        return record;
    }

    /// <summary>Removes the revisions of a removed service, with at most <see cref="MaxKept"/> + 1 changes.</summary>
    public static void Remove(WriteTransaction tx, string serviceId)
    {
        foreach (Revision revision in Stored.Find(tx, serviceId)?.Revisions ?? [])
        {
            Specs.Remove(tx, KeyOf(serviceId, revision));
        }
        Stored.Remove(tx, serviceId);
    }

    private static bool Add(WriteTransaction tx, StoredRevisions record, Service service, ChangeAuthor author, Timestamp at)
    {
        Revision? same = record.Revisions.OrderByDescending(static r => r.State == State.Healthy)
            .FirstOrDefault(r => SpecOf(tx, service.Id, r) is { } spec && IsSame(spec, service.Spec));
        var revision = new Revision
        {
            Number = (record.Revisions.FirstOrDefault()?.Number ?? 0) + 1,
            Author = author.Name,
            Deployment = author.Deployment,
            CreatedAt = at,
            Restores = same?.Number ?? 0,
        };
        if (record.Revisions.Count >= MaxKept)
        {
            Revision oldest = record.Revisions
                .Except(record.Revisions.Where(static r => r.State == State.Healthy).Take(ProtectedHealthy)).Last();
            record.Revisions.Remove(oldest);
            Specs.Remove(tx, KeyOf(service.Id, oldest));
        }
        record.Revisions.Insert(0, revision);
        if (service.Spec.CalculateSize() <= MaxSpecBytes)
        {
            Specs.Put(tx, KeyOf(service.Id, revision), WithoutPresentState(service.Spec));
        }
        return same?.State == State.Healthy;
    }

    private static ServiceSpec WithoutPresentState(ServiceSpec spec) =>
        DataLabels.Copy([.. DataLabels.All, SkepLabels.Stopped], source: null, spec);

    private static string KeyOf(string serviceId, Revision revision) => FormattableString.Invariant($"{serviceId}.{revision.Number}");
}
