using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;

namespace Skep.Router.Monitoring;

/// <summary>
/// Appends a line for each request to a file, in the Combined Log Format followed by the host, the task and the duration. A slow or full
/// disk loses lines, and never delays a request. The file is opened for each batch, so it can be rotated without a signal.
/// </summary>
internal sealed class AccessLog : IAsyncDisposable
{
    private const int MaxQueuedChars = 4_000_000, MaxFieldChars = 2048;
    private const UnixFileMode Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;

    private static readonly TimeSpan BatchPause = TimeSpan.FromMilliseconds(50), StopTimeout = TimeSpan.FromSeconds(2);

    private static readonly FileStreamOptions Appending =
        new() { Mode = FileMode.Append, Access = FileAccess.Write, Share = FileShare.ReadWrite, UnixCreateMode = Mode };

    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private readonly string _path;
    private readonly RouterLog _log;
    private readonly Task _writing;
    private int _queuedChars;
    private volatile bool _hasOverflowed;

    public AccessLog(string path, RouterLog log)
    {
        (_path, _log) = (path, log);
        _writing = Task.Run(WriteAsync);
    }

    /// <summary>Why lines are being lost; null if none are.</summary>
    public string? Problem { get; private set; }

    public void Add(in RequestRecord request, HttpContext http)
    {
        IHeaderDictionary headers = http.Request.Headers;
        string line = string.Create(
            CultureInfo.InvariantCulture,
            $"{request.Client} - - [{request.Time:dd/MMM/yyyy:HH:mm:ss} +0000] \"{Escape(request.Method)} {Escape(request.Target)} "
            + $"{http.Request.Protocol}\" {request.Status} {http.Response.ContentLength?.ToString(CultureInfo.InvariantCulture) ?? "-"} "
            + $"\"{Escape(headers.Referer.ToString())}\" \"{Escape(headers.UserAgent.ToString())}\" \"{Escape(request.Host)}\" "
            + $"\"{Escape(request.Task ?? "")}\" {(long)request.Duration.TotalMilliseconds}ms\n");
        if (Volatile.Read(ref _queuedChars) > MaxQueuedChars)
        {
            _hasOverflowed = true;
            return;
        }
        Interlocked.Add(ref _queuedChars, line.Length);
        _lines.Writer.TryWrite(line);
    }

    public async ValueTask DisposeAsync()
    {
        _lines.Writer.TryComplete();
        await _writing.WaitAsync(StopTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // As nginx does. A client cannot end a field or a line, and so cannot get another address banned.
    private static string Escape(string text)
    {
        static bool IsPlain(char c) => c is >= ' ' and <= '~' and not ('"' or '\\');
        if (text.Length <= MaxFieldChars && text.All(IsPlain))
        {
            return text.Length == 0 ? "-" : text;
        }
        return string.Concat(text.Take(MaxFieldChars).Select(static c => IsPlain(c) ? $"{c}" : $"\\x{(byte)c:X2}"));
    }

    private async Task WriteAsync()
    {
        do
        {
            string? problem = Append();
            if (problem is not null && problem != Problem)
            {
                _log.Problem(problem);
            }
            Problem = problem;
            await Task.Delay(BatchPause);
        }
        while (await _lines.Reader.WaitToReadAsync());
    }

    private string? Append()
    {
        var batch = new StringBuilder();
        while (batch.Length < MaxQueuedChars && _lines.Reader.TryRead(out string? line))
        {
            batch.Append(line);
        }
        Interlocked.Add(ref _queuedChars, -batch.Length);
        (bool hasOverflowed, _hasOverflowed) = (_hasOverflowed, false);
        try
        {
            using var file = new FileStream(_path, Appending);
            file.Write(Encoding.ASCII.GetBytes(batch.ToString()));
            return hasOverflowed ? $"the access log {_path} loses lines, because its disk is too slow" : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"the access log cannot be written: {e.Message}";
        }
    }
}
