using Skep.Api;
using Swarmctl.Connection;

namespace Swarmctl.Volumes;

/// <summary>Shows on standard error how much of an import was sent: in place on a terminal, and otherwise as a line now and then.</summary>
internal sealed class ImportProgress(Session s, string volume, long totalBytes) : IDisposable
{
    private const string ClearLine = "\r\e[K";

    private readonly bool _redraws = s.Around.ErrorIsTerminal();
    private long _shownAt = s.Time.GetTimestamp();
    private long _sentBytes;

    public void Add(int bytes)
    {
        _sentBytes += bytes;
        if (s.Time.GetElapsedTime(_shownAt) < TimeSpan.FromSeconds(_redraws ? 0.2 : 10))
        {
            return;
        }
        _shownAt = s.Time.GetTimestamp();
        string line = $"{volume}: {ByteSizes.Format(_sentBytes)} of about {ByteSizes.Format(Math.Max(totalBytes, _sentBytes))} sent";
        s.Errors.Write(_redraws ? ClearLine + line : line + "\n");
    }

    public void Dispose() => s.Errors.Write(_redraws ? ClearLine : "");
}
