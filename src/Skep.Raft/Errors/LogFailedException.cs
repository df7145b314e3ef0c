namespace Skep.Raft;

/// <summary>
/// A write or a sync of the log failed. What was being written may or may not be on disk, so the log accepts no writes until the process
/// restarts: a failed fdatasync is never retried, because the kernel may have dropped the very pages that could not be written.
/// </summary>
public sealed class LogFailedException : RaftLogException
{
    internal LogFailedException(string directory, Exception inner)
        : base(
            $"the raft log in {directory} failed and accepts no more writes: {inner.Message}; check the disk, then restart the process",
            inner)
    {
    }
}
