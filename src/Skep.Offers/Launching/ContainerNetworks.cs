using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Mesos;
using Skep.Offers.Holdings;
using Skep.Specs;
using Mode = Skep.Mesos.DockerInfo.Types.Network;

namespace Skep.Offers.Launching;

/// <summary>The networks and ports of a task with an image.</summary>
internal sealed class ContainerNetworks(ContainerInfo container, DockerInfo docker)
{
    private const int MaxNetworks = 8;

    /// <summary>As in Mesos, a Docker container's network names count only in the mode USER.</summary>
    public List<string> Names { get; set; } = (container.Type, docker.Network) switch
    {
        (ContainerInfo.Types.Type.Docker, Mode.Host) => [EngineNetworks.Host],
        (_, Mode.Bridge) => [EngineNetworks.Bridge],
        (_, Mode.None) => throw new LaunchRefusedException("Skep does not support the network NONE: expected HOST, BRIDGE or USER"),
        (_, Mode.User) => [.. NamesOf(container)],
        _ => [.. NamesOf(container).DefaultIfEmpty(EngineNetworks.Host)],
    };

    public List<string> Aliases { get; } = [];

    /// <exception cref="LaunchRefusedException">A network does not exist, or does not go with the other settings.</exception>
    public void Connect(SwarmTask task, PortSet ports, Launcher launcher)
    {
        List<PortMapping> mappings =
            [.. docker.PortMappings.Union(container.NetworkInfos.Where(n => Names.Contains(n.Name)).SelectMany(n => n.PortMappings))];
        Network? Overlay(string name) =>
            launcher.Store.Read(view => view.ByName<Network>(name)) is var n && OverlayNetworks.Is(n) ? n : null;

        List<Network> networks = Names switch
        {
            { Count: 0 or > MaxNetworks } => throw new LaunchRefusedException($"expected 1 to {MaxNetworks} names in network_infos"),
            [EngineNetworks.Host] when mappings.Count > 0 => throw new LaunchRefusedException("the network HOST takes no port_mappings"),
            [EngineNetworks.Host] => [launcher.HostNetwork ?? throw new LaunchRefusedException("there is no network 'host': use BRIDGE")],
            [(EngineNetworks.Bridge or "default" or "mesos-bridge") and var name] when Overlay(name) is null => [],
            _ => Names.ConvertAll(name => Overlay(name) ?? throw new LaunchRefusedException(
                $"there is no overlay network '{UserText.Short(name)}': create it with swarmctl network create")),
        };
        if (Aliases.Count > 0 && !networks.Exists(OverlayNetworks.Is))
        {
            throw new LaunchRefusedException("the parameter net-alias needs an overlay network: name one in network_infos, with USER");
        }
        task.Spec.Networks.Add(networks.Select(n => new NetworkAttachmentConfig { Target = n.Id, Aliases = { Aliases } }));
        task.Networks.Add(networks.Select(static n => new NetworkAttachment { Network = n }));
        TaskSpecs.Publish(task, Names is [EngineNetworks.Host] ? TaskSpecs.OnHost(ports) : mappings.Select(m => PortOf(m, ports)));
    }

    private static IEnumerable<string> NamesOf(ContainerInfo container) =>
        container.NetworkInfos.Select(static n => n.Name).Where(static name => name.Length > 0).Distinct(StringComparer.OrdinalIgnoreCase);

    private static PortConfig PortOf(PortMapping mapping, PortSet ports) =>
        mapping.HostPort > PortSet.LastPort || !ports.Contains(PortSet.Of([mapping.HostPort]))
            ? throw new LaunchRefusedException($"the host_port {mapping.HostPort} is not among the task's ports {ports}")
        : mapping.ContainerPort is 0 or > PortSet.LastPort
            ? throw new LaunchRefusedException($"the container_port {mapping.ContainerPort} is not between 1 and {PortSet.LastPort}")
        : new()
        {
            PublishedPort = mapping.HostPort,
            TargetPort = mapping.ContainerPort,
            Protocol = mapping.Protocol.ToLowerInvariant() switch
            {
                "" or "tcp" => PortConfig.Types.Protocol.Tcp,
                "udp" => PortConfig.Types.Protocol.Udp,
                _ => throw new LaunchRefusedException($"'{UserText.Short(mapping.Protocol)}' is not a valid protocol: expected tcp or udp"),
            },
        };
}
