using Skep.Mesos;

namespace Skep.Offers.Launching;

/// <summary>A task is not launched. Its framework gets the state, the reason and the message.</summary>
internal sealed class LaunchRefusedException(
    string message, StatusReason reason = StatusReason.ReasonTaskInvalid, RunState state = RunState.TaskError) : Exception(message)
{
    public StatusReason Reason => reason;

    public RunState State => state;
}
