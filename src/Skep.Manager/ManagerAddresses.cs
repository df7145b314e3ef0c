using Grpc.Core;

namespace Skep.Manager;

/// <param name="Advertised">Returns the host:port that the cluster shows for this manager.</param>
/// <param name="SeenBy">
/// Returns the host:port at which a caller can reach this manager: the advertised one, or the local address of the caller's connection.
/// </param>
public sealed record ManagerAddresses(Func<string> Advertised, Func<ServerCallContext, string> SeenBy);
