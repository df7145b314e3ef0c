using System.Net;
using Docker.Swarmkit.V1;
using Skep.Networking.Model;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Notations;

namespace Skep.Networking.Wanted;

/// <summary>A task of this node that has not ended.</summary>
/// <param name="Ingress">The target port for each of its ports in ingress mode.</param>
/// <param name="Exposed">The target ports that the engine publishes in host mode, or on an address.</param>
/// <param name="IsOnHost">Whether it uses the host's network.</param>
internal sealed record LocalTask(
    string Id,
    string ServiceId,
    IReadOnlyList<Attachment> Attachments,
    IReadOnlyDictionary<PortKey, int> Ingress,
    IReadOnlyList<PortKey> Exposed,
    bool IsOnHost,
    bool UsesBuiltIns)
{
    /// <summary>Why its networks cannot be provided; it has no attachments then.</summary>
    public string? Error { get; private init; }

    /// <summary>Its ports that the engine publishes on one address.</summary>
    public IReadOnlyList<BoundPort> Bound { get; init; } = [];

    /// <summary>Where it listens, once it is running and healthy.</summary>
    public IPAddress? Address { get; init; }

    /// <summary>Its <see cref="Address"/> if the task itself says it; null on the engine's default bridge.</summary>
    public IPAddress? KnownAddress => IsOnHost ? IPAddress.Loopback : Attachments is [var first, ..] ? first.IPv4 : null;

    /// <summary>Where routers reach it, also before it serves and after its withdrawal.</summary>
    public IPAddress? RoutedAddress => Address ?? KnownAddress;

    /// <summary>Whether it needs nothing of the node's networking, unless it is the target of a route.</summary>
    public bool IsPlain => this is { Attachments.Count: 0, Ingress.Count: 0, Bound.Count: 0, UsesBuiltIns: false, Error: null };

    /// <summary>Whether its engine forwards any packet to it, so that only Skep's rules keep its ports closed.</summary>
    public bool NeedsGuard { get; init; }

    public bool IsWithdrawn { get; init; }

    public bool IsServing => Address is not null && !IsWithdrawn;

    /// <summary>Whether it listens on the host's network, so that its <see cref="Address"/> is the loopback.</summary>
    public bool ListensOnHost => Address is not null && IPAddress.IsLoopback(Address);

    /// <summary>Whether it listens on one of its published ports itself.</summary>
    public bool Holds(PortKey port) => IsOnHost && Ingress[port] == port.Port;

    public static LocalTask Of(SwarmTask task)
    {
        IReadOnlyList<BoundPort> bound = SkepLabels.Of(task).BoundPorts;
        PortConfig[] ports =
        [
            .. (task.Endpoint?.Ports ?? []).Concat(bound.Select(static p => p.ToConfig())).Where(
                static p => p.Protocol != PortConfig.Types.Protocol.Sctp && p.TargetPort is > 0 and <= IPEndPoint.MaxPort),
        ];
        static PortKey Key(uint port, PortConfig config) => new((int)port, config.Protocol == PortConfig.Types.Protocol.Udp);
        var local = new LocalTask(
            task.Id,
            task.ServiceId,
            [],
            ports.Where(
                static p => p is { PublishMode: PortConfig.Types.PublishMode.Ingress, PublishedPort: > 0 and <= IPEndPoint.MaxPort })
                .DistinctBy(static p => Key(p.PublishedPort, p))
                .ToDictionary(static p => Key(p.PublishedPort, p), static p => (int)p.TargetPort),
            [.. ports.Where(static p => p.PublishMode == PortConfig.Types.PublishMode.Host).Select(static p => Key(p.TargetPort, p))],
            task.Spec?.Generic is not null || task.Networks.Any(static a => EngineNetworks.IsHost(a.Network)),
            SkepLabels.Of(task)[SkepLabels.Uses] is not null)
        {
            Bound = bound,
        };
        try
        {
            return local with { Attachments = Attachment.Of(task) };
        }
        catch (NetworkException e)
        {
            return local with { Error = e.Message };
        }
    }
}
