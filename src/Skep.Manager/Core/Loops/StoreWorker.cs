using Skep.Store;

namespace Skep.Manager.Loops;

/// <summary>
/// Work driven by the store: it receives commits, reports when it is next due, and then runs. It has no thread or timer of its own, so a
/// simulation can drive it just like <see cref="StoreWorkerLoop"/>.
/// </summary>
internal abstract class StoreWorker
{
    /// <summary>When work is due even without a commit; in the past if it is due now, null for never.</summary>
    public abstract DateTimeOffset? NextWake { get; }

    /// <summary>Discards all state and reloads it from the store.</summary>
    public abstract void Load(IStoreLists view);

    /// <summary>Whether <see cref="Observe"/> may need a change. See <see cref="StoreSubscription.Filter"/>.</summary>
    public abstract bool Concerns(StoreChange change);

    /// <summary>Processes a commit.</summary>
    public abstract void Observe(StoreCommit commit);

    /// <summary>Does the work that is due.</summary>
    public abstract Task StepAsync(CancellationToken ct);
}
