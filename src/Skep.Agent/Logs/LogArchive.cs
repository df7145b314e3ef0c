using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;

namespace Skep.Agent.Logs;

/// <summary>The files in which a node keeps the logs of its tasks. Thread-safe.</summary>
internal sealed class LogArchive(string directory, LogRetention retention, TimeProvider time, ILogger logger) : IDisposable
{
    private const long MinSegmentBytes = 64 << 10;
    private const long MaxSegmentBytes = 4 << 20;
    private const int MinSegmentsInBudget = 64;

    // A segment is deleted as a whole, so its first lines outlast the retention by this part of it.
    private const int SegmentsInRetention = 28;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    // It guards all state. Waiting for it takes no thread, so a slow disk blocks only one.
    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly SegmentIndex _index = new();

    // By task. A segment of an earlier run may have a torn end, and is never continued.
    private readonly Dictionary<string, LogSegment> _open = new(StringComparer.Ordinal);
    private bool _isLoaded;
    private bool _isFailing;
    private long _lastNumber;
    private long _budgetBytes;

    public LogRetention Retention => retention;

    /// <summary>Receives why the archive cannot be written, and null once it can again.</summary>
    public Action<string?> OnFailure { get; init; } = static _ => { };

    /// <summary>Whether the last write has failed.</summary>
    public bool IsFailing => Volatile.Read(ref _isFailing);

    /// <summary>Deletes what is too old, and follows the free space of the disk, until it is cancelled.</summary>
    public async Task MaintainAsync(CancellationToken ct)
    {
        for (bool isOwnFailure = false; ;)
        {
            // A failed append is repeated by its writer, and only its success ends that failure.
            bool wasFailing = IsFailing;
            bool hasSucceeded = await TryAsync(DeleteOutdated, ct);
            if (hasSucceeded && isOwnFailure)
            {
                NoteSuccess();
            }
            isOwnFailure = !hasSucceeded && (isOwnFailure || !wasFailing);
            await Task.Delay(CheckInterval, time, ct);
        }
    }

    /// <summary>Appends records in the format of <see cref="LogRecords"/>.</summary>
    /// <returns>False if they were not written.</returns>
    public async Task<bool> TryAppendAsync(LogSource source, ReadOnlyMemory<byte> records, CancellationToken ct)
    {
        bool isWritten = false;
        await TryAsync(
            () =>
            {
                Append(source, records);
                isWritten = true;
                Delete(_index.TakeExcess(_budgetBytes));
            },
            ct);
        return isWritten;
    }

    /// <summary>The segments of some services, the oldest first.</summary>
    /// <param name="serviceIds">Empty for all.</param>
    /// <exception cref="IOException">The directory cannot be read.</exception>
    public async Task<List<LogSegment>> ListAsync(IReadOnlyCollection<string> serviceIds, CancellationToken ct)
    {
        List<LogSegment> found = [];
        await RunAsync(() => found.AddRange((serviceIds.Count > 0 ? serviceIds.Distinct() : _index.Services).SelectMany(_index.Of)), ct);
        return found;
    }

    public void Dispose() => _gate.Dispose();

    private async Task RunAsync(Action work, CancellationToken ct)
    {
        await _gate.WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            Load();
            work();
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException(e.Message, e);
        }
        finally
        {
            _gate.Release();
        }
    }

    private async Task<bool> TryAsync(Action work, CancellationToken ct)
    {
        try
        {
            await RunAsync(work, ct);
            return true;
        }
        catch (IOException e)
        {
            if (!Interlocked.Exchange(ref _isFailing, true))
            {
                ArchiveLog.NotWritten(logger, directory, e.Message);
                OnFailure($"cannot write to {directory}, so logs are deleted with their tasks: {e.Message}");
            }
            return false;
        }
    }

    private void NoteSuccess()
    {
        if (Interlocked.Exchange(ref _isFailing, false))
        {
            ArchiveLog.WrittenAgain(logger, directory);
            OnFailure(null);
        }
    }

    private void Load()
    {
        if (_isLoaded)
        {
            return;
        }
        IEnumerable<FileInfo> files = Directory.Exists(directory)
            ? new DirectoryInfo(directory).EnumerateDirectories().SelectMany(static service => service.EnumerateFiles())
            : [];
        foreach (LogSegment segment in files.Select(file => LogSegment.Of(directory, file)).OfType<LogSegment>().OrderBy(
            static s => s.Number))
        {
            _index.Add(segment);
            _lastNumber = segment.Number;
        }
        _isLoaded = true;
        DeleteOutdated();
    }

    private void DeleteOutdated()
    {
        var disk = new DriveInfo(Directory.Exists(directory) ? directory : Path.GetDirectoryName(directory)!);
        _budgetBytes = retention.BudgetBytes(disk.TotalSize, disk.AvailableFreeSpace, _index.DiskBytes);
        Delete([.. _index.TakeOlderThan(time.GetUtcNow() - retention.Age), .. _index.TakeExcess(_budgetBytes)]);
    }

    private void Append(LogSource source, ReadOnlyMemory<byte> records)
    {
        DateTimeOffset now = time.GetUtcNow();
        long maxBytes = Math.Clamp(_budgetBytes / MinSegmentsInBudget, MinSegmentBytes, MaxSegmentBytes);

        // After a failure, the segment stays closed.
        if (_open.Remove(source.TaskId, out LogSegment? segment) && segment.SizeBytes < maxBytes
            && now - segment.CreatedAt < retention.Age / SegmentsInRetention)
        {
            using SafeFileHandle file = File.OpenHandle(segment.Path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            try
            {
                RandomAccess.Write(file, records.Span, segment.SizeBytes);
            }
            catch (IOException)
            {
                // The next run of the daemon would find these lines twice.
                RandomAccess.SetLength(file, segment.SizeBytes);
                throw;
            }
            _index.NoteWrite(segment, segment.SizeBytes + records.Length, now);
        }
        else
        {
            segment = Create(source, records, now);
        }
        _open[source.TaskId] = segment;
        NoteSuccess();
    }

    private LogSegment Create(LogSource source, ReadOnlyMemory<byte> records, DateTimeOffset now)
    {
        var segment = new LogSegment(directory, source, ++_lastNumber) { CreatedAt = now };
        WholeFile.MakeOwnerOnlyDirectory(directory);
        WholeFile.MakeOwnerOnlyDirectory(Path.GetDirectoryName(segment.Path)!);
        try
        {
            using SafeFileHandle file = File.OpenHandle(segment.Path, FileMode.Create, FileAccess.Write, FileShare.ReadWrite);
            RandomAccess.Write(file, [LogRecords.Magic.ToArray(), records], fileOffset: 0);
        }
        catch (IOException)
        {
            File.Delete(segment.Path);
            throw;
        }
        segment.NoteWrite(LogRecords.Magic.Length + records.Length, now);
        _index.Add(segment);
        return segment;
    }

    private void Delete(List<LogSegment> segments)
    {
        foreach (LogSegment segment in segments.Where(segment => _open.GetValueOrDefault(segment.Source.TaskId) == segment))
        {
            _open.Remove(segment.Source.TaskId);
        }
        foreach (LogSegment segment in segments.Where(static segment => File.Exists(segment.Path)))
        {
            File.Delete(segment.Path);
        }
        foreach (string service in segments.Select(static s => s.Source.ServiceId).Distinct().Where(id => _index.Of(id).Count == 0))
        {
            string path = Path.Combine(directory, service);
            if (Directory.Exists(path))
            {
                Directory.Delete(path, recursive: true);
            }
        }
    }
}
