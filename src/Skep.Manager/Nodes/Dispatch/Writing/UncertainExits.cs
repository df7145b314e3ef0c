using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Convergence;
using TaskStatus = Docker.Swarmkit.V1.TaskStatus;

namespace Skep.Manager.Dispatch.Writing;

/// <summary>
/// A server exits with 0 on its engine's stop signal. Docker Engine workers and nodes with 0.3.0 or Podman 4 report that as COMPLETE, so
/// the leader judges by the circumstances. Pure.
/// </summary>
internal static class UncertainExits
{
    // An agent that has come back reports the tasks that ended without it well within this time.
    private static readonly TimeSpan CatchUpTime = TimeSpan.FromMinutes(1);

    // A task that exits sooner is taken for a script.
    private static readonly TimeSpan ShortestRunOfServer = TimeSpan.FromSeconds(10);

    /// <summary>The status to store for a task that its node reports as COMPLETE.</summary>
    /// <param name="connectedAt">The start of the node's session.</param>
    public static TaskStatus Judge(SwarmTask task, TaskStatus reported, Node node, DateTimeOffset connectedAt, DateTimeOffset now)
    {
        TaskStatus judged = reported.Clone();
        if (ProgressView.TellsWhyItEnded(task, node) || task.Status is not { State: TaskState.Running } last)
        {
            return judged;
        }
        bool isJob = task.JobIteration is not null;
        bool mayBeStoppedServer = !isJob && SkepMark.IsOn(node) && now - last.AppliedAt?.ToDateTimeOffset() >= ShortestRunOfServer;

        // Podman's containers outlive its service and the agent, so the outages of those say nothing.
        if (node.Supports(Feature.StopDetection))
        {
            judged.Message = mayBeStoppedServer ? TaskErrors.UncertainExit : judged.Message;
            return judged;
        }
        bool hadLostEngine = TaskErrors.IsEngineUnresponsive(last.Err);

        // A job may just as well have finished while its engine was frozen, and must not run twice on a guess.
        if (hadLostEngine && !isJob)
        {
            judged.State = TaskState.Failed;
            judged.Err = TaskErrors.ProbablyStopped;
            return judged;
        }

        // A Docker Engine's agent restarts with the engine. That of 0.3.0 does not, and may miss a quick restart.
        bool hasEndedUnattended = TaskTimes.CreatedAt(task) < connectedAt && now - connectedAt < CatchUpTime;
        if (hadLostEngine || hasEndedUnattended || mayBeStoppedServer)
        {
            judged.Message = TaskErrors.UncertainExit;
        }
        return judged;
    }
}
