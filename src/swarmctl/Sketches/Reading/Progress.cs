using System.Diagnostics;

namespace Swarmctl.Sketches.Reading;

/// <summary>Shows on standard error how much was read, if that is a terminal.</summary>
internal sealed class Progress : IDisposable
{
    private static readonly TimeSpan Every = TimeSpan.FromMilliseconds(200);

    private readonly long _startZxid = Stopwatch.GetTimestamp();
    private readonly TextWriter _writer;
    private readonly long _totalBytes;
    private readonly Timer? _timer;
    private long _bytes;
    private bool _shown;

    /// <summary>Starts to show progress.</summary>
    /// <param name="writer">Standard error.</param>
    /// <param name="show">Whether to show anything.</param>
    /// <param name="totalBytes">The size of the input; 0 if it is unknown.</param>
    public Progress(TextWriter writer, bool show, long totalBytes)
    {
        _writer = writer;
        _totalBytes = totalBytes;
        _timer = show ? new Timer(static p => ((Progress)p!).Show(), this, Every, Every) : null;
    }

    public void Add(int count) => Interlocked.Add(ref _bytes, count);

    public void Dispose()
    {
        if (_timer is null)
        {
            return;
        }
        using var stopped = new ManualResetEvent(false);
        if (_timer.Dispose(stopped))
        {
            stopped.WaitOne();
        }
        if (_shown)
        {
            _writer.Write("\r\e[K");
        }
    }

    private void Show()
    {
        long read = Interlocked.Read(ref _bytes);
        double rate = read / Stopwatch.GetElapsedTime(_startZxid).TotalSeconds / 1e6;
        string part = _totalBytes > 0 ? $"{100.0 * read / _totalBytes:0} %, " : "";
        _writer.Write($"\r\e[K{part}{read / 1e6:N0} MB read, {rate:N0} MB/s");
        _shown = true;
    }
}
