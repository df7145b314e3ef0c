using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>
/// A client's request without a response yet. It waits for the group, for the leader's read index, or for an earlier request.
/// </summary>
internal sealed class PendingRequest
{
    public required int Xid { get; init; }

    public required OpCode Op { get; init; }

    public ReadOnlyMemory<byte> Body { get; init; }

    /// <summary>The encoded write for the leader; null for a read.</summary>
    public byte[]? Write { get; init; }

    /// <summary>A write's number among its session's; 0 for a read.</summary>
    public long Number { get; init; }

    /// <summary>For the last SASL step, the token for the client.</summary>
    public byte[]? Proof { get; init; }

    /// <summary>Whether a write was sent to the leader.</summary>
    public bool IsSent { get; set; }

    /// <summary>Whether a read must wait, until this member has applied its read index or knows its own address.</summary>
    public bool IsHeld { get; set; }

    /// <summary>The error of a request that was rejected without being executed; its response is sent in order.</summary>
    public ErrorCode Refusal { get; init; }

    /// <summary>When it arrived.</summary>
    public long CameMs { get; init; }

    public int SizeBytes => 96 + Body.Length + (Write?.Length ?? 0);
}

/// <summary>A pending request and its connection.</summary>
internal readonly record struct WaitingRequest(Connection Connection, PendingRequest Request);
