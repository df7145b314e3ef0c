using Docker.Swarmkit.V1;

namespace Skep.Specs;

/// <summary>
/// The networks that every container engine provides. The cluster has objects for them so that services can name them; they do not connect
/// nodes.
/// </summary>
public static class EngineNetworks
{
    /// <summary>The label of the cluster's objects for these networks.</summary>
    public const string PredefinedLabel = "com.docker.swarm.predefined";

    /// <summary>The network of the host itself, without a bridge.</summary>
    public const string Host = "host";

    /// <summary>The engine's default bridge.</summary>
    public const string Bridge = "bridge";

    /// <summary>No network.</summary>
    public const string None = "none";

    /// <summary>Whether a network represents the host's own network.</summary>
    public static bool IsHost(Network? network) => Has(network) && network!.Spec.Annotations.Name == Host;

    /// <summary>Whether a network has the label.</summary>
    public static bool IsPredefined(Network? network) =>
        network?.Spec?.Annotations?.Labels.TryGetValue(PredefinedLabel, out string? value) == true && value == "true";

    /// <summary>Whether a network represents one that every engine provides. A task on it can run on any node with an engine.</summary>
    public static bool Has(Network? network) =>
        network?.Spec?.Annotations?.Name is Host or Bridge or None
        && (IsPredefined(network) || network.DriverState?.Name is "host" or "bridge" or "null");
}
