using Grpc.Core;

namespace Skep.EngineApi;

/// <summary>What an <see cref="EngineApiHandler"/> knows about its node.</summary>
public sealed record EngineApiOptions
{
    /// <summary>
    /// The calls to this node's control socket; null while the node is not a manager. Lists have no pages, so the channel must not limit
    /// the size of responses.
    /// </summary>
    public required Func<CallInvoker?> Manager { get; init; }

    public required Func<string> NodeId { get; init; }

    /// <summary>The node's container engine, as <c>unix:///PATH</c>; null if it has none.</summary>
    public Uri? Engine { get; init; }

    /// <summary>Returns null while the node cannot attach containers to the cluster's networks.</summary>
    public Func<INetworkAttacher?> Attacher { get; init; } = static () => null;

    /// <summary>Whether only the read-only routes are served. The engine is never contacted in this mode.</summary>
    public bool IsReadOnly { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;
}
