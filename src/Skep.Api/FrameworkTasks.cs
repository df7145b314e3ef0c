using SwarmTask = Docker.Swarmkit.V1.Task;

namespace Skep.Api;

/// <summary>Recognizes the tasks of frameworks. They have no service; their service annotations describe the framework instead.</summary>
public static class FrameworkTasks
{
    /// <summary>The label with the framework's id.</summary>
    public const string FrameworkLabel = "skep.framework.id";

    /// <summary>The label with the id that the framework gave the task.</summary>
    public const string TaskLabel = "skep.framework.task";

    /// <summary>The label with the task's <see cref="V1.PortCheck"/>, in base64.</summary>
    public const string CheckLabel = "skep.framework.check.v1";

    /// <summary>The label with the grace period of a KILL call, in milliseconds.</summary>
    public const string GraceLabel = "skep.framework.grace";

    /// <summary>The path of the sandbox in a container.</summary>
    public const string Sandbox = "/mnt/mesos/sandbox";

    private const int MaxNameLength = 63;

    /// <summary>The id of a task's framework; null if it has none.</summary>
    public static string? FrameworkOf(SwarmTask task) => LabelOf(task, FrameworkLabel);

    /// <summary>The health check that the task's node runs, or null.</summary>
    public static V1.PortCheck? CheckOf(SwarmTask task) =>
        LabelOf(task, CheckLabel) is { } text ? V1.PortCheck.Parser.ParseFrom(Convert.FromBase64String(text)) : null;

    /// <summary>The grace period that replaces the one in the task's spec, or null.</summary>
    public static TimeSpan? GraceOf(SwarmTask task) =>
        long.TryParse(LabelOf(task, GraceLabel), out long milliseconds) ? TimeSpan.FromMilliseconds(milliseconds) : null;

    /// <summary>A framework's name as it appears in the names of its tasks, and so of their containers.</summary>
    public static string NameFor(string framework) =>
        string.Concat(framework.Take(MaxNameLength).Select(static c => char.IsAsciiLetterOrDigit(c) ? c : '-')).Trim('-')
            is { Length: > 0 } name
            ? name
            : "framework";

    private static string? LabelOf(SwarmTask task, string name) =>
        task.ServiceId.Length == 0 ? task.ServiceAnnotations?.Labels.GetValueOrDefault(name) : null;
}
