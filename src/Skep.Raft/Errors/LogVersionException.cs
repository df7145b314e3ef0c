namespace Skep.Raft;

/// <summary>The file is of a format version that this build does not read.</summary>
public sealed class LogVersionException : RaftLogException
{
    internal LogVersionException(string file, uint found, uint oldest, uint newest)
        : base(
            $"{file} has log format version {found}, this build reads versions {oldest} to {newest}: use a build that "
            + $"knows version {found}")
    {
        File = file;
        FoundVersion = found;
    }

    public string File { get; }

    /// <summary>The version in the file's header.</summary>
    public uint FoundVersion { get; }
}
