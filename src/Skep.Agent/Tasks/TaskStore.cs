using System.Threading.Channels;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;

namespace Skep.Agent.Tasks;

/// <summary>
/// Stores the node's tasks on disk, so that a restarted agent knows what is running. One writer appends the changes, and syncs several of
/// them at once. If most of the file is out of date, or a write has failed, it writes a new file.
/// </summary>
internal sealed partial class TaskStore : IAsyncDisposable
{
    private const int QueueLength = 4096;
    private const int MaxBatchSizeBytes = 4 * 1024 * 1024;
    private const long MinRewriteSizeBytes = 1024 * 1024;
    private const string FileName = "tasks";

    private readonly Channel<Change> _changes = Channel.CreateBounded<Change>(
        new BoundedChannelOptions(QueueLength) { SingleReader = true });
    private readonly Dictionary<string, (byte[] Task, byte[] Status)> _live = [];
    private readonly string _path;
    private readonly ILogger _logger;
    private readonly Task _writer;
    private SafeFileHandle? _file;
    private long _sizeBytes;
    private long _liveSizeBytes;

    private TaskStore(string path, Dictionary<string, SwarmTask> tasks, ILogger logger)
    {
        _path = path;
        _logger = logger;
        foreach (SwarmTask task in tasks.Values)
        {
            Keep(task.Id, (TaskRecords.Given(task), TaskRecords.StatusOf(task.Id, task.Status ?? new TaskStatus())));
        }

        Tasks = [.. tasks.Values];
        try
        {
            Rewrite();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException && File.Exists(path))
        {
            // A full disk must not keep the daemon from starting. The next change writes a new file.
            TaskLog.StoreFailed(logger, path, e.Message);
        }

        _writer = Task.Run(WriteAsync);
    }

    /// <summary>The tasks from the file when it was opened, with their last known status.</summary>
    public IReadOnlyList<SwarmTask> Tasks { get; }

    /// <summary>Opens the file in a directory; creates both if they do not exist.</summary>
    /// <exception cref="InvalidDataException">
    /// The file is corrupt or has another format; the message names the file and the offset.
    /// </exception>
    /// <exception cref="IOException">The file cannot be read or created.</exception>
    public static TaskStore Open(string directory, ILogger logger)
    {
        WholeFile.MakeOwnerOnlyDirectory(directory);
        string path = Path.Combine(directory, FileName);
        var tasks = new Dictionary<string, SwarmTask>(StringComparer.Ordinal);
        if (File.Exists(path))
        {
            byte[] content = File.ReadAllBytes(path);
            int whole = TaskRecords.Read(content, path, tasks);
            if (whole < content.Length)
            {
                TaskLog.TornTailTruncated(logger, path, content.Length - whole);
            }
        }

        return new TaskStore(path, tasks, logger);
    }

    /// <summary>Stores new tasks and removes others. Completes when both are on disk.</summary>
    /// <exception cref="IOException">The tasks could not be written.</exception>
    public async Task PutAsync(IReadOnlyCollection<SwarmTask> given, IReadOnlyCollection<string> removed, CancellationToken ct)
    {
        if (given.Count + removed.Count == 0)
        {
            return;
        }

        var change = new Change(given, removed, null, null, new(TaskCreationOptions.RunContinuationsAsynchronously));
        await _changes.Writer.WriteAsync(change, ct);
        await change.Done!.Task;
    }

    /// <summary>
    /// Stores a status soon, without waiting for it. If it is lost, a restarted agent continues from the previous status with the same
    /// result.
    /// </summary>
    public ValueTask PutStatusAsync(string taskId, TaskStatus status, CancellationToken ct) =>
        _changes.Writer.WriteAsync(new Change([], [], taskId, status, null), ct);

    public async ValueTask DisposeAsync()
    {
        _changes.Writer.TryComplete();
        await _writer;
        _file?.Dispose();
    }

