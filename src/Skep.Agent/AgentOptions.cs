using Docker.Swarmkit.V1;
using Grpc.Net.Client;
using Skep.Agent.Logs;
using Skep.Agent.Session;
using Skep.Identity.Files;
using Skep.Networking;
using Skep.Networking.Model;

namespace Skep.Agent;

/// <summary>The settings of an agent, and what it needs from its node.</summary>
public sealed class AgentOptions
{
    /// <summary>The directory for the agent's own files, with mode 0700: <c>worker</c> in the node's state directory.</summary>
    public required string Directory { get; init; }

    /// <summary>The managers to connect to; the agent updates them with what managers send.</summary>
    public required Remotes Remotes { get; init; }

    /// <summary>
    /// Opens a channel to a manager that authenticates as this node. Called for every session, which then disposes the channel.
    /// </summary>
    public required Func<KnownManager, GrpcChannel> OpenChannel { get; init; }

    /// <summary>Awaited before each session; completes when the node has a certificate that managers accept.</summary>
    public Func<CancellationToken, Task> UntilCertificateIsValid { get; init; } = static _ => Task.CompletedTask;

    /// <summary>Returns the certificate information for the node's description; called for every description.</summary>
    public required Func<NodeTLSInfo?> TlsInfo { get; init; }

    /// <summary>
    /// Called when the node's own object or the cluster's root CA has changed. The next message is read after it has completed.
    /// </summary>
    public Func<NodeChanges, CancellationToken, Task> OnNodeChanged { get; init; } = (_, _) => Task.CompletedTask;

    /// <summary>The node's name; empty for the machine's host name.</summary>
    public string Hostname { get; init; } = "";

    /// <summary>Returns the engine labels in addition to those of the engine itself; called for every description.</summary>
    public Func<IEnumerable<KeyValuePair<string, string>>> EngineLabels { get; init; } = static () => [];

    /// <summary>The node's resources besides processors and memory.</summary>
    public IReadOnlyList<GenericResource> GenericResources { get; init; } = [];

    /// <summary>The socket of this machine's data plane; null to skip probing.</summary>
    public string? DataPlaneSocket { get; init; }

    /// <summary>Whether the node runs an HTTP router, which needs the endpoint table even without a data path.</summary>
    public bool IsRouter { get; init; }

    /// <inheritdoc cref="NodeNetworkOptions.ServeTraffic"/>
    public Func<TrafficChanges, Task<string?>> ServeTraffic { get; init; } = static _ => Task.FromResult<string?>(null);

    /// <summary>Returns the node's id; needed only with an endpoint table.</summary>
    public Func<string> NodeId { get; init; } = static () => "";

    /// <summary>Skep's own ports, which a published port never captures, and the flag or purpose of each.</summary>
    public IReadOnlyDictionary<PortKey, string> OwnPorts { get; init; } = new Dictionary<PortKey, string>();

    /// <summary>The UDP port of WireGuard.</summary>
    public int WireGuardPort { get; init; } = DataPath.DefaultWireGuardPort;

    /// <summary>Called with all published ports in the endpoint table and their nodes, when they change.</summary>
    public Action<IReadOnlyList<EdgePort>>? OnPorts { get; init; }

    /// <summary>How the logs of tasks are kept; null leaves them to their runtimes.</summary>
    public LogRetention? LogRetention { get; init; }

    /// <summary>Receives each line that is kept.</summary>
    public LogExport? ExportLogs { get; init; }

    /// <summary>Collects this node's part of a bug report.</summary>
    public Func<CancellationToken, Task<V1.DiagnosticFile[]>>? Diagnose { get; init; }

    /// <summary>Randomizes back-off; seeded in tests.</summary>
    public Random Random { get; init; } = Random.Shared;

    public TimeProvider Time { get; init; } = TimeProvider.System;
}

/// <summary>What a session message has changed for the node.</summary>
/// <param name="Node">The node's own object, if its role, availability or certificate has changed.</param>
/// <param name="RootCa">
/// The cluster's trusted roots as a PEM bundle, if they differ from those that the node trusts; otherwise empty.
/// </param>
public sealed record NodeChanges(Node? Node, ReadOnlyMemory<byte> RootCa);
