using SwarmTask = Docker.Swarmkit.V1.Task;

namespace Skep.Api;

/// <summary>
/// The advice in the error of a running task that only a replacement repairs. It is part of the error, so that managers of every release
/// and Docker's tools show it.
/// </summary>
public static class TaskReplacement
{
    private const string Advice = "Replace the task";

    public static string Advise(SwarmTask task) => Advice + How(task);

    /// <summary>For a fault that has a better fix.</summary>
    public static string AdviseOnlyIf(SwarmTask task, string condition) => $"{Advice} only if {condition}{How(task)}";

    public static bool IsAdvisedIn(string error) => error.Contains(Advice, StringComparison.Ordinal);

    private static string How(SwarmTask task) =>
        task.ServiceId.Length > 0 ? $": swarmctl service update {task.ServiceAnnotations?.Name} --force" : " through its framework";
}