    private async Task WriteAsync()
    {
        var batch = new List<Change>();
        var frames = new List<ReadOnlyMemory<byte>>();
        while (await _changes.Reader.WaitToReadAsync())
        {
            int sizeBytes = 0;
            batch.Clear();
            frames.Clear();
            while (sizeBytes < MaxBatchSizeBytes && _changes.Reader.TryRead(out Change? change))
            {
                batch.Add(change);
                sizeBytes += Collect(change, frames);
            }

            IOException? failure = Write(frames, sizeBytes);
            foreach (Change change in batch)
            {
                if (failure is null)
                {
                    change.Done?.SetResult();
                }
                else
                {
                    change.Done?.SetException(failure);
                }
            }
        }
    }

    private int Collect(Change change, List<ReadOnlyMemory<byte>> frames)
    {
        int before = frames.Count;
        foreach (SwarmTask task in change.Given)
        {
            byte[] frame = TaskRecords.Given(task);
            bool known = _live.TryGetValue(task.Id, out (byte[] Task, byte[] Status) live);
            Keep(task.Id, (frame, known ? live.Status : TaskRecords.StatusOf(task.Id, task.Status ?? new TaskStatus())));
            frames.Add(frame);
        }

        foreach (string id in change.Removed)
        {
            if (_live.Remove(id, out (byte[] Task, byte[] Status) live))
            {
                _liveSizeBytes -= live.Task.Length + live.Status.Length;
                frames.Add(TaskRecords.Removed(id));
                if (TaskRecords.BarsDowngrade(live.Task))
                {
                    // The next write makes a new file, without that record.
                    _file?.Dispose();
                    _file = null;
                }
            }
        }

        if (change.StatusOf is { } taskId && _live.TryGetValue(taskId, out (byte[] Task, byte[] Status) known2))
        {
            byte[] frame = TaskRecords.StatusOf(taskId, change.Status!);
            Keep(taskId, (known2.Task, frame));
            frames.Add(frame);
        }

        int sizeBytes = 0;
        for (int i = before; i < frames.Count; i++)
        {
            sizeBytes += frames[i].Length;
        }

        return sizeBytes;
    }

    private void Keep(string id, (byte[] Task, byte[] Status) live)
    {
        if (_live.TryGetValue(id, out (byte[] Task, byte[] Status) before))
        {
            _liveSizeBytes -= before.Task.Length + before.Status.Length;
        }

        _live[id] = live;
        _liveSizeBytes += live.Task.Length + live.Status.Length;
    }

    private IOException? Write(List<ReadOnlyMemory<byte>> frames, int sizeBytes)
    {
        if (frames.Count == 0)
        {
            return null;
        }

        try
        {
            if (_file is null || _sizeBytes + sizeBytes > Math.Max(MinRewriteSizeBytes, 4 * _liveSizeBytes))
            {
                Rewrite();
                return null;
            }

            RandomAccess.Write(_file, frames, _sizeBytes);
            if (Libc.DataSync(_file) != 0)
            {
                throw Libc.Error("fdatasync", _path);
            }

            _sizeBytes += sizeBytes;
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The content of the file is not known now, so the next change writes a new file.
            TaskLog.StoreFailed(_logger, _path, e.Message);
            _file?.Dispose();
            _file = null;
            return e as IOException ?? new IOException(e.Message, e);
        }
    }

    private void Rewrite()
    {
        _file?.Dispose();
        _file = null;
        using var content = new MemoryStream();
        content.Write(TaskRecords.Header);
        foreach ((byte[] task, byte[] status) in _live.Values)
        {
            content.Write(task);
            content.Write(status);
        }

        WholeFile.Write(_path, content.GetBuffer().AsSpan(0, (int)content.Length));
        _file = File.OpenHandle(_path, FileMode.Open, FileAccess.Write, FileShare.Read);
        _sizeBytes = content.Length;
    }

    private sealed record Change(
        IReadOnlyCollection<SwarmTask> Given,
        IReadOnlyCollection<string> Removed,
        string? StatusOf,
        TaskStatus? Status,
        TaskCompletionSource? Done);
}
