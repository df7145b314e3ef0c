using System.Diagnostics.CodeAnalysis;

namespace Skep.Router.Middlewares;

/// <summary>Runs a router's password checks one at a time, and limits the failing ones to a quarter of one core.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose wait handle is never used holds no resource.")]
internal sealed class PasswordChecks(TimeProvider time)
{
    private const int PauseFactor = 3;

    private readonly SemaphoreSlim _turn = new(1);
    private long _failedAt;
    private TimeSpan _pause;

    public async Task<bool> RunAsync(Func<bool> check)
    {
        await _turn.WaitAsync();
        try
        {
            if (_pause > TimeSpan.Zero && _pause - time.GetElapsedTime(_failedAt) is { Ticks: > 0 } remaining)
            {
                await Task.Delay(remaining, time);
            }
            long startedAt = time.GetTimestamp();
            bool isAccepted = check();
            _failedAt = time.GetTimestamp();
            _pause = isAccepted ? TimeSpan.Zero : time.GetElapsedTime(startedAt, _failedAt) * PauseFactor;
            return isAccepted;
        }
        finally
        {
            _turn.Release();
        }
    }
}
