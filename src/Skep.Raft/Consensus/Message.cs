using Skep.Raft.Log;

namespace Skep.Raft.Consensus;

internal enum MessageType : byte
{
    PreVote = 1,
    PreVoteResponse = 2,
    Vote = 3,
    VoteResponse = 4,
    Append = 5,
    AppendResponse = 6,
    Heartbeat = 7,
    HeartbeatResponse = 8,
    Snapshot = 9,
    TimeoutNow = 10,
    ReadIndex = 11,
    ReadIndexResponse = 12,

    /// <summary>The commit index, for a follower that has the entries; no response is expected.</summary>
    Commit = 13,
}

/// <summary>A message between members: one flat record, of which each type uses some fields.</summary>
internal sealed record Message
{
    public required MessageType Type { get; init; }

    public required ulong From { get; init; }

    public required ulong To { get; init; }

    /// <summary>The sender's term; for a pre-vote and its response, the proposed term.</summary>
    public required ulong Term { get; init; }

    /// <summary>
    /// Vote, TimeoutNow: the last index of the sender's log. Append: the entry before the first sent. Commit: the last one sent.
    /// AppendResponse: up to where the follower holds the leader's log on disk, or the index it rejects. ReadIndexResponse: the index to
    /// apply first.
    /// </summary>
    public ulong Index { get; init; }

    /// <summary>
    /// Term of the entry at <see cref="Index"/>; for a rejected append, at <see cref="Hint"/>; for a heartbeat, at <see cref="Commit"/>.
    /// </summary>
    public ulong LogTerm { get; init; }

    public ulong Commit { get; init; }

    /// <summary>In the response to a heartbeat: the sender has lost entries, and does not vote.</summary>
    public bool Reject { get; init; }

    /// <summary>Rejected append: the follower's last index whose term may still match. Rejected vote: whether it abstains.</summary>
    public ulong Hint { get; init; }

    /// <summary>Vote: the election is part of a leadership transfer, so promises to that leader do not apply.</summary>
    public bool Force { get; init; }

    /// <summary>The leader's heartbeat round and its clock at sending; responses echo both.</summary>
    public ulong Round { get; init; }

    public long SentMs { get; init; }

    /// <summary>
    /// ReadIndex and its response: the id of the read. Messages from a leader: for how many milliseconds the follower must not vote for
    /// another member; 0 means its own election timeout, which leaders of earlier builds rely on.
    /// </summary>
    public ulong Context { get; init; }

    public IReadOnlyList<LogRecord> Entries { get; init; } = [];

    /// <summary>The snapshot's metadata. Its bytes are sent separately, and the message is delivered after them.</summary>
    public SnapshotMeta? Snapshot { get; init; }

    public bool IsFromLeader => Type is MessageType.Append or MessageType.Commit or MessageType.Heartbeat or MessageType.Snapshot;
}
