namespace Skep.Streams.Tests.Storage;

/// <summary>Random work on a disk that keeps of what was not synced what chance decides. A seed replays any run.</summary>
public sealed class Logs_that_lose_power
{
    [Fact]
    [Slow]
    public void Have_all_that_was_on_disk_and_nothing_that_was_truncated()
    {
        foreach (int seed in Seeds.Take(150))
        {
            var logs = new LogsOnADisk(seed);
            for (int step = 0; step < 300; step++)
            {
                try
                {
                    logs.Next();
                }
                catch (Exception e)
                {
                    throw new InvalidOperationException($"seed {seed}, step {step}: {e.Message}", e);
                }
            }
        }
    }
}
