namespace Skep.Agent.Executors;

/// <summary>A controller that can copy files from and to its running task, as tar archives.</summary>
public interface IFileController
{
    /// <summary>The kind of file at a path in the task; symbolic links are followed.</summary>
    /// <exception cref="TaskRejectedException">The path cannot be read; the message says why.</exception>
    Task<PathKind> StatAsync(string path, CancellationToken ct);

    /// <summary>Archives a file or directory. Entry names start with the last component of its path.</summary>
    /// <param name="path">Its absolute path in the task.</param>
    /// <param name="write">Receives the archive in chunks.</param>
    /// <exception cref="TaskRejectedException">It cannot be read; the message says why.</exception>
    Task ArchiveAsync(string path, Func<ReadOnlyMemory<byte>, ValueTask> write, CancellationToken ct);

    /// <summary>Extracts an archive into a directory of the task.</summary>
    /// <exception cref="TaskRejectedException">The directory cannot be written; the message says why.</exception>
    Task ExtractAsync(string directory, Stream archive, CancellationToken ct);
}

/// <summary>The kind of file at a path.</summary>
public enum PathKind
{
    Nothing,

    File,

    Directory,
}
