using System.Net;
using Skep.Specs.Labels;

namespace Skep.Node.Relay;

/// <summary>What the port that a container has connected to stands for.</summary>
/// <param name="Broker">The ID of one broker; null for any server of the service.</param>
internal sealed record Destination(BuiltInService Service, int? Broker = null)
{
    /// <summary>A broker's port is this plus its ID.</summary>
    public const ushort BrokerBasePort = 10_000;

    public int Port => BrokerBasePort + Broker ?? Service.Port;

    /// <summary>The destination of a port; null if it has none.</summary>
    public static Destination? Of(int port) => port is > BrokerBasePort and <= IPEndPoint.MaxPort
        ? new(BuiltInService.Streams, port - BrokerBasePort)
        : BuiltInService.All.FirstOrDefault(s => s.Port == port) is { } service ? new(service) : null;
}
