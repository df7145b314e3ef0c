using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>
/// Notices every I/O error in the data directory, whichever code hits it. After the first failure all calls fail: the kernel may have
/// dropped what it could not write, so a later sync that succeeds would prove nothing.
/// </summary>
/// <param name="onFull">Called when a write finds no space.</param>
/// <param name="onFailure">Called once, with the first other error. It must not block.</param>
internal sealed class WatchedDisk(IDisk disk, Action onFull, Action<Exception> onFailure) : IDisk
{
    private const int ENFILE = 23, EMFILE = 24;

    private Exception? _failure;

    public string Directory => disk.Directory;

    public bool HasFailed => Volatile.Read(ref _failure) is not null;

    public IReadOnlyList<string> List() => Call(disk.List);

    public IDiskFile Create(string name, long sizeBytes, Action? rest = null) =>
        new WatchedFile(this, Call(() => disk.Create(name, sizeBytes, rest)));

    public IDiskFile Open(string name) => new WatchedFile(this, Call(() => disk.Open(name)));

    public void Rename(string from, string to) => Call(() => disk.Rename(from, to));

    public void Delete(string name) => Call(() => disk.Delete(name));

    public void SyncDirectory() => Call(disk.SyncDirectory);

    public void Fail(Exception error)
    {
        if (Interlocked.CompareExchange(ref _failure, error, null) is null)
        {
            onFailure(error);
        }
    }

    /// <exception cref="IOException">The disk has failed.</exception>
    public void ThrowIfFailed()
    {
        if (Volatile.Read(ref _failure) is { } failure)
        {
            throw new IOException($"the disk has failed: {failure.Message}", failure);
        }
    }

    private void Call(Action call) => Call(() =>
    {
        call();
        return 0;
    });

    /// <summary>Runs a call on the directory, and notices its errors.</summary>
    public T Call<T>(Func<T> call)
    {
        ThrowIfFailed();
        try
        {
            return call();
        }
        catch (UnauthorizedAccessException e)
        {
            Fail(e);
            throw new IOException(e.Message, e);
        }
        catch (IOException e)
        {
            Notice(e);
            throw;
        }
    }

    // A missing file is corruption, which is repaired. A lack of file descriptors passes.
    private void Notice(IOException error)
    {
        if (error is DiskException { IsFull: true })
        {
            onFull();
        }
        else if (error is not (FileNotFoundException or DiskException { Errno: Libc.ENOENT } or { HResult: ENFILE or EMFILE }))
        {
            Fail(error);
        }
    }

    // These calls are on hot paths, so they use no closures.
    private sealed class WatchedFile(WatchedDisk disk, IDiskFile file) : IDiskFile
    {
        public long LengthBytes => file.LengthBytes;

        public int Read(long offset, Span<byte> buffer)
        {
            disk.ThrowIfFailed();
            try
            {
                return file.Read(offset, buffer);
            }
            catch (IOException e)
            {
                disk.Notice(e);
                throw;
            }
        }

        public void Write(long offset, ReadOnlySpan<byte> data)
        {
            disk.ThrowIfFailed();
            try
            {
                file.Write(offset, data);
            }
            catch (IOException e)
            {
                disk.Notice(e);
                throw;
            }
        }

        public bool Append(long offset, ReadOnlySpan<byte> data)
        {
            disk.ThrowIfFailed();
            try
            {
                return file.Append(offset, data);
            }
            catch (IOException e)
            {
                disk.Fail(e);
                throw;
            }
        }

        public void Sync()
        {
            disk.ThrowIfFailed();
            try
            {
                file.Sync();
            }
            catch (IOException e)
            {
                disk.Fail(e);
                throw;
            }
        }

        public void Truncate(long lengthBytes) => disk.Call(() => file.Truncate(lengthBytes));

        public void Dispose() => file.Dispose();
    }
}
