namespace Skep.Agent.Executors.Docker;

/// <summary>The sockets at which the node serves Docker's Engine API to its containers.</summary>
public interface IEngineApiSockets
{
    /// <summary>The node's sockets that give control of the cluster.</summary>
    IEnumerable<string> PrivilegedPaths { get; }

    /// <summary>The path of a socket, which is the same after a restart of the node.</summary>
    string PathOf(EngineApiAccess access);

    /// <summary>Starts serving a socket, unless it is already served.</summary>
    /// <exception cref="IOException">The socket cannot be bound.</exception>
    Task ListenAsync(EngineApiAccess access, CancellationToken ct);
}

/// <summary>What a socket of the Engine API allows.</summary>
public enum EngineApiAccess
{
    /// <summary>Everything, on the cluster and on the node's engine.</summary>
    Full,

    /// <summary>What a reverse proxy reads. No request reaches the engine.</summary>
    ReadOnly,
}
