using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Scheduling;

/// <summary>Explains why a task's multi-host networks rule out a node, and how to fix it.</summary>
internal static class NetworkReport
{
    private const int MaxReasonLength = 400;

    /// <summary>Describes the failure of one of <see cref="FeasibilityFilters.Networks"/>.</summary>
    public static FeasibilityFailure Describe(FeasibilityFilters filter, TaskRequirements task, Node node)
    {
        if (filter == FeasibilityFilters.Network && task is { UnsupportedNetwork: null, EncryptedNetwork: { } encrypted })
        {
            return new(filter, $"network {encrypted.Name} is encrypted", "a node that encrypts its traffic", "a Skep node that does not");
        }
        if (filter == FeasibilityFilters.Network)
        {
            RequiredNetwork unsupported = task.UnsupportedNetwork!;
            return new(
                filter,
                $"network {unsupported.Name}: {unsupported.WhyUnsupported}",
                task.RuntimeKind is null ? "a Docker Engine" : "a container",
                task.RuntimeKind is null ? "a Skep node" : $"the runtime {task.RuntimeKind}");
        }
        if (filter == FeasibilityFilters.NetworkKind)
        {
            NodeKind kind = RequiredNetwork.KindOf(node);
            RequiredNetwork other = task.NetworkAgainst(kind)!;
            string required = NameOf(other.InUseOn);
            return new(filter, $"network {other.Name} is in use on {required}s", $"a {required}", $"a {NameOf(kind)}");
        }
        string why = DataPathLabels.ValueOf(node, node switch
        {
            _ when DataPathLabels.EndpointOf(node) is null => DataPathLabels.Unavailable,
            _ when IsBlocked(node) => DataPathLabels.Blocked,
            _ => EncryptionLabels.Unavailable,
        });
        return new(
            filter,
            task.Networks.Count > 0 ? $"overlay network {task.Networks[0].Name}" : "label skep.uses",
            "a data path",
            why.Length > 0 ? $"no data path: {new string([.. why.Take(MaxReasonLength).Select(static c => char.IsControl(c) ? ' ' : c)])}"
            : IsReleased(node) ? $"no data path: Skep {UserText.Short(DataPathLabels.ValueOf(node, SkepMark.EngineLabel))} has none"
            : "no data path");
    }

    /// <summary>How to pass one of <see cref="FeasibilityFilters.Networks"/>, or the filter for ingress ports, on a node.</summary>
    public static string Remedy(FeasibilityFilters filter, TaskRequirements task, Node node)
    {
        RequiredNetwork? onEngines = task.NetworkAgainst(NodeKind.Skep), onSkep = task.NetworkAgainst(NodeKind.DockerEngine);
        if (task is { RuntimeKind: not null, UnsupportedNetwork: { } refused })
        {
            return $"Detach the service from the network with --network-rm {refused.Name}, or run it in a container.";
        }
        if (filter == FeasibilityFilters.Network && task.UnsupportedNetwork is null)
        {
            return $"Encrypt the traffic between nodes: {Specs.OverlayNetworks.EncryptCommand}.";
        }
        if (filter == FeasibilityFilters.DataPath && IsBlocked(node))
        {
            return "Change the node's firewall or engine; sudo swarmd preflight on that machine says how.";
        }
        if (filter == FeasibilityFilters.DataPath)
        {
            return IsReleased(node)
                ? "Upgrade the node: swarmctl cluster upgrade."
                : "Give the node a data path; its log names what it lacks. See also swarmd --data-path-addr.";
        }
        if ((task.UnsupportedNetwork ?? onEngines) is { } needsEngine && (onSkep is not null || task.HasIngressPort))
        {
            // No further node helps.
            string other = needsEngine.WhyUnsupported is null ? Move(needsEngine) : "use a network that Skep nodes support";
            return onSkep is null
                ? $"Network {needsEngine.Name} needs Docker Engines, and ingress ports need Skep nodes: publish the port in host mode, "
                    + $"or {other}."
                : $"Network {needsEngine.Name} needs Docker Engines, and network {onSkep.Name} is in use on Skep nodes: detach the "
                    + $"service from one of them, or {other}.";
        }
        return filter switch
        {
            FeasibilityFilters.Ingress => "Publish the port in host mode, or add a Skep node with a data path.",
            FeasibilityFilters.Network => "Use a network that Skep nodes support, or join a Docker Engine as a worker: docker swarm join.",
            _ => $"A network stays on one kind of node. Let the task run on a {NameOf((onEngines ?? onSkep)!.InUseOn)}, use another "
                + $"network, or {Move((onEngines ?? onSkep)!)}.",
        };
    }

    private static string Move(RequiredNetwork network) =>
        $"stop all tasks on network {network.Name} and start this service first";

    private static bool IsBlocked(Node node) => DataPathLabels.ValueOf(node, DataPathLabels.Blocked).Length > 0;

    // Later agents advertise either a data path or the reason why they have none.
    private static bool IsReleased(Node node) => DataPathLabels.ValueOf(node, DataPathLabels.Unavailable).Length == 0
        && SkepMark.IsOn(node) && !node.Supports(Feature.DataPath);

    private static string NameOf(NodeKind? kind) => kind == NodeKind.Skep ? "Skep node" : "Docker Engine";
}
