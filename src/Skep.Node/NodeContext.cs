using Microsoft.Extensions.Logging;
using Skep.Agent;
using Skep.Identity;
using Skep.Identity.Files;
using Skep.Identity.Keys;
using Skep.Node.EngineSockets;
using Skep.Node.Traffic;

namespace Skep.Node;

/// <summary>What the manager, the agent and the services of a running node share.</summary>
internal sealed record NodeContext(
    NodeOptions Options, StateDirectory State, NodeKeyFile Keys, NodeIdentitySource Identity, TimeProvider Time, ILoggerFactory Logs)
{
    /// <summary>The Engine API of this node's containers; null if it serves none.</summary>
    public TaskSockets? TaskSockets { get; init; }

    /// <summary>Collects this node's part of a bug report.</summary>
    public Func<CancellationToken, Task<V1.DiagnosticFile[]>>? Diagnose { get; init; }

    /// <summary>The running agent; set only for the services that start after it.</summary>
    public NodeAgent? Agent { get; init; }

    /// <summary>The process that has the router; set like <see cref="Agent"/>.</summary>
    public TrafficProcess? Traffic { get; init; }

    public ILogger<T> Logger<T>() => Logs.CreateLogger<T>();
}
