using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Agent.Executors;

/// <summary>The task cannot run here, and trying again would not help.</summary>
public sealed class TaskRejectedException : Exception
{
    public TaskRejectedException(string message)
        : base(message)
    {
    }

    public TaskRejectedException(string message, Exception? cause)
        : base(message, cause)
    {
    }
}

/// <summary>The operation has failed, but may succeed later. The task stays in its state, with this message as its error.</summary>
public sealed class TaskTemporaryException : Exception
{
    public TaskTemporaryException(string message)
        : base(message)
    {
    }

    public TaskTemporaryException(string message, Exception? cause)
        : base(message, cause)
    {
    }
}

/// <summary>The task ran and failed.</summary>
public sealed class TaskExitedException : Exception
{
    /// <param name="exitCode">The exit code; 128 + signal number if the task was killed by a signal.</param>
    /// <param name="cause">More information, for example that the task was unhealthy or out of memory.</param>
    /// <param name="status">The last status of the container or process, if it is known.</param>
    public TaskExitedException(int exitCode, string? cause = null, ContainerStatus? status = null)
        : base(TaskErrors.Exit(exitCode, cause))
    {
        ExitCode = exitCode;
        Status = status;
    }

    /// <summary>The exit code; 128 + signal number if the task was killed by a signal.</summary>
    public int ExitCode { get; }

    /// <summary>The last status of the container or process, if it is known.</summary>
    public ContainerStatus? Status { get; }
}
