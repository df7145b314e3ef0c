using System.Threading.Channels;
using Skep.Linux;

namespace Skep.Raft.Log;

/// <summary>
/// Runs a <see cref="LogEngine"/> on a thread of its own. Requests that wait at the same time share one sync. The task of a request
/// completes when its records are on disk.
/// </summary>
internal sealed class RaftLog : IDisposable
{
    private const int MaxBatchSizeBytes = 4 * 1024 * 1024;
    private const double PrepareSpareAtUse = 0.5;

    private readonly LogEngine _engine;
    private readonly DirectoryLock _lock;
    private readonly SpareFile _spare;
    private readonly IDisk _disk;
    private readonly LogEngineOptions _options;
    private readonly Thread _thread;
    private readonly Action<TimeSpan> _onSync;
    private readonly Channel<LogRequest> _requests;
    private readonly List<LogRequest> _batch = [];
    private readonly List<LogRecord> _records = [];
    private readonly Dictionary<ulong, ulong> _lastIndexes = [];
    private readonly WakeSignal _wake = new();
    private LogRequest? _heldBack;
    private volatile bool _closed;

    private RaftLog(
        LogEngine engine,
        IDisk disk,
        LogEngineOptions options,
        DirectoryLock directoryLock,
        SpareFile spare,
        int maxQueued,
        Action<TimeSpan> onSync)
    {
        _engine = engine;
        _disk = disk;
        _options = options;
        _lock = directoryLock;
        _spare = spare;
        _onSync = onSync;
        _requests = Channel.CreateBounded<LogRequest>(new BoundedChannelOptions(maxQueued) { SingleReader = true });
        _thread = new Thread(Run) { IsBackground = true, Name = "raft log" };
        _thread.Start();
    }

    public LogEngine Engine => _engine;

    public int QueueDepth => _requests.Reader.Count;

    /// <summary>Opens the log of a directory, and blocks until it has read it.</summary>
    public static RaftLog Open(string directory, LogEngineOptions options, int maxQueued, Action<TimeSpan> onSync)
    {
        var disk = new PosixDisk(directory);
        var directoryLock = DirectoryLock.Take(disk.Directory);
        try
        {
            var spare = new SpareFile(disk, FileNames.Spare, options.SegmentSizeBytes);
            options = options with { TakeSpare = spare.Take };
            return new RaftLog(LogEngine.Open(disk, options), disk, options, directoryLock, spare, maxQueued, onSync);
        }
        catch
        {
            directoryLock.Dispose();
            throw;
        }
    }

    /// <summary>Appends records. The task completes when they are durable.</summary>
    /// <exception cref="LogFullException">There is no space. Nothing was written, and a later append may succeed.</exception>
    /// <exception cref="LogFailedException">The log has failed, and refuses every write.</exception>
    public Task AppendAsync(IReadOnlyList<LogRecord> records, CancellationToken ct) => AppendAsync(new LogRequest(records), ct);

    /// <inheritdoc cref="AppendAsync(IReadOnlyList{LogRecord}, CancellationToken)"/>
    public Task AppendAsync(LogRequest request, CancellationToken ct)
    {
        if (ct.IsCancellationRequested || !_requests.Writer.TryWrite(request))
        {
            return QueueAsync(request, ct);
        }

        _wake.Signal();
        return request.Task;
    }

    /// <summary>Runs a function on the log's own thread, between two writes.</summary>
    public async Task<T> BetweenWritesAsync<T>(Func<LogEngine, T> work, CancellationToken ct)
    {
        var result = default(T);
        await AppendAsync(new LogRequest([]) { Work = engine => result = work(engine) }, ct);
        return result!;
    }

    /// <summary>Begins a snapshot file. Append a <see cref="RecordType.SnapshotMarker"/> after committing it.</summary>
    public SnapshotWriter CreateSnapshot(
        ulong group, ulong index, ulong term, ulong configurationIndex, ReadOnlySpan<byte> configuration) =>
        SnapshotWriter.Create(_disk, _options, group, index, term, configurationIndex, configuration);

    public SnapshotReader OpenSnapshot(ulong group, ulong index) => SnapshotReader.Open(_disk, _options.Keys, group, index);

    /// <summary>Writes what is queued, then closes the log.</summary>
    public void Dispose()
    {
        if (_requests.Writer.TryComplete())
        {
            _closed = true;
            _wake.Signal();
            _thread.Join();
            _wake.Dispose();
            _engine.Dispose();
            _spare.Dispose();
            _lock.Dispose();
        }
    }

    private async Task QueueAsync(LogRequest request, CancellationToken ct)
    {
        await _requests.Writer.WriteAsync(request, ct);
        _wake.Signal();
        await request.Task;
    }

    /// <summary>Waits for requests without spinning, since other threads need the cores.</summary>
    /// <returns>false if the log is being closed.</returns>
    private bool Await()
    {
        while (!HasRequests && !_closed)
        {
            _wake.WaitUnless(() => HasRequests || _closed);
        }

        return HasRequests;
    }

    private bool HasRequests => _heldBack is not null || _requests.Reader.Count > 0;

    private void Run()
    {
        while (Await())
        {
            Collect();
            if (_batch.Count == 0)
            {
                continue;
            }

            try
            {
                Write();
                _onSync(_engine.LastSyncTime);
                _batch.ForEach(r => r.TrySetResult());
            }
            catch (Exception e)
            {
                _batch.ForEach(r => r.TrySetException(e));
            }

            if (_engine.SegmentUse > PrepareSpareAtUse)
            {
                _spare.Prepare();
            }
        }
    }

    private void Collect()
    {
        _batch.Clear();
        _records.Clear();
        _lastIndexes.Clear();
        long size = 0;
        while (Next() is { } request)
        {
            if (_batch.Count > 0 && (!request.IsBatchable || size + request.SizeBytes > MaxBatchSizeBytes))
            {
                _heldBack = request;
                return;
            }

            if (_engine.Check(request.Records, _lastIndexes) is { } wrong)
            {
                request.TrySetException(new ArgumentException(wrong));
                continue;
            }

            _batch.Add(request);
            _records.AddRange(request.Records);
            size += request.SizeBytes;
            if (!request.IsBatchable)
            {
                return;
            }
        }
    }

    private LogRequest? Next()
    {
        if (_heldBack is { } held)
        {
            _heldBack = null;
            return held;
        }

        return _requests.Reader.TryRead(out LogRequest? request) ? request : null;
    }

    private void Write()
    {
        if (_batch is [{ Work: { } work }])
        {
            work(_engine);
        }
        else
        {
            _engine.Store(_records);
        }
    }
}
