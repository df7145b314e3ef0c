namespace Skep.Streams.Tests.Cluster;

/// <summary>The real broker under random faults, against a model of the log. SKEP_STREAMS_SEED replays a run.</summary>
[Slow]
public sealed class Brokers_in_a_storm
{
    [Fact]
    public void Serve_exactly_what_they_acknowledged_and_take_writes_soon_after_the_faults_end()
    {
        int acknowledged = 0, runs = 0;
        SimulatedCluster.ForSeeds(60, brokers: 4, cluster =>
        {
            Run(cluster);
            (acknowledged, runs) = (acknowledged + cluster.Partitions.Sum(static p => p.Acknowledged), runs + 1);
        });

        Assert.InRange(acknowledged, 50 * runs, int.MaxValue);
    }

    [Fact]
    public void Do_not_count_a_salvaged_log_as_in_sync_while_it_is_copied_again() =>
        SimulatedCluster.Replay(seed: 1795482, brokers: 4, Run);

    [Fact]
    public void Do_not_store_the_retry_of_an_unavailable_batch_again() => SimulatedCluster.Replay(seed: 63956670, brokers: 4, Run);

    [Fact]
    public void Find_repaired_records_by_their_time_after_a_crash() => SimulatedCluster.Replay(seed: 42932098, brokers: 4, Run);

    [Fact]
    public void Let_a_deletion_wait_for_a_replica_that_is_joining_the_in_sync_replicas() =>
        SimulatedCluster.Replay(seed: 79580826, brokers: 4, Run);

    [Fact]
    public void Keep_a_deletion_that_the_longest_log_forgot_in_a_salvage() => SimulatedCluster.Replay(seed: 42011059, brokers: 4, Run);

    [Fact]
    public void May_skip_corrupt_records_that_an_earlier_leader_had_deleted() => SimulatedCluster.Replay(seed: 72660502, brokers: 4, Run);

    [Theory]
    [InlineData(72660647)]
    [InlineData(81000337)]
    public void Elect_another_suspect_replica_when_the_longest_log_is_lost_too(int seed) => SimulatedCluster.Replay(seed, brokers: 4, Run);

    [Theory]
    [InlineData(6007649)]
    [InlineData(6009558)]
    public void Lose_nothing_when_the_operator_elects_another_log_than_a_salvaged_one(int seed) =>
        SimulatedCluster.Run(seed, brokers: 4, Run);

    [Fact]
    public void Do_not_take_a_log_with_a_corrupt_last_epoch_for_the_longest() => SimulatedCluster.Run(seed: 7002505, brokers: 4, Run);

    [Fact]
    public void Repair_a_batch_that_spans_two_missing_ranges() => SimulatedCluster.Run(seed: 8000696, brokers: 4, Run);

    [Theory]
    [InlineData(8001354)]
    [InlineData(43357806)]
    public void May_get_a_lost_batch_back_after_its_retry_was_stored(int seed) => SimulatedCluster.Run(seed, brokers: 4, Run);

    [Fact]
    public void Do_the_same_with_the_same_seed()
    {
        var logs = new List<string>();
        for (int run = 0; run < 2; run++)
        {
            SimulatedCluster.Run(seed: 7, brokers: 4, cluster =>
            {
                Run(cluster);
                logs.Add($"{cluster.Scheduler.Events}\n{string.Join('\n', cluster.Log.Lines)}");
            });
        }

        Assert.Equal(logs[0], logs[1]);
    }

    private static void Run(SimulatedCluster cluster)
    {
        cluster.Create([1, 2, 3]);
        cluster.Create([2, 3, 4], ("retention.bytes", "4000"), ("segment.ms", "3000")).Expires = true;

        new Storm(cluster).Run(seconds: 70);

        cluster.Heal();
        cluster.ElectAsAdvised();
        cluster.Partitions.ForEach(static p => p.Write(batches: 1, withinSeconds: 16));
        cluster.Partitions.ForEach(static p => p.CheckAllReplicas());
    }
}
