namespace Skep.Agent.Executors;

/// <summary>A controller whose running task gives and takes files, as tar archives.</summary>
public interface IFileController
{
    /// <summary>What is at a path in the task; links are followed.</summary>
    /// <exception cref="TaskRejectedException">The path cannot be read; the message says why.</exception>
    Task<PathKind> StatAsync(string path, CancellationToken ct);

    /// <summary>Packs a file or folder. The entries begin with the last part of its path.</summary>
    /// <param name="path">Its absolute path in the task.</param>
    /// <param name="write">Takes the archive, one piece after the other.</param>
    /// <param name="ct">Cancels the copy.</param>
    /// <exception cref="TaskRejectedException">It cannot be read; the message says why.</exception>
    Task ArchiveAsync(string path, Func<ReadOnlyMemory<byte>, ValueTask> write, CancellationToken ct);

    /// <summary>Unpacks an archive into a folder of the task.</summary>
    /// <exception cref="TaskRejectedException">The folder cannot be written; the message says why.</exception>
    Task ExtractAsync(string directory, Stream archive, CancellationToken ct);
}

/// <summary>What is at a path.</summary>
public enum PathKind
{
    /// <summary>Nothing.</summary>
    Nothing,

    /// <summary>A file.</summary>
    File,

    /// <summary>A folder.</summary>
    Directory,
}
