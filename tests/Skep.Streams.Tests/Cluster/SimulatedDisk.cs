using Skep.Linux;
using Skep.Simulation;
using Skep.Streams.Storage;

namespace Skep.Streams.Tests.Cluster;

/// <summary>A broker's disk: it has a size, can fail, and can lose power within any call.</summary>
internal sealed class SimulatedDisk : IDisk
{
    public const int TotalBytes = 2 * 1024 * 1024;

    /// <summary>The files, which a test may corrupt.</summary>
    public SectorDisk Files { get; set; } = new();

    /// <summary>The bytes that other programs use.</summary>
    public long BallastBytes { get; set; }

    /// <summary>Whether every call fails with an I/O error.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Called when a call reaches the moment at which the power fails.</summary>
    public Action OnCrash { get; set; } = static () => { };

    public long UsedBytes => Files.List().Sum(name => (long)Files.Content(name).Length);

    public long SizeBytes { get; set; } = TotalBytes;

    public DiskCapacity Capacity => new(SizeBytes, Math.Max(0, SizeBytes - BallastBytes - UsedBytes));

    public string Directory => Files.Directory;

    public IReadOnlyList<string> List() => Files.List();

    public IDiskFile Create(string name, long sizeBytes, Action? rest = null) => Call(() =>
    {
        Need(Math.Max(1, sizeBytes));
        return new File(this, Files.Create(name, sizeBytes));
    });

    public IDiskFile Open(string name) => Call(() => new File(this, Files.Open(name)));

    public void Rename(string from, string to) => Call(() => Files.Rename(from, to));

    public void Delete(string name) => Call(() => Files.Delete(name));

    public void SyncDirectory() => Call(Files.SyncDirectory);

    private void Need(long bytes)
    {
        if (bytes > 0 && BallastBytes > 0 && bytes > Capacity.FreeBytes)
        {
            throw new DiskException("write", Directory, Libc.ENOSPC, "No space left on device");
        }
    }

    private void Call(Action call) => Call(() =>
    {
        call();
        return 0;
    });

    private T Call<T>(Func<T> call)
    {
        try
        {
            return HasFailed ? throw new DiskException("access", Directory, 5, "Input/output error") : call();
        }
        catch (SimulatedCrashException)
        {
            OnCrash();
            throw;
        }
    }

    private sealed class File(SimulatedDisk disk, IDiskFile file) : IDiskFile
    {
        private bool _isClosed;

        public long LengthBytes => file.LengthBytes;

        public int Read(long offset, Span<byte> buffer)
        {
            Call(static () => { });
            return file.Read(offset, buffer);
        }

        public void Write(long offset, ReadOnlySpan<byte> data)
        {
            byte[] copy = data.ToArray();
            Call(() =>
            {
                disk.Need(offset + copy.Length - file.LengthBytes);
                file.Write(offset, copy);
            });
        }

        public bool Append(long offset, ReadOnlySpan<byte> data)
        {
            Write(offset, data);
            return false;
        }

        public void Sync() => Call(file.Sync);

        public void Truncate(long lengthBytes) => Call(() => file.Truncate(lengthBytes));

        public void Dispose() => _isClosed = true;

        private void Call(Action call)
        {
            ObjectDisposedException.ThrowIf(_isClosed, this);
            disk.Call(call);
        }
    }
}
