using Skep.Kafka;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Tests.Metadata;

/// <summary>How topics are made, changed and deleted.</summary>
public sealed class Topics_by_the_managers_rules
{
    private readonly ManagersAtWork _managers = new();

    public Topics_by_the_managers_rules() => _managers.StartBrokers(3);

    [Fact]
    public void Begin_with_all_living_replicas_in_sync_and_the_first_one_as_leader()
    {
        _managers.Miss(2);
        _managers.Create("a", 1, [2, 3, 1], [1, 2, 3]);

        Assert.Equal((3, 1), (_managers.Partition(1).Leader, _managers.Partition(1, 1).Leader));
        Assert.Equal([3, 1], _managers.Partition(1).InSync);
        Assert.Equal(ManagersAtWork.Id(1), _managers.State.Find("a")!.Id);
    }

    [Fact]
    public void Are_refused_if_no_broker_of_a_partition_is_alive()
    {
        _managers.Miss(2);

        Assert.Equal(KafkaError.InvalidReplicaAssignment, _managers.Create("a", 1, [1], [2]).Error);
        Assert.Null(_managers.State.Find("a"));
        _managers.Create("b", 2, [1]);
        Assert.Equal(KafkaError.InvalidReplicaAssignment, _managers.Add(2, 1, [2]).Error);
        Assert.Single(_managers.State.Find("b")!.Partitions);
    }

    [Fact]
    public void Have_a_name_once()
    {
        _managers.Create("a", 1, [1]);

        Assert.Equal(KafkaError.TopicAlreadyExists, _managers.Create("a", 2, [2]).Error);
        Assert.Equal(ManagersAtWork.Id(1), _managers.State.Find("a")!.Id);
    }

    [Theory]
    [InlineData("")]
    [InlineData(".")]
    [InlineData("..")]
    [InlineData("a b")]
    [InlineData("a/b")]
    [InlineData("ä")]
    [InlineData("orders_new")]
    public void Are_refused_with_bad_or_confusing_names(string name)
    {
        _managers.Create("orders.new", 1, [1]);

        Assert.Equal(KafkaError.InvalidTopic, _managers.Create(name, 2, [1]).Error);
        Assert.Single(_managers.State.Topics);
    }

    [Fact]
    public void Have_names_of_up_to_249_letters()
    {
        Assert.Equal(0, _managers.Create(new string('a', 249), 1, [1]).Error);
        Assert.Equal(KafkaError.InvalidTopic, _managers.Create(new string('a', 250), 2, [1]).Error);
    }

    [Fact]
    public void Are_another_topic_when_they_are_made_again()
    {
        _managers.Create("a", 1, [1], [1]);
        Assert.Equal(0, _managers.Delete(1).Error);
        Assert.Null(_managers.State.Find("a"));
        Assert.Equal(KafkaError.UnknownTopicOrPartition, _managers.Delete(1).Error);

        _managers.Create("a", 2, [2]);

        Assert.Equal(ManagersAtWork.Id(2), _managers.State.Find("a")!.Id);
        Assert.Single(_managers.State.Find("a")!.Partitions);
        Assert.Equal([ManagersAtWork.Id(1)], _managers.State.Deleted);
    }

    [Fact]
    public void Are_remembered_after_their_deletion_the_latest_ones_longest()
    {
        const int Max = 100_000;
        var records = new StreamsRecords();
        records.Records.AddRange(Enumerable.Range(0, Max).Select(
            static i => new StreamsRecord { DeletedTopic = Wire.Bytes(new Guid(i + 2, 0, 0, new byte[8])) }));
        var latest = new StreamsRecords { Records = { new StreamsRecord { DeletedTopic = Wire.Bytes(ManagersAtWork.Id(1)) } } };

        // A manager that begins with a snapshot forgets the same ones.
        StreamsMetadata next = Copy(StreamsMetadata.Empty.With(records)).With(latest);

        Assert.Equal(Max, next.Deleted.Count);
        Assert.Contains(ManagersAtWork.Id(1), next.Deleted);
        Assert.DoesNotContain(ManagersAtWork.Id(2), next.Deleted);
    }

    [Fact]
    public void Grow_by_partitions_and_keep_those_that_they_have()
    {
        _managers.Create("a", 1, [1]);
        PartitionState first = _managers.Partition(1);

        Assert.Equal(0, _managers.Add(1, 1, [2], [3]).Error);

        Assert.Equal([1, 2, 3], _managers.State.Find("a")!.Partitions.Select(static p => p.Leader));
        Assert.Same(first, _managers.Partition(1));
    }

