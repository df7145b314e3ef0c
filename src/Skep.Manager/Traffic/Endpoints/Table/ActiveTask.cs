using Docker.Swarmkit.V1;
using Skep.Specs;

namespace Skep.Manager.Endpoints.Table;

/// <summary>A task that is assigned to a node with a data path and has not ended.</summary>
internal sealed record ActiveTask(SwarmTask Task, bool IsNodeDown, bool IsServing)
{
    public NetworkAttachment[] Networks { get; } =
        [.. Task.Networks.Where(static a => IsSupported(a.Network)).DistinctBy(static a => a.Network.Id)];

    /// <summary>See <see cref="TaskHostnames.Of"/>.</summary>
    public string Hostname { get; init; } = "";

    /// <summary>Whether a network is an overlay that Skep's nodes provide.</summary>
    public static bool IsSupported(Network? network) => OverlayNetworks.Is(network) && OverlayNetworks.WhyUnsupported(network!) is null;
}
