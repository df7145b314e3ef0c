namespace Skep.Linux;

/// <summary>
/// One folder on a disk, as the log needs it. The product has one implementation, on Linux' own calls; the tests
/// have another that loses, tears and reorders what was not synced.
/// </summary>
public interface IDisk
{
    /// <summary>The folder's path, for messages.</summary>
    string Directory { get; }

    IReadOnlyList<string> List();

    /// <summary>Makes a file; <paramref name="sizeBytes"/> of zeros are reserved, written and synced.</summary>
    /// <param name="name">The file's.</param>
    /// <param name="sizeBytes">How many.</param>
    /// <param name="rest">Called now and then meanwhile, for who is in no hurry to let others write.</param>
    /// <exception cref="DiskException">No room: then no file is left behind.</exception>
    IDiskFile Create(string name, long sizeBytes, Action? rest = null);

    IDiskFile Open(string name);

    /// <summary>Gives a file another name, in one step; durable after <see cref="SyncDirectory"/>.</summary>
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
    /// Writes data behind which the file has zeros only, and brings it to the disk at once where that costs less than a sync.
    /// </summary>
    /// <returns>Whether it is there; else <see cref="Sync"/> is still to be called.</returns>
    bool Append(long offset, ReadOnlySpan<byte> data);

    /// <summary>fdatasync: returns when all written bytes are on disk.</summary>
    void Sync();

    void Truncate(long lengthBytes);
}