    [Fact]
    public void Do_not_grow_twice_by_one_wish()
    {
        _managers.Create("a", 1, [1]);
        _managers.Add(1, 1, [2]);

        Assert.Equal(KafkaError.InvalidPartitions, _managers.Add(1, 1, [2]).Error);
        Assert.Equal(KafkaError.UnknownTopicOrPartition, _managers.Add(2, 1, [2]).Error);
        Assert.Equal(2, _managers.State.Find("a")!.Partitions.Length);
    }

    [Fact]
    public void Have_settings_that_can_be_changed_one_by_one()
    {
        _managers.Create("a", 1, [1]);
        Change(set: new() { ["retention.ms"] = "1000", ["segment.bytes"] = "2000000" });
        Change(set: new() { ["retention.ms"] = "5000" }, reset: "segment.bytes");

        TopicSettings settings = _managers.State.Find("a")!.Settings;
        Assert.Equal(["retention.ms"], settings.Given.Keys);
        Assert.Equal(TimeSpan.FromSeconds(5), settings.Retention);
        Assert.Single(_managers.State.Find("a")!.Partitions);
    }

    /// <summary>Each change is told to brokers as records, and each state to new ones and in snapshots.</summary>
    [Fact]
    public void Are_the_same_from_a_snapshot_after_whatever_has_happened()
    {
        foreach (int seed in Seeds.Take(20))
        {
            var random = new Random(seed);
            var managers = new ManagersAtWork();
            managers.StartBrokers(4);
            for (int step = 0; step < 150; step++)
            {
                StreamsMetadata before = managers.State;
                DoAnything(managers, random);

                Assert.Equal(managers.State.ToRecords(), Copy(managers.State).ToRecords());
                Check(before, managers.State, $"seed {seed}, step {step}");
            }
        }
    }

    private static void DoAnything(ManagersAtWork managers, Random random)
    {
        byte topic = (byte)random.Next(1, 6);
        int broker = random.Next(1, 5);
        int[] Some() => [.. Enumerable.Range(1, 4).OrderBy(_ => random.Next()).Take(random.Next(1, 4))];
        switch (random.Next(8))
        {
            case 0:
                managers.Create($"topic-{topic}", topic, Some(), Some());
                break;
            case 1:
                managers.Delete(topic);
                break;
            case 2:
                managers.Add(topic, 2, Some());
                break;
            case 3:
                byte directory = (byte)(random.Next(5) == 0 ? 9 : broker);
                managers.Start($"node {broker}", directory, random.Next(5) == 0 ? 0 : managers.EpochOf(broker));
                break;
            case 4:
                managers.Miss(broker);
                break;
            case 5:
                managers.ChangeInSync(topic, random.Next(3), Some());
                break;
            default:
                managers.Serve(broker);
                break;
        }
    }

    private static void Check(StreamsMetadata before, StreamsMetadata now, string where)
    {
        foreach (Topic topic in now.Topics.Values)
        {
            for (int i = 0; i < topic.Partitions.Length; i++)
            {
                PartitionState state = topic.Partitions[i];
                Assert.True(
                    state.Leader == PartitionState.NoLeader ? !state.InSync.Any(now.IsAlive)
                        : state.InSync.Contains(state.Leader) && now.IsAlive(state.Leader),
                    $"{where}: {state.Leader} leads {topic.Name}-{i}, and [{string.Join(", ", state.InSync)}] are in sync");
                Assert.True(state.InSync.All(state.Replicas.Contains), $"{where}: more are in sync than there are replicas");
                if (before.Find(topic.Id)?.Partitions.ElementAtOrDefault(i) is { } former && former != state)
                {
                    Assert.True(
                        state.Version > former.Version && (state.Leader == former.Leader || state.LeaderEpoch > former.LeaderEpoch),
                        $"{where}: {former} became {state}");
                }
            }
        }
    }

    private static StreamsMetadata Copy(StreamsMetadata state) =>
        StreamsMetadata.Empty.With(new StreamsRecords { IsWhole = true, Records = { state.ToRecords() } });

    private void Change(Dictionary<string, string> set, params string[] reset)
    {
        var command = new ChangeSettings { Topic = Wire.Bytes(ManagersAtWork.Id(1)), Reset = { reset } };
        command.Set.Add(set);
        Assert.Equal(0, _managers.Do(new StreamsCommand { Settings = command }).Error);
    }
}
