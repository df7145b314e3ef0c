using Docker.Swarmkit.V1;
using Skep.Api;
using State = Docker.Swarmkit.V1.UpdateStatus.Types.UpdateState;

namespace Skep.Specs;

/// <summary>Reads the status of an update.</summary>
public static class UpdateStates
{
    /// <summary>Whether the update waits for the promotion of its canaries.</summary>
    public static bool AwaitsPromotion(this Service service) => UpdateMessages.AwaitsPromotion(service.UpdateStatus);

    /// <summary>Whether a failure has paused the update or the rollback.</summary>
    public static bool IsPausedByFailure(this Service service) =>
        service.UpdateStatus?.State is State.Paused or State.RollbackPaused && !service.AwaitsPromotion();

    /// <summary>Whether an update or a rollback has started and is not complete.</summary>
    public static bool HasUnfinishedUpdate(this Service service) =>
        service.UpdateStatus?.State is State.Updating or State.Paused or State.RollbackStarted or State.RollbackPaused;
}
