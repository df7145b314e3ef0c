using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using Skep.Networking.Kernel;
using Skep.Networking.Model;

namespace Skep.Agent.Executors.Docker.Podman;

/// <summary>What <see cref="EngineOverlays"/> must do differently on Podman.</summary>
internal static class PodmanNetworks
{
    /// <summary>Uses Podman's own API. A network from its Docker API has a DNS server, which would resolve only local tasks.</summary>
    public static Task CreateAsync(EngineClient engine, OverlayNetwork network, int mtu, JsonObject labels)
    {
        var request = new JsonObject
        {
            ["name"] = network.Bridge,
            ["driver"] = "bridge",
            ["network_interface"] = network.Bridge,
            ["dns_enabled"] = false,
            ["internal"] = network.IsInternal,
            ["ipv6_enabled"] = network.IPv6 is not null,
            ["subnets"] = new JsonArray(
                [.. network.Subnets.Select(static s => new JsonObject { ["subnet"] = $"{s.Range}", ["gateway"] = $"{s.Gateway}" })]),
            ["options"] = new JsonObject { ["mtu"] = $"{mtu}" },
            ["labels"] = labels,
        };
        return engine.SendAsync(HttpMethod.Post, $"{EngineClient.Libpod}/networks/create", request, CancellationToken.None);
    }

    /// <summary>
    /// Podman would create the bridge when the first container starts, which is too late for that container's tunnel. It uses one that
    /// exists, and does not delete one that has a tunnel.
    /// </summary>
    public static void ProvideBridge(OverlayNetwork network, int mtu)
    {
        try
        {
            Bridges.Provide(network, mtu);
        }
        catch (IOException e)
        {
            throw new TaskRejectedException($"network {network.Name}: cannot create the bridge {network.Bridge}: {e.Message}", e);
        }
    }

    /// <summary>Podman refuses to remove a network that a container refers to, even one that has exited.</summary>
    public static async Task DisconnectEndedTasksAsync(EngineClient engine, string network)
    {
        var filters = new Dictionary<string, IDictionary<string, bool>>
        {
            ["network"] = new Dictionary<string, bool> { [network] = true },
            ["label"] = new Dictionary<string, bool> { [ContainerLabels.TaskId] = true },
        };
        IList<ContainerListResponse> containers = await engine.CallAsync(
            (c, token) => c.Containers.ListContainersAsync(new() { All = true, Filters = filters }, token), CancellationToken.None);
        foreach (ContainerListResponse container in containers.Where(static c => c.State is not ("running" or "paused" or "stopping")))
        {
            try
            {
                await engine.CallAsync(
                    (c, token) => c.Networks.DisconnectNetworkAsync(network, new() { Container = container.ID }, token),
                    CancellationToken.None);
            }
            catch (EngineException e)
            {
                // It is probably being removed, so the next attempt does not find it.
                throw new TaskTemporaryException($"disconnecting a container from {network} failed: {e.Message}", e);
            }
        }
    }
}
