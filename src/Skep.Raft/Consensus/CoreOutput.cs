using Skep.Raft.Log;

namespace Skep.Raft.Consensus;

/// <summary>
/// One write to make durable. Writes are done in the order of their numbers, each in the order hard state, truncation, snapshot, entries,
/// and are reported with <see cref="RaftCore.Stored"/>. A crash may leave any prefix.
/// </summary>
internal sealed record LogWrite(
    ulong Sequence, HardState? HardState, ulong? TruncateFrom, SnapshotMeta? Snapshot, IReadOnlyList<LogRecord> Entries);

/// <summary>The outcome of a read: the index that must be applied before it is served, or null if it was rejected.</summary>
internal readonly record struct ReadState(ulong Context, ulong? Index);

/// <summary>The actions that result from the inputs so far.</summary>
/// <param name="Messages">To send immediately; messages that must wait for the disk are not included yet.</param>
/// <param name="Write">To make durable, in parallel with sending.</param>
/// <param name="ApplyUpTo">Entries up to here are committed and on this disk: apply them.</param>
/// <param name="Reads">Reads that were decided.</param>
internal sealed record CoreOutput(
    IReadOnlyList<Message> Messages, LogWrite? Write, ulong ApplyUpTo, IReadOnlyList<ReadState> Reads);

internal enum ProposalStatus
{
    Accepted,
    NotLeader,
    Transferring,
    TooMuchInFlight,
}

/// <summary>
/// Whether commands were accepted, and the index of the first. The outcome is known when that index is applied: it is the same command only
/// if the term matches.
/// </summary>
internal readonly record struct ProposalResult(ProposalStatus Status, ulong FirstIndex = 0, ulong Term = 0);

internal enum Role : byte
{
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}
