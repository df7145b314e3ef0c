using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;

namespace Skep.Manager.Orchestration.Revisions;

/// <summary>Describes failed tasks in one sentence. It quotes nothing from an engine or a task, so alerts may carry it. Pure.</summary>
internal static class FailureText
{
    /// <summary>For example "Crashed 3 times, exit 1".</summary>
    /// <param name="last">The latest of the tasks.</param>
    public static string Of(SwarmTask last, ulong count)
    {
        Docker.Swarmkit.V1.TaskStatus status = last.Status ?? new();
        string times = count > 1 ? $" {count} times" : "";
        return status.State switch
        {
            TaskState.Complete => "Exited with code 0, but should keep running",
            TaskState.Rejected when TaskErrors.IsAboutImage(status.Err) =>
                $"Cannot pull image {ImageReference.ForTable(last.Spec?.Container?.Image ?? "")}",
            TaskState.Rejected => $"Rejected by its node{times}",
            _ when TaskErrors.NeverStarted(status) => $"Failed to start{times}",
            _ when TaskErrors.IsOutOfMemory(status.Err) => $"Ran out of memory{times}",
            _ when TaskErrors.HasFullVolume(status) => $"Ran out of disk space{times}",
            _ when TaskErrors.IsUnhealthy(status.Err) => $"Failed its health check{times}",
            _ when TaskErrors.WasStoppedFromOutside(status.Err) => $"Stopped by its engine or machine{times}",
            _ => $"Crashed{times}{(status.Container is { ExitCode: not 0 and int code } ? $", exit {code}" : "")}",
        };
    }

    /// <summary>Describes the failure that a status message names by its last word; the message itself if it names none.</summary>
    public static string OfUpdate(string message, IEnumerable<SwarmTask> tasks) =>
        tasks.FirstOrDefault(t => message.EndsWith($" {t.Id}", StringComparison.Ordinal)) is { } failed ? Of(failed, 1) : message;
}
