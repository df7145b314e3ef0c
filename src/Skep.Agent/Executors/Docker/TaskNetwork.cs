using System.Net;
using Docker.Swarmkit.V1;
using Skep.Specs;
using ContainerInspectResponse = Docker.DotNet.Models.ContainerInspectResponse;

namespace Skep.Agent.Executors.Docker;

/// <summary>Chooses the engine's own network for a task. Multi-host networks are rejected.</summary>
internal static class TaskNetwork
{
    /// <summary>The name of the network; null for the engine's default.</summary>
    /// <exception cref="TaskRejectedException">The task needs a network that this node does not have.</exception>
    public static string? Mode(SwarmTask task)
    {
        // The ingress network is not needed, because this node forwards published ports itself.
        var networks = task.Networks.Where(n => n.Network?.Spec?.Ingress != true).ToList();
        if (networks.Count == 0)
        {
            return task.Spec.Networks.Count > 0 && task.Networks.Count == 0
                ? throw new TaskRejectedException($"network {task.Spec.Networks[0].Target}: the managers have not attached the task to it")
                : null;
        }

        NetworkSpec network = networks[0].Network?.Spec ?? new NetworkSpec();
        string name = network.Annotations?.Name ?? "";
        if (!EngineNetworks.Has(networks[0].Network))
        {
            string driver = networks[0].Network?.DriverState?.Name ?? network.DriverConfig?.Name ?? "";
            throw new TaskRejectedException(
                $"network {name}: this node does not support multi-host networks (driver {(driver.Length > 0 ? driver : "overlay")}); "
                + "use host, bridge or none");
        }

        return networks.Count == 1 ? name : throw new TaskRejectedException(
            $"networks: a task can use only one node-local network, not "
            + $"{string.Join(" and ", networks.Select(n => n.Network?.Spec?.Annotations?.Name))} together");
    }

    /// <summary>The container's address as seen from this machine; null if this machine cannot reach its network.</summary>
    public static IPAddress? AddressOf(ContainerInspectResponse container)
    {
        if (container.HostConfig?.NetworkMode == "host")
        {
            return IPAddress.Loopback;
        }

        foreach (global::Docker.DotNet.Models.EndpointSettings endpoint in container.NetworkSettings?.Networks?.Values ?? [])
        {
            if (IPAddress.TryParse(endpoint.IPAddress, out IPAddress? four))
            {
                return four;
            }

            if (IPAddress.TryParse(endpoint.GlobalIPv6Address, out IPAddress? six))
            {
                return six;
            }
        }

        return null;
    }
}
