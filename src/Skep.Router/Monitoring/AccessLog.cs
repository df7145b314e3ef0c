using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;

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

    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private readonly string _path;
    private readonly Func<string, SafeFileHandle> _open;
    private readonly RouterLog _log;
    private readonly Task _writing;
    private int _queuedChars;
    private volatile bool _hasOverflowed;

    public AccessLog(string path, Func<string, SafeFileHandle> open, RouterLog log)
    {
        (_path, _open, _log) = (path, open, log);
        _writing = Task.Run(WriteAsync);
    }

    /// <summary>Why lines are being lost; null if none are.</summary>
    public string? Problem { get; private set; }

    public static SafeFileHandle Open(string path) => Descriptors.OpenForAppending(path, Mode);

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
            using SafeFileHandle handle = _open(_path);
            using var file = new FileStream(handle, FileAccess.Write, bufferSize: 0);
            file.Write(Encoding.ASCII.GetBytes(batch.ToString()));
            return hasOverflowed ? $"the access log {_path} loses lines, because its disk is too slow" : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"the access log cannot be written: {e.Message}";
        }
    }
}
