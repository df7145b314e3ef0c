namespace Skep.Raft;

/// <summary>Another process (or another log in this one) has the directory open.</summary>
public sealed class LogLockedException : RaftLogException
{
    internal LogLockedException(string directory, string holder)
        : base($"the raft log in {directory} is in use by {holder}: stop that process first, or use another state directory")
    {
    }
}
