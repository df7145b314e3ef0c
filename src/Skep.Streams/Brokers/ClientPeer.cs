using System.Net;

namespace Skep.Streams.Brokers;

/// <summary>Who a client is, and how it came.</summary>
/// <param name="Host">Its address.</param>
/// <param name="CameTo">Where it reaches the broker by which it came.</param>
/// <param name="IsPrivate">Whether nobody on the network can read the connection.</param>
/// <param name="Certificate">The name in the client's certificate; empty if it has shown none.</param>
/// <param name="By">That broker, if it has passed the connection on to this one.</param>
internal sealed record ClientPeer(string Host, IPEndPoint CameTo, bool IsPrivate, string Certificate, int? By = null)
{
    /// <summary>Whether it is told the advertised address of the broker that it is connected to, instead of the socket's.</summary>
    public bool GetsAdvertised { get; init; }
}
