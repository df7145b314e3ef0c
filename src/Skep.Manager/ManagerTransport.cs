using System.IO.Pipelines;
using Grpc.Core;
using Skep.Identity.Authorization;
using Skep.Manager.Dispatch;
using Skep.Manager.Membership;

namespace Skep.Manager;

/// <summary>What a manager needs from the node's network layer.</summary>
/// <param name="Streams">The open streams of all nodes; they are closed when a node is removed.</param>
/// <param name="Reach">Connects to a manager that wants to join.</param>
/// <param name="AddressSeenBy">The host:port at which a caller reaches this manager: the advertised one, or its connection's.</param>
/// <param name="BytesOf">The raw bytes of a call, after the messages that have been read.</param>
public sealed record ManagerTransport(
    ActiveStreams Streams, ReachMember Reach, Func<ServerCallContext, string> AddressSeenBy, Func<ServerCallContext, IDuplexPipe> BytesOf)
{
    /// <summary>Checks agents' sessions at the leader.</summary>
    public SessionGuard? Sessions { get; init; }
}
