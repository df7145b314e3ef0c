namespace Skep.Streams.Tests.Storage;

/// <summary>Random work on a disk that keeps of what was not synced what chance decides. A seed replays any run.</summary>
public sealed class Logs_that_lose_power
{
    [Fact]
    public void Have_all_that_was_on_disk_and_nothing_that_was_truncated()
    {
        for (int seed = 0; seed < 150; seed++)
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
