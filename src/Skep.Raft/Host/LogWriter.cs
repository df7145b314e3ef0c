using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Skep.Raft.Consensus;
using Skep.Raft.Log;

namespace Skep.Raft;

/// <summary>
/// Performs a core's writes in order, batching those that arrive while the disk is busy. It waits while the disk is full, because a core's
/// decisions cannot be undone; any other error stops the group.
/// </summary>
internal sealed class LogWriter : IAsyncDisposable
{
    private static readonly TimeSpan FullPause = TimeSpan.FromSeconds(1);

    private readonly ulong _group;
    private readonly RaftLog _log;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Action<ulong, int> _stored;
    private readonly Action<Exception> _failed;
    private readonly CancellationTokenSource _stop = new();
    private readonly Channel<LogWrite> _writes;
    private readonly List<LogWrite> _taken = [];
    private readonly Task _loop;
    private volatile bool _closing;
    private volatile TaskCompletionSource<LogFullException> _untilFull = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="stored">Gets the number of the last durable write, and how many records were written with it.</param>
    /// <param name="failed">Gets the error that stopped the writer.</param>
    public LogWriter(ulong group, RaftLog log, TimeProvider time, ILogger logger, Action<ulong, int> stored, Action<Exception> failed)
    {
        _group = group;
        _log = log;
        _time = time;
        _logger = logger;
        _stored = stored;
        _failed = failed;

        // Bounded by the core, which accepts no proposals or entries while too much is unstored. A write goes from the core's loop straight
        // into the log's queue, and completes on the log's thread: a thread switch costs as much as a third of a sync.
        _writes = Channel.CreateUnbounded<LogWrite>(
            new UnboundedChannelOptions { SingleReader = true, SingleWriter = true, AllowSynchronousContinuations = true });
        _loop = Task.Run(RunAsync);
    }

    /// <summary>Why nothing can be written at present; null when it can.</summary>
    public LogFullException? Full { get; private set; }

    /// <summary>Completes when the disk is full; replaced by a new task once there is space.</summary>
    public Task<LogFullException> UntilFull => _untilFull.Task;

    public void Add(LogWrite write) => _writes.Writer.TryWrite(write);

    /// <summary>Writes what is pending, unless the disk is full, and stops.</summary>
    public async ValueTask DisposeAsync()
    {
        _closing = true;
        _writes.Writer.TryComplete();
        if (Full is not null)
        {
            await _stop.CancelAsync();
        }

        // The caller closes the log next. It must not do that on the log's own thread, where this loop may have ended, since it would wait
        // for itself. So the loop is awaited first, and then the thread is switched.
        await _loop;
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            while (await _writes.Reader.WaitToReadAsync())
            {
                int records = 0;
                _taken.Clear();
                while (_writes.Reader.TryRead(out LogWrite? write))
                {
                    _taken.Add(write);
                    records += write.Entries.Count;
                }

                foreach (IReadOnlyList<LogRecord> step in LogSteps.Of(_group, _taken))
                {
                    await AppendAsync(step);
                }

                _stored(_taken[^1].Sequence, records);
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // What was not written was not acknowledged.
        }
        catch (Exception e)
        {
            _failed(e);
        }
    }

    private async Task AppendAsync(IReadOnlyList<LogRecord> records)
    {
        while (true)
        {
            try
            {
                await _log.AppendAsync(new LogRequest(records, inline: true), CancellationToken.None);
                if (Full is not null)
                {
                    Full = null;
                    _untilFull = new(TaskCreationOptions.RunContinuationsAsynchronously);
                    GroupMessages.SpaceAvailable(_logger, _group);
                }

                return;
            }
            catch (LogFullException e)
            {
                if (Full is null)
                {
                    GroupMessages.Full(_logger, _group, e.Message);
                }

                Full = e;
                _untilFull.TrySetResult(e);
                if (_closing)
                {
                    await _stop.CancelAsync();
                }
            }

            await Task.Delay(FullPause, _time, _stop.Token);
        }
    }
}
