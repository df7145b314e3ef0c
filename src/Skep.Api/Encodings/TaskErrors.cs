using System.Runtime.InteropServices;
using TaskStatus = Docker.Swarmkit.V1.TaskStatus;

namespace Skep.Api;

/// <summary>Writes and reads the texts in a task's status. Docker Engines write them too, and have no field for a cause.</summary>
public static class TaskErrors
{
    /// <summary>The cause of an exit that the kernel forced for lack of memory.</summary>
    public const string OutOfMemory = "out of memory";

    public const string Unhealthy = "unhealthy container";

    /// <summary>The message of a task that the leader ended because its node no longer meets its constraints.</summary>
    public const string RejectedByEnforcer = "task rejected by constraint enforcer";

    /// <summary>The message of a COMPLETE task that its service's defaults do not restart, because nothing had asked it to stop.</summary>
    public const string FinalExit = "finished by itself";

    /// <summary>The message that the leader gives a COMPLETE task whose node reports a stop by its engine in the same way.</summary>
    public const string UncertainExit = "finished, or stopped with its engine";

    /// <summary>The message of a task that its node has stopped on its own.</summary>
    public const string MachineShutdown = "stopped by a shutdown of its machine";

    /// <summary>The message of such a task until it has ended. It gets no more traffic.</summary>
    public const string StoppingWithMachine = "stopping for a shutdown of its machine";

    /// <summary>The error of a STARTING task that would be unhealthy, but for the start period of its service's defaults.</summary>
    public const string NotHealthyYet = "its health check is failing, and has 10 minutes from the start to pass; see the service's logs";

    /// <summary>The error of a RUNNING task that is being stopped as unhealthy, or has replicated volumes and failed a check.</summary>
    public const string CheckFailing = "its health check is failing; see the service's logs";

    /// <summary>The likely cause why a task with replicated volumes has exited, or fails its check.</summary>
    public const string VolumeFull = "the disk of its volume is full";

    public const string CheckFailingOnFullDisk = $"{VolumeFull}, and {CheckFailing}";

    /// <summary>The advice in an error that only a restart of the container engine repairs.</summary>
    public const string RestartEngine = "restart the engine";

    /// <summary>Ends the error of a task that stays RUNNING, because its engine is not there to report the exit.</summary>
    public const string ProcessExited = "the container's process has exited";

    /// <summary>The errors of a container that has exited with 0, but not by itself.</summary>
    public const string StoppedByShutdown = "the container was stopped by a shutdown of its engine or its machine",
        StoppedThroughEngine = "the container was stopped through its engine, or by a restart of the engine",
        ProbablyStopped = "the container has ended while its engine was down, and has probably been stopped with it";

    /// <summary>The limits of a process task, as its rejection names them.</summary>
    public const string MemoryLimit = "resources.limits.memory_bytes", CpuLimit = "resources.limits.nano_cpus", PidsLimit = "pids_limit";

    private const string CannotSetLimit = ": this node cannot set this limit: ";
    private const string NotResponding = " is not responding: ";
    private const string NoLongerDirectory = " on the node is no longer the directory that the container writes to";
    private const string CheckFileSystem = " does not respond. Check its disk or server";
    private const string RemountFileSystem =
        ". Stop the tasks that use it, as with swarmctl stack stop, because they keep it mounted. Then repair it or mount it again, and "
        + "start them";
    private const string StartTimeoutPrefix = "the start timed out: ";
    private const string ExitPrefix = "task: non-zero exit";

    // Texts in errors of engines and registries about images that cannot be pulled.
    private static readonly string[] ImageErrors =
    [
        "no such image",
        "pull access denied",
        "manifest unknown",
        "manifest for",
        "repository does not exist",
        "image not found",
        "pulling image",
        "pull image",
        "unauthorized: authentication required", "not found: manifest", "invalid reference format",
    ];

    public static string Exit(int code, string? cause = null) =>
        string.IsNullOrEmpty(cause) ? $"{ExitPrefix} ({code})" : $"{ExitPrefix} ({code}): {cause}";

    public static string StartTimeout(string lastError) => StartTimeoutPrefix + lastError;

    public static bool IsStartTimeout(string error) => error.StartsWith(StartTimeoutPrefix, StringComparison.Ordinal);

