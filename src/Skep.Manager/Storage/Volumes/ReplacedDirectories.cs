using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Volumes;

/// <summary>
/// Keeps a restart from continuing in another directory than the task before it, which may have written to its own until the end. A
/// person chooses what is at the path by updating the service, or by stopping it, which removes its tasks.
/// </summary>
internal static class ReplacedDirectories
{
    /// <summary>Why a task must not start with these directories; null if it may.</summary>
    public static string? WhyWait(IStoreView view, Node node, SwarmTask task, IEnumerable<BindSource> sources)
    {
        if (sources.FirstOrDefault(static source => source.IsReplaced) is not { } replaced || !IsRestart(view, task))
        {
            return null;
        }
        string path = UserText.Short(replaced.Path);
        return $"waiting, because {path} on {NodeNames.Of(node)} is not the directory that the previous task had, so it may lack that "
            + "task's files. If it was renamed, or a link was switched, undo that, and the task continues. To start with what is there now "
            + $"instead: swarmctl service update {task.ServiceAnnotations?.Name} --force";
    }

    // Whether it continues the work of its slot's previous task, or joins replicas that run on the node.
    private static bool IsRestart(IStoreView view, SwarmTask task)
    {
        List<SwarmTask> onNode = [.. view.TasksByNode(task.NodeId).Where(other => other.ServiceId == task.ServiceId)];
        SwarmTask? previous = (task.Slot > 0 ? view.TasksBySlot(task.ServiceId, task.Slot) : onNode)
            .Where(other => other.Id != task.Id && other.Status?.Container is { ContainerId.Length: > 0 })
            .MaxBy(static other => other.CreatedAt());
        return task.JobIteration is null && onNode.Exists(other =>
            other is { DesiredState: not TaskState.Remove } && (other.Id == previous?.Id || other.Observed() == TaskState.Running)
            && WithoutLiveSettings(other.Spec).Equals(WithoutLiveSettings(task.Spec)));
    }

    // These change while a task keeps running; see DirtyCheck.
    private static TaskSpec WithoutLiveSettings(TaskSpec spec)
    {
        var rest = new TaskSpec(ImageVolumes.RemoveFrom(spec)) { Placement = null };
        rest.Container?.PullOptions = null;
        return rest;
    }
}
