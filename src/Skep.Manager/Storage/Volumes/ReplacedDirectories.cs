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
        if (sources.FirstOrDefault(static source => source.IsReplaced) is not { } replaced || !IsRestart(view, node, task))
        {
            return null;
        }
        string path = UserText.Short(replaced.Path);
        return $"waiting, because {path} on {NodeNames.Of(node)} is not the directory that the previous task had, so it may lack that "
            + "task's files. Undo the rename or link that has caused this, and the task continues. To start with what is there now "
            + $"instead: swarmctl service update {task.ServiceAnnotations?.Name} --force";
    }

    private static bool IsRestart(IStoreView view, Node node, SwarmTask task)
    {
        if (task.JobIteration is not null || view.Get<Service>(task.ServiceId) is not { } service)
        {
            return false;
        }
        SwarmTask? previous = view.TasksByService(service.Id)
            .Where(other => other.Id != task.Id && other.SharesSlotWith(task) && other.Status?.Container is { ContainerId.Length: > 0 })
            .MaxBy(static other => other.CreatedAt());
        return previous is { DesiredState: not TaskState.Remove } && previous.NodeId == node.Id
            && !new DirtyCheck(service).IsDirty(previous, node);
    }
}
