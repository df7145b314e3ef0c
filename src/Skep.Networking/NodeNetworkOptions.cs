using Skep.Networking.Model;
using Skep.V1;

namespace Skep.Networking;

/// <summary>What a node's networking needs from its agent. The callbacks must not block a thread.</summary>
public sealed record NodeNetworkOptions
{
    /// <summary>The agent's directory, in which the endpoint table is saved.</summary>
    public required string Directory { get; init; }

    public required Func<string> NodeId { get; init; }

    /// <summary>Skep's own ports, even those that are not open at the moment, with the flags that set them.</summary>
    public IReadOnlyDictionary<PortKey, string> OwnPorts { get; init; } = new Dictionary<PortKey, string>();

    /// <summary>The UDP port of WireGuard.</summary>
    public int WireGuardPort { get; init; } = DataPath.DefaultWireGuardPort;

    /// <summary>Is called when <see cref="NodeNetwork.EncryptionLabels"/> may have changed.</summary>
    public Action OnLabelsChanged { get; init; } = static () => { };

    /// <summary>Receives all current problems whenever they change.</summary>
    public Action<IReadOnlyList<NetworkProblem>> OnProblems { get; init; } = static _ => { };

    /// <summary>Receives a task's ID and why one of its published ports is not open; an empty text when all are.</summary>
    public Action<string, string> OnPortProblem { get; init; } = static (_, _) => { };

    /// <summary>Receives all ports of the endpoint table whenever they change, once there is a table.</summary>
    public Action<IReadOnlyList<EdgePort>>? OnPorts { get; init; }

    /// <summary>Whether the node runs an HTTP router.</summary>
    public bool IsRouter { get; init; }

    /// <summary>
    /// Ends each pass, once the kernel has its changes. It returns, within a few seconds, why the changes are not served; or null.
    /// </summary>
    public Func<TrafficChanges, Task<string?>> ServeTraffic { get; init; } = static _ => Task.FromResult<string?>(null);

    public TimeProvider Time { get; init; } = TimeProvider.System;
}

/// <summary>A published port, and the nodes that have serving tasks for it.</summary>
public sealed record EdgePort(PortEntry Port, IReadOnlyList<(NodeEntry Node, uint Tasks)> Nodes);

/// <summary>The state of a node's networking, for its metrics.</summary>
/// <param name="Repairs">How often something else had changed the kernel's state, which was then restored.</param>
public sealed record NetworkStatistics(ulong TableIndex, int TableEntries, long Repairs, IReadOnlyList<NetworkProblem> Problems);
