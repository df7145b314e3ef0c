using SwarmTask = Docker.Swarmkit.V1.Task;

namespace Skep.Api;

/// <summary>Recognizes the tasks of frameworks. They have no service; their service annotations describe the framework instead.</summary>
public static class FrameworkTasks
{
    /// <summary>The label with the framework's id.</summary>
    public const string FrameworkLabel = "skep.framework.id";

    /// <summary>The label with the id that the framework gave the task.</summary>
    public const string TaskLabel = "skep.framework.task";

    private const int MaxNameLength = 63;

    /// <summary>The id of a task's framework; null if it has none.</summary>
    public static string? FrameworkOf(SwarmTask task) =>
        task.ServiceId.Length == 0 ? task.ServiceAnnotations?.Labels.GetValueOrDefault(FrameworkLabel) : null;

    /// <summary>A framework's name as it appears in the names of its tasks, and so of their containers.</summary>
    public static string NameFor(string framework) =>
        string.Concat(framework.Take(MaxNameLength).Select(static c => char.IsAsciiLetterOrDigit(c) ? c : '-')).Trim('-')
            is { Length: > 0 } name
            ? name
            : "framework";
}
