namespace Skep.Streams.Tests.Storage;

/// <summary>Random work on a disk that keeps of what was not synced what chance decides. A seed replays any run.</summary>
public sealed class Logs_that_lose_power
{
    [Fact]
    [Slow]
    public void Have_all_that_was_on_disk_and_nothing_that_was_truncated()
    {
        const int TruncatesBeforeItsListedStart = 51268649, SalvagesAfterATruncation = 90782810, ListsNoSegment = 47025766;
        const int SalvagesPartOfWhatWasTruncated = 24990838;
        int[] regressions = [TruncatesBeforeItsListedStart, SalvagesAfterATruncation, ListsNoSegment, SalvagesPartOfWhatWasTruncated];
        foreach (int seed in Seeds.Take(Seeds.For(150, 150, 3_000)).Concat(regressions))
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
