using Grpc.Core;

namespace Skep.Manager.Dispatch.Sessions;

/// <summary>The errors that agents react to, with SwarmKit's texts and codes (source: moby/swarmkit manager/dispatcher).</summary>
internal static class Refusals
{
    /// <summary>The agent registers again.</summary>
    public static readonly Status NotRegistered = new(StatusCode.NotFound, "node not registered");

    /// <summary>The node has a newer session; the agent registers again.</summary>
    public static readonly Status SessionInvalid = new(StatusCode.InvalidArgument, "session invalid");

    /// <summary>The store has no such node.</summary>
    public static readonly Status NodeNotFound = new(StatusCode.NotFound, "node not found");

    /// <summary>This manager is not the leader, or not yet; the agent tries again.</summary>
    public static readonly Status Stopped = new(StatusCode.Aborted, "dispatcher is stopped");

    /// <summary>The leader is busy with other registrations; the agent tries again after its back-off.</summary>
    public static readonly Status Busy = new(StatusCode.Unavailable, "too many nodes are registering concurrently; try again");

    /// <summary>Skep's own: another machine runs as this node, and the agent stops its daemon.</summary>
    public static Status Cloned(string summary) => new(StatusCode.AlreadyExists, summary);

    /// <summary>The node registers too often.</summary>
    public static Status TooManyRegistrations(string nodeId) =>
        new(StatusCode.Unavailable, $"node {nodeId} exceeded rate limit count of registrations");
}
