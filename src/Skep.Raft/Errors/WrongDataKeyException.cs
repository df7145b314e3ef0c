namespace Skep.Raft;

/// <summary>The log is intact, but was encrypted with a data key that was not provided.</summary>
public sealed class WrongDataKeyException : RaftLogException
{
    internal WrongDataKeyException(string file)
        : base($"{file} was encrypted with a different data key: use the key that this state directory was created with")
    {
        File = file;
    }

    /// <summary>Path of the file whose key is missing.</summary>
    public string File { get; }
}
