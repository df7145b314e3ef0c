using Docker.Swarmkit.V1;
using static Docker.Swarmkit.V1.PortConfig.Types;

namespace Skep.Manager.Endpoints.Table;

/// <summary>A published TCP or UDP port in ingress mode.</summary>
internal readonly record struct IngressPort(uint Port, bool IsUdp)
{
    /// <summary>The allocated ports of a service or a task.</summary>
    public static IngressPort[] Of(Endpoint? endpoint) => endpoint is not { Ports.Count: > 0 } ? [] :
    [
        .. endpoint.Ports
            .Where(static p => p is { PublishMode: PublishMode.Ingress, Protocol: Protocol.Tcp or Protocol.Udp, PublishedPort: > 0 })
            .Select(static p => new IngressPort(p.PublishedPort, p.Protocol == Protocol.Udp)).Distinct(),
    ];

    public override string ToString() => $"{Port}/{(IsUdp ? "udp" : "tcp")}";
}
