using Skep.Kafka;
using Skep.Streams.Transactions;
using Skep.V1;

namespace Skep.Streams.Tests.Cluster;

/// <summary>KIP-890: a batch adds its partition, and each end raises the producer's epoch.</summary>
[Slow]
public sealed class A_transaction_of_version_2
{
    [Fact]
    public void Does_not_take_a_late_batch_of_the_previous_one() => WithOpen((cluster, producer) =>
    {
        Action deliver = producer.DelayProduce(0, "late");
        Assert.Equal(0, producer.Do(static p => p.EndAsync(commit: false)));
        Assert.Equal(0, producer.Do(static p => p.ProduceAsync(0, "second")));

        deliver();
        cluster.Scheduler.Run(1);

        Assert.Equal(0, producer.Do(static p => p.EndAsync(commit: true)));
        Assert.Equal(["second"], new CommittedReader(cluster, 0).ReadToEnd());
    });

    [Theory]
    [InlineData(true, "first")]
    [InlineData(false, "second")]
    public void Is_not_ended_by_a_late_EndTxn_of_the_previous_one(bool commitsFirst, string read) => WithOpen((cluster, producer) =>
    {
        Action deliver = producer.DelayEnd(commitsFirst);
        Assert.Equal(0, producer.Do(p => p.EndAsync(commitsFirst)));
        Assert.Equal(0, producer.Do(static p => p.ProduceAsync(0, "second")));

        deliver();
        cluster.Scheduler.Run(1);

        Assert.Equal(0, producer.Do(p => p.EndAsync(!commitsFirst)));
        Assert.Equal([read], new CommittedReader(cluster, 0).ReadToEnd());
    });

    [Fact]
    public void That_has_timed_out_cannot_commit_and_its_producer_continues_after_an_abort() => WithOpen((cluster, producer) =>
    {
        cluster.Scheduler.Run(8);

        Assert.Equal(KafkaError.TransactionAbortable, producer.Do(static p => p.EndAsync(commit: true)));
        Assert.Equal(0, producer.Do(static p => p.EndAsync(commit: false)));
        Assert.Equal(0, producer.Do(static p => p.ProduceAsync(0, "second")));
        Assert.Equal(0, producer.Do(static p => p.EndAsync(commit: true)));
        Assert.Equal(["second"], new CommittedReader(cluster, 0).ReadToEnd());
    });

    [Fact]
    public void Does_not_begin_with_its_second_batch() => WithOpen((cluster, _) =>
    {
        var producer = new SimulatedProducer(cluster, "b") { IsVersion2 = true };
        Assert.Equal(0, producer.Do(static p => p.InitAsync()));
        producer.DelayProduce(0, "never arrives");

        Assert.Equal(KafkaError.OutOfOrderSequence, producer.Do(static p => p.ProduceAsync(0, "second")));
    });

    [Fact]
    public void Is_aborted_by_a_successor_which_fences_its_producer() => WithOpen((cluster, producer) =>
    {
        Assert.Equal(0, new SimulatedProducer(cluster, "a") { IsVersion2 = true }.Do(static p => p.InitAsync()));

        Assert.Equal(KafkaError.ProducerFenced, producer.Do(static p => p.EndAsync(commit: false)));
        Assert.Empty(new CommittedReader(cluster, 0).ReadToEnd());
    });

    [Fact]
    public void That_exhausts_the_epochs_continues_under_a_new_producer_id()
    {
        var last = new ProducerEpoch { Id = 7, Epoch = TransactionRules.FinalEpoch - 1 };
        var open = new OpenTransaction { Number = 1, IsVersion2 = true, Partitions = { new PartitionKey() } };
        TransactionTable table = TransactionTable.Empty.With(new() { Id = "a", Producer = last.Clone(), Open = open });
        var end = new TransactionCommand { Id = "a", Producer = last, End = true, IsVersion2 = true, UnusedProducerId = 8 };

        TransactionOutcome ended = TransactionRules.Apply(table, end, index: 2);
        TransactionOutcome repeated = TransactionRules.Apply(ended.Table, new(end) { UnusedProducerId = 9 }, index: 3);

        Assert.Equal((0, 0), (ended.Error, repeated.Error));
        Assert.Equal(new ProducerEpoch { Id = 8 }, repeated.Table.Find("a")!.Producer);
        Assert.Equal(new ProducerEpoch { Id = 7, Epoch = TransactionRules.FinalEpoch }, repeated.Table.Find("a")!.Decided.Producer);
    }

    private static void WithOpen(Action<SimulatedCluster, SimulatedProducer> test) => SimulatedCluster.ForSeeds(2, brokers: 3, cluster =>
    {
        cluster.Create([1, 2, 3]);
        var producer = new SimulatedProducer(cluster, "a") { TimeoutMs = 5_000, IsVersion2 = true };
        Assert.Equal(0, producer.Do(static p => p.InitAsync()));
        Assert.Equal(0, producer.Do(static p => p.ProduceAsync(0, "first")));
        test(cluster, producer);
    });
}
