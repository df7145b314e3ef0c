namespace Skep.Raft.Log;

/// <summary>The type of a record. The numbers are on disk and never change their meaning.</summary>
internal enum RecordType : byte
{
    /// <summary>An entry of the replicated log: a command for the state machine.</summary>
    Command = 1,

    /// <summary>An entry of the replicated log: the group's members from here on.</summary>
    Configuration = 2,

    /// <summary>An entry of the replicated log without content, by which a new leader commits what came before.</summary>
    NoOp = 3,

    /// <summary>Term, vote and a commit index this member knew; the last one counts.</summary>
    HardState = 4,

    /// <summary>A durable snapshot of the group up to this index and term exists; entries below may be gone.</summary>
    SnapshotMarker = 5,

    /// <summary>Entries of the group from this index on are void.</summary>
    Truncate = 6,

    /// <summary>The process closed the log cleanly; everything before it was durable.</summary>
    Close = 7,

    /// <summary>
    /// Several commands of one term in one frame, of which the first has the index; see <see cref="CommandFrame"/>. Only on disk: they are
    /// written and read as <see cref="Command"/> each.
    /// </summary>
    Commands = 8,

    /// <summary>In a snapshot file: its metadata.</summary>
    SnapshotHead = 16,

    /// <summary>In a snapshot file: a chunk of the state machine's bytes; the index is the chunk's number.</summary>
    SnapshotChunk = 17,

    /// <summary>In a snapshot file: the end; the index is the number of chunks, the term their total size.</summary>
    SnapshotEnd = 18,
}
