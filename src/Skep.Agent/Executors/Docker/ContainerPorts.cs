using System.Globalization;
using System.Net;
using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.Specs.Routes;
using Engine = Docker.DotNet.Models;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// The published ports of a container in host mode or on an address, which the engine handles. The node itself handles those in
/// ingress mode.
/// </summary>
internal static class ContainerPorts
{
    public static Dictionary<string, Engine.EmptyStruct>? Exposed(SwarmTask task)
    {
        var ports = OfEngine(task).Select(static p => Key(p.Port)).Distinct().ToDictionary(p => p, _ => default(Engine.EmptyStruct));
        return ports.Count > 0 ? ports : null;
    }

    public static Dictionary<string, IList<Engine.PortBinding>>? Bindings(SwarmTask task)
    {
        var ports = new Dictionary<string, IList<Engine.PortBinding>>();
        foreach ((IPAddress? address, PortConfig port) in OfEngine(task))
        {
            if (!ports.TryGetValue(Key(port), out IList<Engine.PortBinding>? bindings))
            {
                ports[Key(port)] = bindings = [];
            }

            bindings.Add(
                new Engine.PortBinding
                {
                    HostIP = address?.ToString()!,
                    HostPort = port.PublishedPort == 0 ? "" : port.PublishedPort.ToString(CultureInfo.InvariantCulture),
                });
        }

        return ports.Count > 0 ? ports : null;
    }

    /// <summary>A bound port that a running container lacks, because the engine has skipped it; null if there is none.</summary>
    public static BoundPort? Missing(Engine.ContainerInspectResponse container, SwarmTask task)
    {
        IReadOnlyList<BoundPort> wanted = SkepLabels.Of(task).BoundPorts;
        IList<PortConfig> open = wanted.Count == 0 ? [] : Status(container, task)?.Ports ?? [];
        return wanted.FirstOrDefault(bound => !open.Any(port => port.Name == $"{bound.Address}" && Is(bound, port)));
    }

    /// <summary>
    /// The ports published by the engine, or by a task on the host's network; null if there are none. SwarmKit's message has no field for
    /// an address, so a bound port has it as its name.
    /// </summary>
    public static PortStatus? Status(Engine.ContainerInspectResponse container, SwarmTask task)
    {
        var status = new PortStatus();
        IReadOnlyList<BoundPort> bound = SkepLabels.Of(task).BoundPorts;
        if (container.HostConfig?.NetworkMode == "host")
        {
            status.Ports.Add(Process.ProcessRequest.HostPorts(task));
        }

        foreach ((string key, IList<Engine.PortBinding> bindings) in container.NetworkSettings?.Ports
            ?? new Dictionary<string, IList<Engine.PortBinding>>())
        {
            string[] parts = key.Split('/');
            if (parts.Length != 2 || !uint.TryParse(parts[0], CultureInfo.InvariantCulture, out uint target)
                || !Enum.TryParse<PortConfig.Types.Protocol>(parts[1], ignoreCase: true, out PortConfig.Types.Protocol protocol))
            {
                continue;
            }

            foreach (Engine.PortBinding binding in bindings ?? [])
            {
                if (!uint.TryParse(binding.HostPort, CultureInfo.InvariantCulture, out uint published))
                {
                    continue;
                }

                var port = new PortConfig
                {
                    Protocol = protocol,
                    TargetPort = target,
                    PublishedPort = published,
                    PublishMode = PortConfig.Types.PublishMode.Host,
                };
                bool isBound = IPAddress.TryParse(binding.HostIP, out IPAddress? address)
                    && bound.Any(b => b.Address.Equals(address) && Is(b, port));
                port.Name = isBound ? $"{address}" : "";

                // The engine lists a port on all addresses once for IPv4 and once for IPv6.
                if (!status.Ports.Contains(port))
                {
                    status.Ports.Add(port);
                }
            }
        }

        if (ImagePort.IsNeeded(task.ServiceAnnotations, task.Spec) && OnlyExposedPort(container) is { } exposed)
        {
            status.Ports.Add(ImagePort.Report(exposed));
        }

        return status.Ports.Count > 0 ? status : null;
    }

    // Traefik would take the lowest of several, which may be one that is not meant to be public.
    private static uint? OnlyExposedPort(Engine.ContainerInspectResponse container)
    {
        string[][] tcp = [.. (container.Config?.ExposedPorts?.Keys ?? []).Select(static key => key.Split('/')).Where(
            static key => key is [_] or [_, "tcp"])];
        return tcp is [[var only, ..]] && ushort.TryParse(only, CultureInfo.InvariantCulture, out ushort port) ? port : null;
    }

    private static IEnumerable<(IPAddress? Address, PortConfig Port)> OfEngine(SwarmTask task) =>
    [
        .. (task.Endpoint?.Ports ?? []).Where(static p => p.PublishMode == PortConfig.Types.PublishMode.Host)
            .Select(static p => ((IPAddress?)null, p)),
        .. SkepLabels.Of(task).BoundPorts.Select(static p => (p.Address, p.ToConfig())),
    ];

    private static bool Is(BoundPort bound, PortConfig port) =>
        bound.TargetPort == port.TargetPort && bound.Protocol == port.Protocol
        && (bound.PublishedPort == 0 || bound.PublishedPort == port.PublishedPort);

    private static string Key(PortConfig port) => $"{port.TargetPort}/{port.Protocol.ToString().ToLowerInvariant()}";
}
