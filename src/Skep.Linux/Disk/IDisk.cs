namespace Skep.Linux;

/// <summary>
/// The directory of a log. Production uses Linux system calls; the tests have an implementation that loses, tears and reorders unsynced
/// writes.
/// </summary>
public interface IDisk
{
    /// <summary>The directory's path, for messages.</summary>
    string Directory { get; }

    IReadOnlyList<string> List();

    /// <summary>Creates a file, preallocated with <paramref name="sizeBytes"/> of synced zeros.</summary>
    /// <param name="rest">Called periodically, so that a background caller can yield to other writers.</param>
    /// <exception cref="DiskException">The disk is full; no file is left behind.</exception>
    IDiskFile Create(string name, long sizeBytes, Action? rest = null);

    IDiskFile Open(string name);

    /// <summary>Renames a file atomically; durable after <see cref="SyncDirectory"/>.</summary>
    void Rename(string from, string to);

    void Delete(string name);

    void SyncDirectory();
}

public interface IDiskFile : IDisposable
{
    long LengthBytes { get; }

    /// <summary>Reads until the buffer is full or the file ends.</summary>
    /// <returns>Bytes read.</returns>
    int Read(long offset, Span<byte> buffer);

    void Write(long offset, ReadOnlySpan<byte> data);

    /// <summary>
    /// Appends data, and makes it durable immediately if that is cheaper than a sync. The rest of the file must be zeros.
    /// </summary>
    /// <returns>Whether it is durable; if not, <see cref="Sync"/> must still be called.</returns>
    bool Append(long offset, ReadOnlySpan<byte> data);

    /// <summary>fdatasync: returns when all written bytes are on disk.</summary>
    void Sync();

    void Truncate(long lengthBytes);
}
