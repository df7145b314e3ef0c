namespace Skep.Raft;

/// <summary>The base class for errors of the durable Raft log.</summary>
public abstract class RaftLogException : Exception
{
    private protected RaftLogException(string message, Exception? inner = null)
        : base(message, inner)
    {
    }
}
