using Grpc.Net.Client;

namespace Skep.Node.Services;

/// <summary>
/// A service that runs on managers and workers alike, such as the broker. It starts after the agent and stops before it. Its flags, ports
/// and node labels are in its <see cref="ServiceDefinition"/>, because they are needed before it runs.
/// </summary>
internal interface INodeService : IAsyncDisposable
{
    /// <summary>Faults if the service cannot continue after its start. The node then stops and reports the error.</summary>
    Task Failure { get; }

    /// <summary>Starts the service. Must not wait for a manager: nodes work without them.</summary>
    /// <param name="connect">This service's own way to the managers.</param>
    /// <exception cref="NodeStartException">It cannot start, for a reason that the user can fix. It is still disposed.</exception>
    Task StartAsync(ConnectManager connect, CancellationToken ct);
}

/// <summary>Opens a channel to a manager, authenticated as this node.</summary>
/// <param name="lastResponded">Whether the previous manager responded until its connection ended; if not, another one is preferred.</param>
/// <exception cref="IOException">No connection is possible yet.</exception>
internal delegate GrpcChannel ConnectManager(bool lastResponded);
