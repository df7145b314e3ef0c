using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;

namespace Skep.Scheduling;

/// <summary>What to do about a service that is pinned to a directory of its node. Pure.</summary>
public static class BindAdvice
{
    public static string SetNode(string service, string node) =>
        $"swarmctl service update {service} --label-add {SkepLabels.BindNode.Name}={node}";

    /// <summary>How a pinned service continues with the directories of another node.</summary>
    public static string MoveTo(ServiceSpec spec, string node) => IsHeldByStack(spec)
        ? "run swarmctl stack deploy on that node, with --directory PATH=bind for each directory of the project, and with --node if the "
            + $"stack has one. For absolute paths, then run {SetNode(spec.Annotations.Name, node)}"
        : SetNode(spec.Annotations.Name, node);

    /// <summary>The ways to continue on another node.</summary>
    public static string Leave(ServiceSpec spec)
    {
        if (IsHeldByStack(spec))
        {
            return IfCopied(spec);
        }
        string startOver = MayCreateAll(spec)
            ? $"To start over, with an empty directory if no node has data: {SetNode(spec.Annotations.Name, SkepLabels.AnyNode)}"
            : $"To start empty on another node, create the directory there, with the file {AcceptFile.Name} in it, and run that command";
        return $"{IfCopied(spec)}. {startOver}";
    }

    public static VolumeWait Missing(Service service, string path, Node node)
    {
        string restore = StackLabels.StackOf(service.Spec.Annotations) is { } stack
            ? $"If they are lost, restore the whole stack from its backup: swarmctl stack restore {stack} --replace. "
            : "";
        string otherwise = MayCreateAll(service.Spec) && !IsHeldByStack(service.Spec)
            ? Leave(service.Spec)
            : $"{IfCopied(service.Spec)}. To start empty, create the directory, and the file {AcceptFile.Name} in it";
        return new(
            $"the data of directory {UserText.Short(path)} is missing on node {UserText.Short(ObjectNames.Of(node))}",
            "Mount its disk, or undo its rename, and the task continues. "
                + $"To copy the files back, scale the service to 0 first, or it starts on a partial copy. {restore}{otherwise}");
    }

    private static string IfCopied(ServiceSpec spec) =>
        $"If you have copied the directory to another node, or its machine has rejoined: {MoveTo(spec, "NODE_ID")}";

    private static bool MayCreateAll(ServiceSpec spec) => HostBinds.PathsOf(spec.Task).TrueForAll(path => HostBinds.MayCreate(spec, path));

    // Its constraint would contradict another value of the label.
    private static bool IsHeldByStack(ServiceSpec spec) =>
        StackLabels.StackOf(spec.Annotations) is not null && StackNodes.ConstraintsOf(spec).Any();
}
