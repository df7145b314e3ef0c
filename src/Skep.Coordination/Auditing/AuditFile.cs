using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;

namespace Skep.Coordination.Auditing;

/// <summary>
/// The audit log file. Lines are queued and written asynchronously. If the file cannot be written they are lost, and their number is
/// recorded once it can. It is reopened for each batch, so that logrotate can move it at any time without a signal.
/// </summary>
internal sealed partial class AuditFile : IAsyncDisposable
{
    /// <summary>The capacity of the queue.</summary>
    public const int MaxWaiting = 65_536;

    private const int MaxBatch = 4_096;
    private const UnixFileMode Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
    private static readonly TimeSpan NoticeEvery = TimeSpan.FromSeconds(10);
    private readonly string _path;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Channel<string> _lines = Channel.CreateBounded<string>(new BoundedChannelOptions(MaxWaiting) { SingleReader = true });
    private readonly Task _writing;
    private long _lost;
    private long _noticed;

    /// <exception cref="IOException">The file cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">Write permission is missing.</exception>
    public AuditFile(string path, TimeProvider time, ILogger logger)
    {
        (_path, _time, _logger) = (path, time, logger);
        Open().Dispose();
        _writing = Task.Run(WriteAsync);
    }

    /// <summary>Queues a line; never blocks.</summary>
    public void Add(string line)
    {
        if (!_lines.Writer.TryWrite($"{Now()}\t{line}\n"))
        {
            Interlocked.Increment(ref _lost);
        }
    }

    /// <summary>Writes the queued lines.</summary>
    public async ValueTask DisposeAsync()
    {
        _lines.Writer.TryComplete();
        await _writing;
    }

    private string Now() => _time.GetUtcNow().ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);

    private FileStream Open() => new(
        _path,
        new FileStreamOptions
        {
            Mode = FileMode.Append,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite | FileShare.Delete,
            UnixCreateMode = Mode,
            BufferSize = 0,
        });

    private async Task WriteAsync()
    {
        var text = new StringBuilder();
        bool isTorn = false;
        while (await _lines.Reader.WaitToReadAsync())
        {
            text.Clear();
            long lost = Interlocked.Exchange(ref _lost, 0);
            if (lost > 0)
            {
                text.Append(CultureInfo.InvariantCulture, $"{Now()}\toperation=auditLinesLost\tlines={lost}\tresult=failure\n");
            }
            if (isTorn)
            {
                // The last write may have left a partial line.
                text.Insert(0, '\n');
            }
            int count = 0;
            for (; count < MaxBatch && _lines.Reader.TryRead(out string? line); count++)
            {
                text.Append(line);
            }
            try
            {
                FileStream file = Open();
                await using (file)
                {
                    await file.WriteAsync(Encoding.UTF8.GetBytes(text.ToString()));
                }
                isTorn = false;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                isTorn = true;
                Interlocked.Add(ref _lost, lost + count);
                Notice(e.Message);
            }
        }
    }

    private void Notice(string reason)
    {
        if (_noticed == 0 || _time.GetElapsedTime(_noticed) > NoticeEvery)
        {
            _noticed = _time.GetTimestamp();
            LogLost(_logger, _path, reason, Interlocked.Read(ref _lost));
        }
    }

    [LoggerMessage(
        EventId = 2407,
        Level = LogLevel.Error,
        Message = "Cannot write the audit log {File}: {Reason}; {Lost} lines lost so far. The log records the gap when it recovers")]
    private static partial void LogLost(ILogger logger, string file, string reason, long lost);
}
