using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Specs;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>Explains how a task ended.</summary>
internal static class EndingExplainer
{
    private const long MiB = 1 << 20;
    private const long GiB = 1 << 30;

    private static readonly string[] LoginErrors = ["unauthorized:", "no basic auth credentials"];

    /// <summary>Why a task failed; null if it succeeded, was stopped, or has not ended.</summary>
    public static Reason? Explain(SwarmTask task, Node? node, string serviceName)
    {
        string where = node is null ? "its node" : ObjectNames.Of(node);
        Docker.Swarmkit.V1.TaskStatus status = task.Status ?? new();
        string text = status.Err.Length > 0 ? status.Err : status.Message;
        Reason? reason = status.State switch
        {
            TaskState.Rejected when TaskErrors.IsAboutImage(text) => new()
            {
                Kind = Reason.Types.Kind.Image,
                Summary = $"{where} cannot pull image {task.Spec?.Container?.Image}: {text}",
                Mend = LoginErrors.Any(e => text.Contains(e, StringComparison.OrdinalIgnoreCase))
                    ? "Check the image's name, and give valid credentials with swarmctl registry login or --with-registry-auth."
                    : $"Check the image's name and tag, and that {where} can reach the registry, or load the image on that node.",
            },
            TaskState.Rejected => new()
            {
                Kind = Reason.Types.Kind.Rejected,
                Summary = $"{where} rejected it: {text}",
                Mend = text switch
                {
                    _ when TaskErrors.NeedsEngineRestart(text) => $"Restart the container engine on {where}.",
                    _ when TaskErrors.IsDiskFull(text) => $"Free disk space on {where}.",
                    _ when TaskErrors.IsUnsupportedLimit(text, TaskErrors.MemoryLimit) => LimitRemedy("--memory-limit", where, serviceName),
                    _ when TaskErrors.IsUnsupportedLimit(text, TaskErrors.CpuLimit) => LimitRemedy("--cpu-limit", where, serviceName),
                    _ when TaskErrors.IsUnsupportedLimit(text, TaskErrors.PidsLimit) => LimitRemedy("--limit-pids", where, serviceName),
                    _ when task.Spec?.Container?.Mounts.Any(static mount => mount.Type == Mount.Types.Type.Bind) == true =>
                        $"If a bound path is missing on {where}, copy or create it there, or add a constraint for the nodes that have it. "
                        + "Otherwise correct the service spec with swarmctl service update.",
                    _ => "Correct the service spec with swarmctl service update.",
                },
            },
            TaskState.Failed when TaskErrors.NeverStarted(status) => new()
            {
                Kind = Reason.Types.Kind.NotStarted,
                Summary = $"{where} could not start it: {text}",
                Mend = TaskErrors.IsStartTimeout(text) ? $"Check the node: swarmctl node why {where}" : StartRemedy(text, where),
            },
            TaskState.Failed => new()
            {
                Kind = Reason.Types.Kind.Failed,
                Summary = $"it failed on {where}{ExitOf(status)}: {text}",
                Mend = text switch
                {
                    _ when TaskErrors.IsOutOfMemory(text) => MemoryRemedy(task, where, serviceName),
                    _ when TaskErrors.HasFullVolume(status) => $"Free disk space on {where}.",
                    _ when TaskErrors.IsUnhealthy(text) =>
                        "Fix what its health check reports, or allow more time with --health-start-period or --health-retries. "
                        + $"See its output: swarmctl service logs {serviceName}",
                    _ => $"See its output: swarmctl service logs {serviceName}",
                },
                FailedTaskId = task.Id,
            },
            TaskState.Orphaned => new()
            {
                Kind = Reason.Types.Kind.NodeDown,
                Summary = $"{where} has been down for too long, so the task was orphaned",
                Mend = "Restart swarmd on the node, or remove the node.",
            },
            _ => null,
        };
        if (reason is not null)
        {
            if (FrameworkTasks.FrameworkOf(task) is not null && reason.Kind is not (Reason.Types.Kind.Image or Reason.Types.Kind.NodeDown))
            {
                reason.Mend = reason.Kind != Reason.Types.Kind.Failed ? "Correct the task definition in its framework."
                    : TaskErrors.IsOutOfMemory(text) ? "Give the task more memory in its framework."
                    : $"See its output: swarmctl task logs {task.Id}";
            }
            reason.EngineMessage = text;
            reason.NodeId = task.NodeId;
            reason.TaskId = task.Id;
            reason.Since = Timestamp.FromDateTimeOffset(task.ReportedAt());
        }
        return reason;
    }

    /// <summary>The memory limit to advise after a task has exceeded that of its spec; null if the spec has none.</summary>
    public static long? HigherMemoryLimit(TaskSpec? spec) =>
        spec?.Resources?.Limits?.MemoryBytes is > 0 and < long.MaxValue / 4 and long limit ? ((2 * limit) + MiB - 1) / MiB * MiB : null;

    /// <summary>A size of whole MiB as the value of a flag.</summary>
    public static string FlagValue(long sizeBytes) => sizeBytes % GiB == 0 ? $"{sizeBytes / GiB}GiB" : $"{sizeBytes / MiB}MiB";

    private static string MemoryRemedy(SwarmTask task, string where, string serviceName) => HigherMemoryLimit(task.Spec) is { } higher
        ? $"Raise its memory limit of {AmountText.Size(task.Spec.Resources.Limits.MemoryBytes)}: "
            + $"swarmctl service update {serviceName} --memory-limit {FlagValue(higher)}"
        : $"It has no memory limit, so {where} ran out of memory. Set --memory-reservation to what it needs, or limit other services.";

    private static string LimitRemedy(string flag, string where, string serviceName) =>
        $"Let swarmd manage cgroups on {where}, or remove the limit: swarmctl service update {serviceName} {flag} 0";

    private static string StartRemedy(string text, string where)
    {
        bool Mentions(params string[] causes) => causes.Any(c => text.Contains(c, StringComparison.OrdinalIgnoreCase));
        return text switch
        {
            _ when Mentions("address already in use", "port is already allocated") =>
                $"Choose another port with --ports, or stop the process on {where} that uses it.",
            _ when Mentions("hostname") => "Choose a --hostname of at most 64 letters, digits, dots and dashes.",
            _ when Mentions("rlimit") => $"Choose a limit that the engine on {where} may set, with --ulimit-add.",
            _ when Mentions("permission denied") => "Make the file executable for the task's user, or choose another --command or --user.",
            _ when Mentions("executable file not found", "no such file or directory", "the task's PATH") =>
                "Set --command, or the first word of --args, to an executable that the task can find.",
            _ => "Correct the service spec with swarmctl service update.",
        };
    }

    private static string ExitOf(Docker.Swarmkit.V1.TaskStatus status)
    {
        int code = status.Container?.ExitCode ?? 0;
        string meaning = code switch
        {
            126 => " (the command cannot be executed)",
            127 => " (command not found)",
            _ => "",
        };
        return code == 0 ? "" : $" with exit code {code}{meaning}";
    }
}
