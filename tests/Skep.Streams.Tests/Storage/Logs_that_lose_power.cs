namespace Skep.Streams.Tests.Storage;

/// <summary>Random work on a disk that keeps of what was not synced what chance decides. A seed replays any run.</summary>
public sealed class Logs_that_lose_power
{
    [Fact]
    [Slow]
    public void Have_all_that_was_on_disk_and_nothing_that_was_truncated()
    {
        const int TruncatesBeforeItsListedStart = 51268649, SalvagesAfterATruncation = 90782810, ListsNoSegment = 47025766;
        const int SalvagesPartOfWhatWasTruncated = 24990838, TruncatesASegmentThatBeganAtItsListedStart = 42933553;
        int[] regressions =
        [
            TruncatesBeforeItsListedStart, SalvagesAfterATruncation, ListsNoSegment, SalvagesPartOfWhatWasTruncated,
            TruncatesASegmentThatBeganAtItsListedStart,
        ];
        Array.ForEach(regressions, static seed => Run(LogWorkload.Ordinary, seed));
        RunSeeds(LogWorkload.Ordinary);
    }

    [Fact]
    [Slow]
    public void Replay_truncations_and_deletions_that_are_older_than_the_partition_list() => RunSeeds(LogWorkload.Dense);

    [Fact]
    [Slow]
    public void Have_all_that_was_flushed_if_the_topic_does_not_sync_each_batch() => RunSeeds(LogWorkload.Dense with { IsLazy = true });

    [Theory]
    [InlineData(3742)]
    [InlineData(11219)]
    public void Replay_a_truncation_within_records_that_are_missing_at_the_start(int seed) =>
        Run(LogWorkload.Dense with { DeletesUnsynced = false }, seed);

    [Fact]
    public void Replay_a_truncation_of_a_log_whose_records_are_all_missing() => Run(LogWorkload.Dense, 99484593);

    [Fact]
    public void Do_not_salvage_the_records_of_a_segment_that_was_emptied_closed_and_written_again() => Run(LogWorkload.Dense, 66566587);

    [Fact]
    public void Do_not_salvage_first_records_that_an_earlier_power_loss_discarded() => Run(LogWorkload.Dense, 37406151);

    [Fact]
    public void Do_not_salvage_the_truncated_records_of_a_deleted_segment() => Run(LogWorkload.Dense, 37078050);

    private static void RunSeeds(LogWorkload workload)
    {
        foreach (int seed in Seeds.Take(Seeds.For(150, 150, 3_000)))
        {
            Run(workload, seed);
        }
    }

    private static void Run(LogWorkload workload, int seed)
    {
        var logs = new LogsOnADisk(seed, workload);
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
