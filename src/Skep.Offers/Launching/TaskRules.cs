using Skep.Api;
using Skep.Mesos;
using Skep.Offers.Holdings;

namespace Skep.Offers.Launching;

/// <summary>Validates a task by itself. Whatever Skep cannot do for a task is rejected, never ignored.</summary>
internal static class TaskRules
{
    public const int LargestTaskBytes = 128 * 1024;

    /// <summary>Checks a task, and returns its resources.</summary>
    /// <exception cref="LaunchRefusedException">The task is invalid.</exception>
    /// <exception cref="FormatException">Its resources are.</exception>
    public static Bundle Check(TaskInfo task, string agentId, string role)
    {
        if (Fault(task, agentId) is { } fault)
        {
            throw new LaunchRefusedException(fault);
        }
        if (task.Resources.FirstOrDefault(r => r.AllocationInfo is { HasRole: true } to && to.Role != role) is { } foreign)
        {
            throw new LaunchRefusedException(
                $"its resources are allocated to the role '{UserText.Short(foreign.AllocationInfo.Role)}', and the offer is for '{role}'");
        }
        Bundle resources = ResourceMessages.Read(task.Resources);
        return resources.Whole.Quantities is { NanoCpus: 0, MemoryBytes: 0 }
            ? throw new LaunchRefusedException("it uses no resources: expected cpus or mem")
            : resources;
    }

    private static string? Fault(TaskInfo task, string agentId) => MesosIds.Fault(task.TaskId.Value) ?? task switch
    {
        _ when task.CalculateSize() > LargestTaskBytes => $"it has {task.CalculateSize()} bytes; at most {LargestTaskBytes} are allowed",
        _ when task.AgentId.Value != agentId => $"it names the agent '{UserText.Short(task.AgentId.Value)}', but the offer is on {agentId}",
        { Executor: not null } => "Skep does not run custom executors: give the task a command instead",
        { Command: null } => "it has no command",
        { KillPolicy.GracePeriod.Nanoseconds: < 0 } => "the grace period of its kill_policy is negative",
        { MaxCompletionTime.Nanoseconds: < 0 } => "its max_completion_time is negative",
        { Check: not null } => "Skep does not run checks: leave out `check`",
        { Container.LinuxInfo: { } linux } when linux.CalculateSize() > 0 =>
            "Skep accepts only an empty linux_info: use the Docker parameters cap-add, cap-drop, security-opt and shm-size",
        { Container.RlimitInfo: not null } => "Skep does not support rlimit_info: use the Docker parameter ulimit",
        _ => null,
    };
}
