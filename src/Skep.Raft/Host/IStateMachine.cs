namespace Skep.Raft;

/// <summary>
/// The replicated state machine. The group's loop makes all calls, one at a time. They must be deterministic, so that every member and
/// every replay reaches the same state.
/// </summary>
public interface IStateMachine
{
    /// <summary>Applies a committed command. An exception stops the group.</summary>
    /// <param name="index">The command's index in the log; rises with each call, not always by one.</param>
    /// <param name="command">As proposed; not to be kept after the call.</param>
    void Apply(ulong index, ReadOnlyMemory<byte> command);

    /// <summary>
    /// Captures the current state and returns immediately, because commands wait meanwhile. The returned function writes that state later,
    /// concurrently with further commands.
    /// </summary>
    Func<Stream, CancellationToken, Task> CaptureSnapshot();

    /// <summary>Replaces the state by a snapshot's.</summary>
    /// <param name="index">The last command that is in the snapshot.</param>
    /// <param name="snapshot">What <see cref="CaptureSnapshot"/> wrote. Each chunk is verified before it is returned.</param>
    Task RestoreSnapshotAsync(ulong index, Stream snapshot, CancellationToken ct);
}
