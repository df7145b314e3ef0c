using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;

namespace Skep.Scheduling;

/// <summary>What to do about a service that is pinned to a directory of its node. Pure.</summary>
public static class BindAdvice
{
    public static string SetNode(string service, string node) =>
        $"swarmctl service update {service} --label-add {SkepLabels.BindNode.Name}={node}";

    /// <summary>The ways to continue on another node.</summary>
    public static string Leave(string service) =>
        $"If you have copied the directory to another node: {SetNode(service, "NODE_ID")}. "
        + $"To start over, with an empty directory if no node has data: {SetNode(service, SkepLabels.AnyNode)}";

    public static VolumeWait Missing(Service service, string path, Node node) => new(
        $"the data of directory {UserText.Short(path)} is missing on node {UserText.Short(ObjectNames.Of(node))}",
        $"Mount its disk or put the files back, and the task continues. {Leave(service.Spec.Annotations.Name)}");
}
