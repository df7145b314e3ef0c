namespace Skep.Raft.Tests.Host;

/// <summary>A directory that goes away with its test.</summary>
internal sealed class TemporaryDirectory : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("skep-raft-").FullName;

    public string Log => System.IO.Path.Combine(Path, "raft");

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
