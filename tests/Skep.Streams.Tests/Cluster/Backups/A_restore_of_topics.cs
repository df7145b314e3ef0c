using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Tests.Brokers;

namespace Skep.Streams.Tests.Cluster.Backups;

[Slow]
public sealed class A_restore_of_topics
{
    private const string Topic = "topic1";

    [Fact]
    public void Brings_back_offsets_settings_and_groups_in_a_smaller_cluster_with_other_defaults()
    {
        (byte[] backup, List<string> records) = ([], []);
        WithRecords(cluster =>
        {
            cluster.Restore(cluster.BackUp(), new() { Prefix = "not-" });
            cluster.ClientOf(1).DeleteBefore(Topic, 2);
            (backup, records) = (cluster.BackUp(), cluster.RecordsOf(Topic, start: 2));
        });

        SimulatedCluster.Run(seed: 0, brokers: 1, cluster =>
        {
            cluster.Managers.Propose(new() { Defaults = new() { Set = { ["log.retention.bytes"] = "1" } } });
            cluster.Scheduler.Run(1);

            Assert.Contains(
                "got fewer replicas", Assert.Single(cluster.Restore(backup, new() { Topics = { Topic } })), StringComparison.Ordinal);

            Assert.Equal([Topic], cluster.Managers.Metadata.Names.Keys);
            Assert.Equal(records, cluster.RecordsOf(Topic, start: 2));
            Assert.Equal(KafkaError.OffsetOutOfRange, cluster.ClientOf(1).Fetch(Topic, 1).Result().ErrorCode);
            Assert.Equal(3, cluster.ClientOf(1).OffsetOf("billing", Topic));
            TopicSettings settings = cluster.Managers.Metadata.Find(Topic)!.Settings;
            Assert.Equal((TimeSpan.FromHours(1), null, 1), (settings.Retention, settings.RetentionBytes, settings.MinInSync(1)));
        });
    }

    [Fact]
    public void Keeps_the_replaced_records_and_gives_new_ones_offsets_that_were_never_used() => WithRecords(cluster =>
    {
        byte[] backup = cluster.BackUp();
        long lost = cluster.ClientOf(1).Produce(Topic, Batches.Of("lost", "tail")).Result().BaseOffset;
        List<string> replaced = cluster.RecordsOf(Topic);
        Assert.Contains("add --replace", Assert.Throws<IOException>(() => cluster.Restore(backup)).Message, StringComparison.Ordinal);

        string warning = Assert.Single(cluster.Restore(backup, new() { Replace = true }));

        Assert.Equal(replaced[..^1], cluster.RecordsOf(Topic));
        string kept = Assert.Single(cluster.Managers.Metadata.Names.Keys, static name => name != Topic);
        Assert.Contains(kept, warning, StringComparison.Ordinal);
        Assert.Equal(replaced, cluster.RecordsOf(kept));
        AssertNextRecordReachesConsumerAt(cluster, lost + 2);
    });

    [Fact]
    public void Sends_a_running_producer_away_from_the_replaced_topic() => WithRecords(cluster =>
    {
        cluster.Restore(cluster.BackUp(), new() { Replace = true });

        var byId = new ProduceTopic { TopicId = cluster.Partitions[0].Id.Topic, Partitions = [new() { Records = Batches.Of("late") }] };
        ProduceResponse? response = cluster.ClientOf(1).Ask<ProduceResponse>(13, new ProduceRequest { Acks = -1, Topics = [byId] });

        Assert.Equal(KafkaError.UnknownTopicId, response.Result().ErrorCode);
    });

    [Fact]
    public void Stops_before_it_fills_a_disk() => WithRecords(cluster =>
    {
        byte[] backup = cluster.BackUp();
        cluster[2].Disk.BallastBytes = cluster[2].Disk.Capacity.FreeBytes - cluster[2].Disk.Capacity.MarginBytes - 30_000;
        cluster.Scheduler.Run(15);

        IOException failure = Assert.Throws<IOException>(() => cluster.Restore(backup, new() { Prefix = "copy-" }));

        Assert.StartsWith("broker 2 (broker 2) has too little free space", failure.Message);
    });

    [Fact]
    public void Stops_before_it_fills_a_disk_whose_broker_has_not_reported_yet() => WithRecords(cluster =>
    {
        byte[] backup = cluster.BackUp();
        foreach (SimulatedDisk disk in Enumerable.Range(1, 3).Select(id => cluster[id].Disk))
        {
            disk.BallastBytes = disk.Capacity.FreeBytes - disk.Capacity.MarginBytes - (disk.Capacity.MarginBytes / 16);
        }

        IOException failure = Assert.Throws<IOException>(() => cluster.Restore(backup, new() { Prefix = "copy-" }));

        Assert.Matches($@"^partition copy-{Topic}-0 on broker \d \(broker \d\): the broker has too little free space", failure.Message);
        Assert.Equal(0, cluster.ClientOf(1).Produce(Topic, Batches.Of("more")).Result().ErrorCode);
    });