    public static string UnsupportedLimit(string limit, string reason) => limit + CannotSetLimit + reason;

    public static bool IsUnsupportedLimit(string error, string limit) => error.Contains(limit + CannotSetLimit, StringComparison.Ordinal);

    public static bool IsMachineShutdown(TaskStatus? status) => status?.Message == MachineShutdown;

    public static bool IsStoppingWithMachine(TaskStatus? status) =>
        status is { State: <= Docker.Swarmkit.V1.TaskState.Running, Message: StoppingWithMachine };

    public static string EngineUnresponsive(string socket, string reason) => $"the engine at {socket}{NotResponding}{reason}";

    public static bool IsEngineUnresponsive(string error) =>
        error.Contains("the engine at ", StringComparison.Ordinal) && error.Contains(NotResponding, StringComparison.Ordinal);

    public static string FileSystemUnresponsive(string path) => $"the file system of {UserText.Short(path)}{CheckFileSystem}";

    /// <param name="error">Its HResult is the errno.</param>
    public static string FileSystemFailed(string path, IOException error) =>
        FileSystemFailed(path, Marshal.GetPInvokeErrorMessage(error.HResult));

    public static string FileSystemShutDown(string path) => FileSystemFailed(path, "it refuses writes, as after an error; see dmesg");

    public static bool IsFileSystemFault(string error) =>
        error.EndsWith(CheckFileSystem, StringComparison.Ordinal) || error.EndsWith(RemountFileSystem, StringComparison.Ordinal);

    public static string DisplacedBind(string path) => UserText.Short(path) + NoLongerDirectory;

    public static bool HasDisplacedBind(TaskStatus? status) =>
        status?.State == Docker.Swarmkit.V1.TaskState.Running && status.Err.Contains(NoLongerDirectory, StringComparison.Ordinal);

    /// <summary>Whether a task is RUNNING, and its node does not know better.</summary>
    public static bool IsAlive(TaskStatus? status) => status?.State == Docker.Swarmkit.V1.TaskState.Running
        && !status.Err.EndsWith(ProcessExited, StringComparison.Ordinal) && !IsStoppingWithMachine(status);

    public static bool IsFailingItsCheck(TaskStatus? status) =>
        status?.State == Docker.Swarmkit.V1.TaskState.Running && status.Err.Contains(CheckFailing, StringComparison.Ordinal);

    public static bool HasFullVolume(TaskStatus? status) => status is not null && status.Err.Contains(VolumeFull, StringComparison.Ordinal);

    public static bool IsOutOfMemory(string error) => IsExit(error) && error.Contains($"): {OutOfMemory}", StringComparison.Ordinal);

    public static bool IsUnhealthy(string error) => error.Contains(Unhealthy, StringComparison.Ordinal);

    public static bool IsUncertainExit(TaskStatus? status) => status?.Message == UncertainExit;

    public static bool WasStoppedFromOutside(string error) =>
        ((string[])[StoppedByShutdown, StoppedThroughEngine, ProbablyStopped]).Any(text => error.Contains(text, StringComparison.Ordinal));

    public static bool IsRejectedByEnforcer(TaskStatus? status) => status?.Message == RejectedByEnforcer;

    // If an engine cannot start the task, it fails in the state STARTING. A program that has already ended has an exit code, and one that
    // was found unhealthy has run.
    public static bool NeverStarted(TaskStatus status) => status.Message == "starting" && !IsExit(status.Err) && !IsUnhealthy(status.Err);

    public static bool IsAboutImage(string text) => ImageErrors.Any(w => text.Contains(w, StringComparison.OrdinalIgnoreCase));

    public static bool NeedsEngineRestart(string error) => error.Contains(RestartEngine, StringComparison.Ordinal);

    public static bool IsAboutMount(string error) => error.StartsWith("mount ", StringComparison.Ordinal);

    public static bool IsDiskFull(string error) => error.Contains("no space left on device", StringComparison.OrdinalIgnoreCase);

    public static bool IsBindSourceMissing(string error) => error.Contains("bind source path does not exist", StringComparison.Ordinal);

    private static string FileSystemFailed(string path, string cause) =>
        $"the file system of {UserText.Short(path)} has failed ({cause}){RemountFileSystem}";

    private static bool IsExit(string error) => error.StartsWith(ExitPrefix, StringComparison.Ordinal);
}
