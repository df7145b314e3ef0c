using Skep.Specs;

namespace Skep.Manager.Orchestration;

/// <summary>The status messages of updates. They are SwarmKit's, because scripts look for them.</summary>
internal static class UpdateMessages
{
    public const string Started = "update in progress";
    public const string Completed = "update completed";
    public const string RollbackCompleted = "rollback completed";
    public const string CanariesStarting = UpdateStates.CanaryPrefix + "waiting for them to become healthy";

    public static string Paused(string taskId) => $"update paused due to failure or early termination of task {taskId}";

    public static string RolledBack(string taskId) => $"update rolled back due to failure or early termination of task {taskId}";

    public static string RollbackPaused(string taskId) => $"rollback paused due to failure or early termination of task {taskId}";
}
