using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>
/// Refuses records before the disk is full, so that retention, deletion, a restart and the node's manager still have space. Other programs
/// may still fill the disk: for that case there is a reserve file, which is deleted when the broker's own files need its space.
/// </summary>
internal sealed class DiskSpace
{
    private const string ReserveName = "reserve";
    private const long MaxReserveBytes = 8 * 1024 * 1024;
    private const long MaxAllowanceBytes = 64 * 1024 * 1024;

    private readonly IDisk _disk;
    private readonly Func<DiskCapacity> _measure;
    private readonly Lock _gate = new();
    private readonly Lock _reserving = new();
    private bool _hasReserve;

    // The bytes that may be written before the disk is measured again.
    private long _allowance;
    private volatile bool _isFull;

    public DiskSpace(IDisk disk, Func<DiskCapacity> measure)
    {
        (_disk, _measure, _hasReserve) = (disk, measure, disk.List().Contains(ReserveName));
        Measure(0);
    }

    /// <summary>The latest measurement.</summary>
    public DiskCapacity Capacity { get; private set; }

    /// <summary>Whether records are refused.</summary>
    public bool IsFull => _isFull;

    /// <summary>Whether any of the margin's first quarter is left, which serves to end transactions on a full disk.</summary>
    public bool HasMarginForMarkers => LeavesMarginForMarkers(Capacity);

    /// <summary>The free space now. After a write has failed, <see cref="Capacity"/> may be far too high.</summary>
    public DiskCapacity MeasureNow() => _measure();

    /// <summary>Whether a full disk takes a marker, or the records before it.</summary>
    public bool TryTakeForMarkers(long bytes) => LeavesMarginForMarkers(_measure()) && CanLend(bytes);

    /// <summary>Whether so many bytes of records may be written.</summary>
    public bool TryTake(long bytes) => !_isFull && (Interlocked.Add(ref _allowance, -bytes) >= 0 || Measure(bytes));

    /// <summary>
    /// Whether compaction may write so many bytes. It never makes the disk full. On one that is, it may use half of the margin, since it
    /// may be the only way to free space.
    /// </summary>
    public bool CanLend(long bytes)
    {
        DiskCapacity now = _measure();
        return now.FreeBytes - bytes >= (_isFull ? now.MarginBytes / 2 : now.MarginBytes + (now.MarginBytes / 8));
    }

    /// <summary>A write has found no space.</summary>
    public void NoteFull() => _isFull = true;

    /// <summary>Measures the disk, and restores the reserve if there is space.</summary>
    public void Refresh()
    {
        Measure(0);
        lock (_reserving)
        {
            if (_hasReserve || _isFull)
            {
                return;
            }

            try
            {
                _disk.Create(ReserveName, Math.Min(MaxReserveBytes, Capacity.TotalBytes / 32)).Dispose();
                _hasReserve = true;
            }
            catch (DiskException e) when (e.IsFull)
            {
                NoteFull();
            }
        }
    }

    /// <summary>Runs a write that must work on a full disk. It may run twice.</summary>
    /// <exception cref="DiskException">Even the reserve is not enough.</exception>
    public void WithReserve(Action write)
    {
        try
        {
            write();
        }
        catch (DiskException e) when (e.IsFull)
        {
            lock (_reserving)
            {
                _hasReserve = false;
                _disk.DeleteIfExists(ReserveName);
            }

            // Some file systems reuse the space only after a commit.
            _disk.SyncDirectory();
            write();
        }
    }

    private static bool LeavesMarginForMarkers(DiskCapacity disk) => disk.FreeBytes > disk.MarginBytes * 3 / 4;

    private bool Measure(long wantedBytes)
    {
        lock (_gate)
        {
            Capacity = _measure();
            long spare = Capacity.FreeBytes - Capacity.MarginBytes - wantedBytes;

            // A full disk needs some more space than the margin, so that its replicas do not leave and join with each batch.
            _isFull = spare < (_isFull ? Capacity.MarginBytes / 8 : 0);
            Volatile.Write(ref _allowance, Math.Min(spare / 2, MaxAllowanceBytes));
            return !_isFull;
        }
    }
}
