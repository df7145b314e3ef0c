using Microsoft.Extensions.Logging;
using Skep.Identity.Keys;

namespace Skep.Node.Managers;

/// <summary>
/// Rotates the Raft log's data key when the key file requests it. The file has the new key before the log uses it, and the old key until
/// the log no longer needs it. So after a crash the file opens all data, and the next start continues the rotation.
/// </summary>
/// <param name="rotate">Re-encrypts the log; returns when nothing on disk needs another key.</param>
internal sealed partial class DataKeyChange(
    NodeKeyFile keys, Func<ReadOnlyMemory<byte>, CancellationToken, Task> rotate, TimeProvider time, ILogger<DataKeyChange> logger)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    public async Task RunAsync(CancellationToken ct)
    {
        while (true)
        {
            Task rewrapped = keys.Rewrapped;
            try
            {
                if (keys.ChangeDataKeys(static k => k.BeginChange()).Pending is not { } next)
                {
                    await rewrapped.WaitAsync(ct);
                    continue;
                }
                await rotate(next, ct);
                keys.ChangeDataKeys(static k => k.EndChange());
                LogChanged(logger);
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                LogNotYet(logger, e.Message, Pause.TotalSeconds);
                await Task.Delay(Pause, time, ct);
            }
        }
    }

    [LoggerMessage(
        EventId = 2241,
        Level = LogLevel.Information,
        Message = "Rotated the Raft log's data key; no data on disk uses the old key")]
    private static partial void LogChanged(ILogger logger);

    [LoggerMessage(
        EventId = 2242,
        Level = LogLevel.Warning,
        Message = "Failed to rotate the Raft log's data key: {Reason}. Retrying in {DelayS} s")]
    private static partial void LogNotYet(ILogger logger, string reason, double delayS);
}
