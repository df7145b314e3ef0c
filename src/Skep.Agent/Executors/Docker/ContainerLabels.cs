using Skep.Agent.Tasks;
using Skep.Api;
using Skep.Specs;

namespace Skep.Agent.Executors.Docker;

/// <summary>The labels of a task's container: SwarmKit's, and one with the state directory of the task's node.</summary>
internal static class ContainerLabels
{
    public const string TaskId = Swarm + "task.id";
    public const string ServiceId = Swarm + "service.id";
    public const string ServiceName = Swarm + "service.name";
    public const string StateDirectory = "io.skep.state-directory";
    private const string Swarm = "com.docker.swarm.";

    public static Dictionary<string, string> Of(SwarmTask task, string stateDirectory)
    {
        var labels = new Dictionary<string, string>();

        // Applications find their containers by these. Compose itself ignores a container without the hash of its settings.
        if (ComposeDefaults.ProjectAndServiceOf(task) is var (project, service))
        {
            (labels[ComposeVolumes.ProjectLabel], labels[ComposeVolumes.ServiceLabel]) = (project, service);
        }

        foreach ((string? name, string? value) in task.Spec.Container.Labels)
        {
            labels[name] = value;
        }

        foreach ((string? name, string? value) in task.Annotations?.Labels ?? [])
        {
            labels[name] = value;
        }

        // Set last, so that a user's labels cannot replace them.
        labels[Swarm + "task"] = "";
        labels[TaskId] = task.Id;
        labels[Swarm + "task.name"] = ObjectNames.Of(task);
        labels[Swarm + "node.id"] = task.NodeId;
        labels[ServiceId] = task.ServiceId;
        labels[ServiceName] = task.ServiceAnnotations?.Name ?? "";
        labels[StateDirectory] = stateDirectory;
        return labels;
    }
}
