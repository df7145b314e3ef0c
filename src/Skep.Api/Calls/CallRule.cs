namespace Skep.Api.Calls;

/// <summary>The rule for calls of one method.</summary>
/// <param name="Method">The full name in gRPC's form, <c>/package.Service/Method</c>.</param>
/// <param name="Access">Who may call it.</param>
/// <param name="Answerer">Which manager answers.</param>
/// <param name="StreamsRequest">Whether the caller sends a stream, which cannot be repeated at another manager.</param>
/// <param name="HasOwnConnection">
/// Whether a follower opens a connection for this call alone when it forwards it to the leader. A reader that stops reading fills the
/// window that all calls of a connection share, heartbeats included.
/// </param>
public sealed record CallRule(
    string Method, Access Access, Answerer Answerer, bool StreamsRequest = false, bool HasOwnConnection = false)
{
    /// <summary>The response header of an answer that may be stale, with the reason.</summary>
    public const string StaleHeader = "skep-may-be-stale";

    /// <summary>Whether a follower ends the forwarded call as soon as another manager leads, so that the caller reconnects.</summary>
    public bool EndsWithLeader { get; init; }
}

/// <summary>Who may call a method.</summary>
public enum Access
{
    /// <summary>Nobody, because the method is unknown.</summary>
    Nobody,

    /// <summary>Managers of this cluster.</summary>
    Managers,

    /// <summary>Workers and managers of this cluster.</summary>
    Nodes,

    /// <summary>Everybody, with or without a certificate.</summary>
    Anybody,
}

/// <summary>Which manager answers a call.</summary>
public enum Answerer
{
    /// <summary>The manager that was asked, whether it leads or not.</summary>
    Asked,

    /// <summary>The leader, after it has confirmed that it still leads. Without a leader, any manager, with a warning.</summary>
    LeaderForReads,

    /// <summary>The leader.</summary>
    Leader,
}
