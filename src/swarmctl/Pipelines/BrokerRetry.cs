using Skep.Pipelines.Running;

namespace Swarmctl.Pipelines;

/// <summary>Repeats a command's step for as long as the election of a leader or a coordinator takes.</summary>
internal static class BrokerRetry
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public static async Task RunAsync(Func<Task> stepAsync, TimeProvider time, CancellationToken ct)
    {
        long begin = time.GetTimestamp();
        while (true)
        {
            try
            {
                await stepAsync();
                return;
            }
            catch (Exception e) when (e is IOException or ReplacedException)
            {
                if (time.GetElapsedTime(begin) >= Timeout)
                {
                    throw new IOException(e.Message, e);
                }
                await Task.Delay(Pause, time, ct);
            }
        }
    }
}
