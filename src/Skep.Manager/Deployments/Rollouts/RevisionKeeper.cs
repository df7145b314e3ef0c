using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Manager.Loops;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Why;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Rollouts;

/// <summary>Stores how the current revisions fare, records the specs of earlier releases, and removes those of removed services.</summary>
internal sealed class RevisionKeeper(ClusterStore store, Func<WhySnapshot> snapshot, TimeProvider time) : StoreWorker
{
    // Queries and updates judge the current revision themselves, so nothing waits for this.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    // The services that have changed, or whose current revision is not healthy.
    private readonly HashSet<string> _watched = new(StringComparer.Ordinal);
    private DateTimeOffset _last;
    private TimeSpan _extraPause;

    public override DateTimeOffset? NextWake =>
        _watched.Count == 0 ? null : time.GetUtcNow() < _last ? DateTimeOffset.MinValue : _last + Interval + _extraPause;

    public override void Load(IStoreLists view)
    {
        _watched.UnionWith(view.List<Service>().Select(static s => s.Id).Concat(ServiceRevisions.Stored.Keys(view)));
        _last = time.GetUtcNow();
    }

    public override bool Concerns(StoreChange change) => change.Object is SwarmTask or Service;

    public override void Observe(StoreCommit commit)
    {
        foreach (StoreChange change in commit.Changes)
        {
            _ = change.Object switch
            {
                Service service => _watched.Add(service.Id),
                SwarmTask { ServiceId.Length: > 0 } task when ServiceFailures.IsFailure(task) => _watched.Add(task.ServiceId),
                _ => false,
            };
        }
    }

    public override async Task StepAsync(CancellationToken ct)
    {
        if (!(NextWake <= time.GetUtcNow()))
        {
            return;
        }
        WhySnapshot cluster = snapshot();
        _last = cluster.Now;
        long began = time.GetTimestamp();
        var outdated = new Queue<string>(_watched.ToList().Where(id => IsOutdated(id, cluster)));
        _extraPause = PeriodicLoop.ExtraPauseAfter(time.GetElapsedTime(began));
        while (outdated.Count > 0)
        {
            await store.UpdateAsync(WriteSome, ct);
        }

        void WriteSome(WriteTransaction tx)
        {
            while (tx is { ChangeCount: < ClusterStore.MaxChanges / 4, SizeBytes: < ServiceRevisions.MaxSpecBytes }
                && outdated.TryDequeue(out string? id))
            {
                if (tx.Get<Service>(id) is { } service)
                {
                    ServiceRevisions.Stored.Put(tx, id, ServiceRevisions.CatchUp(tx, service, cluster.Now));
                }
                else
                {
                    ServiceRevisions.Remove(tx, id);
                    ServiceData.Stored.Remove(tx, id);
                }
            }
        }
    }

    private bool IsOutdated(string id, WhySnapshot cluster)
    {
        StoredRevisions? stored = store.Read(view => ServiceRevisions.Stored.Find(view, id));
        if (cluster.Service(id) is not { } service)
        {
            _watched.Remove(id);
            return stored is not null;
        }
        if (stored is null || !store.Read(view => ServiceRevisions.IsUpToDate(view, service, stored))
            || cluster.RevisionsOf(service).All[0].State != stored.Revisions[0].State)
        {
            return true;
        }
        if (stored.Revisions[0].State == Revision.Types.State.Healthy || service.Spec.WantsNoTasks())
        {
            _watched.Remove(id);
        }
        return false;
    }
}

/// <summary>Runs the <see cref="RevisionKeeper"/>.</summary>
internal sealed class RevisionKeeperLoop(ClusterStore store, ClusterDigest digest, TimeProvider time, ILogger logger)
    : StoreWorkerLoop(store, new RevisionKeeper(store, digest.Snapshot, time), time, logger);
