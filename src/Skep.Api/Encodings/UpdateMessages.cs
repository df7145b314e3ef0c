using Docker.Swarmkit.V1;

namespace Skep.Api;

/// <summary>The status messages of updates. They are SwarmKit's, because scripts look for them.</summary>
public static class UpdateMessages
{
    public const string Started = "update in progress";
    public const string Completed = "update completed";
    public const string RollbackCompleted = "rollback completed";

    /// <summary>Docker's clients know no state for canaries, so theirs is PAUSED with a message that starts like this.</summary>
    public const string CanaryPrefix = "update paused for canaries: ";

    public const string CanariesStarting = CanaryPrefix + "waiting for them to become healthy";

    private const string RolledBackPrefix = "update rolled back: ";

    /// <summary>Whether an update waits for the promotion of its canaries.</summary>
    public static bool AwaitsPromotion(UpdateStatus? status) => status?.State == UpdateStatus.Types.UpdateState.Paused
        && status.Message.StartsWith(CanaryPrefix, StringComparison.Ordinal);

    public static string Paused(string taskId) => $"update paused due to failure or early termination of task {taskId}";

    public static string RolledBack(string taskId) => $"update rolled back due to failure or early termination of task {taskId}";

    public static string RolledBackBecause(string cause) => RolledBackPrefix + cause;

    /// <summary>The cause in a message of <see cref="RolledBackBecause"/>; any other message as it is.</summary>
    public static string CauseIn(string message) =>
        message.StartsWith(RolledBackPrefix, StringComparison.Ordinal) ? message[RolledBackPrefix.Length..] : message;

    public static string RollbackPaused(string taskId) => $"rollback paused due to failure or early termination of task {taskId}";
}
