namespace Skep.Raft;

/// <summary>
/// The disk has no space for the write. Nothing was written, the log is unchanged, and the same call succeeds once there is space.
/// </summary>
public sealed class LogFullException : RaftLogException
{
    internal LogFullException(string directory, Exception inner)
        : base(
            $"no space left for the raft log in {directory}: free space on that file system, and writes resume automatically "
            + $"({inner.Message})",
            inner)
    {
    }
}
