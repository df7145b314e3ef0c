using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>The revisions of one service as a call sees them, with the present state of the current one.</summary>
internal sealed class RevisionView
{
    private const int MaxChanges = 50;

    private readonly ClusterStore _store;
    private readonly WhySnapshot _cluster;
    private readonly Service _service;
    private readonly IReadOnlyList<Revision> _stored;
    private readonly Dictionary<ulong, ServiceSpec?> _specs = [];

    public RevisionView(ClusterStore store, WhySnapshot cluster, Service service)
    {
        (_store, _cluster, _service) = (store, cluster, service);
        _stored = store.Read(view => ServiceRevisions.Stored.Find(view, service.Id))?.Revisions ?? [];
    }

    /// <summary>The current one first. Empty until a leader of this release has seen the service.</summary>
    public IReadOnlyList<Revision> All => field ??= Judged();

    public Revision? LastHealthy => All.FirstOrDefault(static r => r.State == Revision.Types.State.Healthy);

    /// <summary>The revision whose failure has caused the current one, or null.</summary>
    public Revision? RollbackCause =>
        _stored is [var current, var failed, ..] && current.Author == ChangeAuthor.AutomaticRollback.Name ? failed : null;

    /// <summary>The newest revision that was rolled back automatically after a time, or null.</summary>
    public Revision? RolledBackSince(DateTimeOffset time) => _stored.Zip(_stored.Skip(1))
        .FirstOrDefault(r => r.First.Author == ChangeAuthor.AutomaticRollback.Name && r.First.CreatedAt.ToDateTimeOffset() > time).Second;

    /// <summary>The newest revision with a task's spec; 0 if none is kept.</summary>
    public ulong NumberOf(SwarmTask task) =>
        _stored.FirstOrDefault(r => ServiceRevisions.IsSameTask(SpecOf(r)?.Task, task.Spec))?.Number ?? 0;

    /// <summary>A revision with the fields that are not stored.</summary>
    public Revision Describe(Revision revision, bool withValues)
    {
        var described = new Revision(revision) { WhyNotRestorable = WhyNotRestorable(revision) ?? "" };
        if (_stored.FirstOrDefault(r => r.Number < revision.Number) is { } older && (SpecOf(older), SpecOf(revision)) is ({ } from, { } to))
        {
            described.Changes.Add(
                SpecChanges.Between(ServiceRevisions.Comparable(from), ServiceRevisions.Comparable(to), withValues).Take(MaxChanges));
        }
        return described;
    }

    /// <summary>Null if the revision can be restored. Users may remove what only revisions use, as they do to revoke a secret.</summary>
    public string? WhyNotRestorable(Revision revision) => SpecOf(revision) is not { } spec
        ? $"its spec is larger than {AmountText.Size(ServiceRevisions.MaxSpecBytes)}, and was not kept"
        : _store.Read(view => SpecReferences.SecretsOf(spec.Task).Where(s => view.Get<Secret>(s.Id) is null).Select(s => $"secret {s.Name}")
            .Concat(SpecReferences.ConfigsOf(spec.Task).Where(c => view.Get<Config>(c.Id) is null).Select(c => $"config {c.Name}"))
            .Concat(SpecReferences.NetworksOf(spec).Where(n => view.Get<Network>(n.Target) is null).Select(n => $"network {n.Target}"))
            .Select(static missing => $"its {missing} has been removed").FirstOrDefault());

    /// <summary>The update that restores a revision.</summary>
    public Fix RollBack(Revision revision)
    {
        ServiceSpec spec = SpecOf(revision)!.Clone();
        spec.Replicated?.Replicas = _service.Spec.Replicated.Replicas;
        if (_service.Spec.Task.Container is { PullOptions: { } newer } current && spec.Task.Container is { } restored
            && ImageReference.ShareRepository(current.Image, restored.Image))
        {
            restored.PullOptions = newer.Clone();
        }

        // The tasks that still run the revision stay, however often the service was restarted.
        TaskSpec? running = _cluster.TasksOf(_service.Id).Where(static t => t.IsWanted()).Select(static t => t.Spec)
            .Prepend(_service.Spec.Task).FirstOrDefault(task => ServiceRevisions.IsSameTask(task, spec.Task));
        spec.Task.ForceUpdate = (running ?? _service.Spec.Task).ForceUpdate;
        return FixRequests.Restore(_service, spec, revision);
    }

    private IReadOnlyList<Revision> Judged()
    {
        if (_stored is [var current, ..] && !RevisionHealth.IsSettled(current, _cluster.Now))
        {
            RevisionHealth.Judge(
                current, _service, _cluster.TasksOf(_service.Id), _cluster.NodeOf, _cluster.RouteOutageOf(_service), _cluster.Now);
        }
        return _stored;
    }

    private ServiceSpec? SpecOf(Revision revision) => _specs.TryGetValue(revision.Number, out ServiceSpec? known)
        ? known
        : _specs[revision.Number] = _store.Read(view => ServiceRevisions.SpecOf(view, _service.Id, revision));
}
