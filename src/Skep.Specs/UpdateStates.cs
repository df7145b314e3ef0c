using Docker.Swarmkit.V1;
using State = Docker.Swarmkit.V1.UpdateStatus.Types.UpdateState;

namespace Skep.Specs;

/// <summary>Reads the status of an update. Docker's clients know no state for canaries, so theirs is PAUSED with a message.</summary>
public static class UpdateStates
{
    /// <summary>The start of that message.</summary>
    public const string CanaryPrefix = "update paused for canaries: ";

    /// <summary>Whether the update waits for the promotion of its canaries.</summary>
    public static bool AwaitsPromotion(this Service service) =>
        service.UpdateStatus is { State: State.Paused } status && status.Message.StartsWith(CanaryPrefix, StringComparison.Ordinal);

    /// <summary>Whether a failure has paused the update or the rollback.</summary>
    public static bool IsPausedByFailure(this Service service) =>
        service.UpdateStatus?.State is State.Paused or State.RollbackPaused && !service.AwaitsPromotion();

    /// <summary>Whether an update or a rollback has started and is not complete.</summary>
    public static bool HasUnfinishedUpdate(this Service service) =>
        service.UpdateStatus?.State is State.Updating or State.Paused or State.RollbackStarted or State.RollbackPaused;
}
