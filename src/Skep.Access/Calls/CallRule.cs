using Skep.Access.Rules;
using Skep.Api.Calls;

namespace Skep.Access.Calls;

/// <summary>A row of the catalogue: who may call a method, which manager responds, and whether calls are audited.</summary>
/// <param name="Nodes">Which certificates may call it. The control socket may call any method.</param>
/// <param name="Responder">Which manager responds.</param>
public sealed record CallRule(NodeAccess Nodes, Responder Responder)
{
    /// <summary>Whether the method changes something or enters a task. Such calls are audited, and cannot be watched.</summary>
    public bool IsAudited { get; init; }

    /// <summary>Whether the request is a stream, which cannot be retried at another manager.</summary>
    public bool StreamsRequest { get; init; }

    /// <summary>
    /// Whether a follower forwards the call on a dedicated connection. A stalled reader fills the flow control window that all calls of a
    /// connection share, heartbeats included.
    /// </summary>
    public bool HasOwnConnection { get; init; }

    /// <summary>Whether a follower ends the forwarded call as soon as the leader changes, so that the caller reconnects.</summary>
    public bool EndsWithLeader { get; init; }

    /// <summary>
    /// Whether a manager with an empty store responds on its control socket. After a restart, the store may be empty until an election.
    /// </summary>
    public bool WorksWithoutStore { get; init; }

    /// <summary>How the receiving manager proxies the call to the leader; null if it only forwards it.</summary>
    public V1.ProxiedCall.Types.Method? ProxiedAs { get; init; }

    /// <summary>Which users may call it.</summary>
    internal UserRule Users { get; init; } = UserRule.Closed;
}

/// <summary>Which manager responds to a call.</summary>
public enum Responder
{
    /// <summary>The manager that received it, leader or not.</summary>
    Local,

    /// <summary>The leader, after it has confirmed its leadership. Without a leader, any manager, with a warning.</summary>
    LeaderForReads,

    Leader,
}
