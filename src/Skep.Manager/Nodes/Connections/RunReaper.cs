using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Manager.Loops;
using Skep.Specs.Labels;
using Skep.Store;

namespace Skep.Manager.Connections;

/// <summary>
/// Removes the services of <c>swarmctl gui run</c> and <c>stack run</c> whose command has exited. swarmctl does that itself, unless it was
/// lost together with its machine or its network.
/// </summary>
internal sealed partial class RunReaper(ClusterStore store, TimeProvider time, ILogger logger) : StoreWorker
{
    /// <summary>How long swarmctl has to read the exit code and output.</summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromMinutes(1);

    // All wait equally long, so the first is due first.
    private readonly Queue<(string ServiceId, DateTimeOffset Due)> _ended = new();

    public override DateTimeOffset? NextWake => _ended.TryPeek(out (string, DateTimeOffset Due) first) ? first.Due : null;

    public override void Load(IStoreLists view)
    {
        _ended.Clear();
        foreach (SwarmTask task in view.List<SwarmTask>().Where(IsEndedRun))
        {
            _ended.Enqueue((task.ServiceId, time.GetUtcNow() + GracePeriod));
        }
    }

    public override bool Concerns(StoreChange change) => change.Object is SwarmTask;

    public override void Observe(StoreCommit commit)
    {
        foreach (StoreChange change in commit.Changes)
        {
            if (change.Object is SwarmTask task && IsEndedRun(task) && change.Old is SwarmTask old && !HasEnded(old))
            {
                _ended.Enqueue((task.ServiceId, time.GetUtcNow() + GracePeriod));
            }
        }
    }

    public override async Task StepAsync(CancellationToken ct)
    {
        while (NextWake <= time.GetUtcNow())
        {
            string id = _ended.Dequeue().ServiceId;
            string? removed = null;
            await store.UpdateAsync(tx => removed = RemoveIfOver(tx, id), ct);
            if (removed is not null)
            {
                LogRemoved(logger, removed);
            }
        }
    }

    private static bool HasEnded(SwarmTask task) => task.Status?.State > TaskState.Running;

    private static bool IsEndedRun(SwarmTask task) => HasEnded(task) && IsRun(SkepLabels.Of(task));

    private static bool IsRun(SkepLabels labels) => (labels[SkepLabels.GuiRun] ?? labels[SkepLabels.Run]) is not null;

    // A user may have made it a permanent service meanwhile. Returns the service's name if it is removed.
    private static string? RemoveIfOver(WriteTransaction tx, string id)
    {
        if (tx.Get<Service>(id) is not { Spec.Task.Restart.Condition: RestartPolicy.Types.RestartCondition.None } service
            || !IsRun(SkepLabels.Of(service))
            || !tx.TasksByService(id).All(HasEnded))
        {
            return null;
        }
        tx.Remove<Service>(id);
        return service.Spec.Annotations.Name;
    }

    [LoggerMessage(
        EventId = 1902,
        Level = LogLevel.Information,
        Message = "Removed service {Service}: its command has exited, and the swarmctl that started it is gone")]
    private static partial void LogRemoved(ILogger logger, string service);
}

/// <summary>Runs the <see cref="RunReaper"/>.</summary>
internal sealed class RunReaperLoop(ClusterStore store, TimeProvider time, ILogger logger)
    : StoreWorkerLoop(store, new RunReaper(store, time, logger), time, logger);
