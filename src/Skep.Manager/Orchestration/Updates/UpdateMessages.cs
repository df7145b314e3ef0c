using Skep.Specs;

namespace Skep.Manager.Orchestration;

/// <summary>The status messages of updates. They are SwarmKit's, because scripts look for them.</summary>
internal static class UpdateMessages
{
    public const string Started = "update in progress";
    public const string Completed = "update completed";
    public const string RollbackCompleted = "rollback completed";
    public const string CanariesStarting = UpdateStates.CanaryPrefix + "waiting for them to become healthy";

    private const string RolledBackPrefix = "update rolled back: ";

    public static string Paused(string taskId) => $"update paused due to failure or early termination of task {taskId}";

    public static string RolledBack(string taskId) => $"update rolled back due to failure or early termination of task {taskId}";

    public static string RolledBackBecause(string cause) => RolledBackPrefix + cause;

    /// <summary>The cause in a message of <see cref="RolledBackBecause"/>; any other message as it is.</summary>
    public static string CauseIn(string message) =>
        message.StartsWith(RolledBackPrefix, StringComparison.Ordinal) ? message[RolledBackPrefix.Length..] : message;

    public static string RollbackPaused(string taskId) => $"rollback paused due to failure or early termination of task {taskId}";
}