    [Fact]
    public void Is_like_an_unclean_election_in_that_lost_offsets_are_not_used_again() => WithRecords(cluster =>
    {
        ModelPartition partition = cluster.Partitions[0];
        cluster[3].Kill();
        long lost = cluster.ClientOf(1).Produce(Topic, Batches.Of("lost", "tail")).Result().BaseOffset;
        cluster[2].Kill();
        cluster[1].Kill();
        cluster.Managers.Propose(
            new() { Settings = new() { Topic = Wire.Bytes(partition.Id.Topic), Set = { ["min.insync.replicas"] = "1" } } });
        cluster[3].Start();
        cluster.Scheduler.Run(8);

        StreamsMetadata now = cluster.Managers.Metadata;
        cluster.Managers.Propose(cluster.Managers.Leader.Service.Reports.ElectLongest(now, now.Find(Topic)!, 0)!);
        cluster.Scheduler.Run(1);

        AssertNextRecordReachesConsumerAt(cluster, lost + 2);
    });

    [Theory]
    [InlineData("ends too early")]
    [InlineData("expected an intact batch")]
    public void Changes_nothing_if_the_backup(string fault) => WithRecords(cluster =>
    {
        byte[] backup = cluster.BackUp();
        byte[] broken = fault == "ends too early" ? backup[..^1] : [.. backup];
        broken[broken.AsSpan().IndexOf("record 4"u8)] ^= (byte)(fault == "ends too early" ? 0 : 1);

        Assert.Contains(fault, Assert.Throws<IOException>(() => cluster.Restore(broken, new() { Replace = true })).Message);

        MetadataTopic listed = Assert.Single(cluster.ClientOf(1).Ask<MetadataResponse>(12, new MetadataRequest())!.Topics);
        Assert.Equal((Topic, cluster.Partitions[0].Id.Topic), (listed.Name, listed.TopicId));
        Assert.Equal(KafkaError.TopicAuthorizationFailed, cluster.ClientOf(1).Fetch(RestoreRules.StagedName(Topic), 0).Result().ErrorCode);
        cluster.Restore(backup, new() { Prefix = "copy-" });
        Assert.Equal(["copy-topic1", Topic], cluster.Managers.Metadata.Names.Keys);
    });

    [Fact]
    public void Gives_a_user_no_topic_under_another_name_that_is_denied_to_them() => WithRecords(cluster =>
    {
        var allowance = new Acl(StreamsResource.Topic, Acl.All, IsPrefix: false, Acl.All, Acl.All, StreamsOperation.Read, IsDenial: false);
        Acl denial = allowance with { Name = "topic", IsPrefix = true, IsDenial = true };
        cluster.Managers.Propose(new() { Acls = new() { Add = { allowance.ToMessage(), denial.ToMessage() }, Close = true } });
        byte[] backup = cluster.BackUp();

        cluster.Restore(backup, new() { Replace = true });
        cluster.Restore(backup, new() { Prefix = "copy-" });

        IEnumerable<short> errors =
            cluster.Managers.Metadata.Names.Keys.Select(name => cluster.ClientOf(name).Fetch(name, 0).Result().ErrorCode);
        Assert.Equal(Enumerable.Repeat(KafkaError.TopicAuthorizationFailed, 3), errors);
    });

    [Fact]
    public void Warns_of_records_that_have_expired_and_its_advice_keeps_them() => WithRecords(cluster =>
    {
        cluster.Create([1, 2, 3], ("retention.ms", "5000"));
        cluster.ClientOf(1).Produce("topic2", Batches.Of("old"));
        byte[] backup = cluster.BackUp("topic2");
        cluster.Scheduler.Run(6);

        Assert.EndsWith("--replace --config retention.ms=-1", Assert.Single(cluster.Restore(backup, new() { Prefix = "copy-" })));

        cluster.Restore(backup, new() { Prefix = "copy-", Replace = true, Settings = { ["retention.ms"] = "-1" } });
        cluster.Scheduler.Run(60);
        Assert.Equal(["0: old"], cluster.RecordsOf("copy-topic2"));
    });

    // The consumer has stored its offset elsewhere, and must neither be reset nor skip anything.
    private static void AssertNextRecordReachesConsumerAt(SimulatedCluster cluster, long stored)
    {
        SimulatedClient client = cluster.ClientOf(Topic);
        Assert.Equal(0, client.Fetch(Topic, stored).Result().ErrorCode);

        long next = client.Produce(Topic, Batches.Of("new")).Result().BaseOffset;

        Assert.InRange(next, PartitionState.OffsetsOfLostTail, 2 * PartitionState.OffsetsOfLostTail);
        Assert.Equal([$"{next}: new"], cluster.RecordsOf(Topic, stored));
    }

    private static void WithRecords(Action<SimulatedCluster> test) => SimulatedCluster.ForSeeds(2, brokers: 3, cluster =>
    {
        cluster.Create([1, 2, 3], ("retention.ms", "3600000"), ("min.insync.replicas", "2"));
        SimulatedClient client = cluster.ClientOf(1);
        Assert.All(Enumerable.Range(0, 5), i => Assert.Equal(i, client.Produce(Topic, Batches.Of($"record {i}")).Result().BaseOffset));
        Assert.Equal(0, client.Commit("billing", Topic, 3));
        test(cluster);
    });
}
