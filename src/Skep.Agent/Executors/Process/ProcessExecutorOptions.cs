namespace Skep.Agent.Executors.Process;

/// <summary>The settings for tasks that run as processes of the host.</summary>
public sealed record ProcessExecutorOptions
{
    /// <summary>
    /// The node's state directory. It must be an absolute path that is short enough for `supervisor.sock` to be the path of a unix socket
    /// (107 bytes).
    /// </summary>
    public required string StateDir { get; init; }

    /// <summary>
    /// Whether a task may run as root, have capabilities or bind mounts, or an OOM score below 0. Otherwise such a task is REJECTED.
    /// </summary>
    public bool AllowRootTasks { get; init; }

    /// <summary>The path of the supervisor binary; null for the one next to this binary.</summary>
    public string? SupervisorBinary { get; init; }

    /// <summary>The directory that is searched last for a task's executable; null for none.</summary>
    public string? BinaryDirectory { get; init; }

    /// <summary>Variables (NAME=VALUE) that each task has, unless its service sets them.</summary>
    public IReadOnlyList<string> Env { get; init; } = [];

    /// <summary>How long a supervisor without tasks continues to run after the agent has ended.</summary>
    public TimeSpan SupervisorIdle { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The default size limit for a task's log, at least 64 KiB.</summary>
    public long LogMaxBytes { get; init; } = 10 * 1024 * 1024;
}
