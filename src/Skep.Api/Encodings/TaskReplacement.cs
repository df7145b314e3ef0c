using SwarmTask = Docker.Swarmkit.V1.Task;

namespace Skep.Api;

/// <summary>
/// The advice in the error of a running task that only a replacement repairs. It is part of the error, so that managers of every release
/// and Docker's tools show it.
/// </summary>
public static class TaskReplacement
{
    private const string Advice = "Replace the task";

    public static string Advise(SwarmTask task) => task.ServiceId.Length > 0
        ? $"{Advice}: swarmctl service update {task.ServiceAnnotations?.Name} --force"
        : $"{Advice} through its framework";

    public static bool IsAdvisedIn(string error) => error.Contains(Advice, StringComparison.Ordinal);
}
