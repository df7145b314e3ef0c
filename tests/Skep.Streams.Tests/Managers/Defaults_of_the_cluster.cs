using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Metadata;
using Skep.Streams.Tests.Groups;
using Skep.V1;

namespace Skep.Streams.Tests.Managers;

/// <summary>The settings of the whole cluster, which Kafka's clients know as those of brokers.</summary>
public sealed class Defaults_of_the_cluster
{
    private const sbyte Broker = 4, OfTopic = 1, OfCluster = 3, BuiltIn = 5;

    private readonly ManagersForClients _managers = new();

    [Fact]
    public async Task Decide_the_size_of_new_topics()
    {
        await SetAsync("num.partitions", "6");
        await SetAsync("default.replication.factor", "2");

        CreatedTopic created = await _managers.CreateAsync("a");

        Assert.Equal((0, 6, 2), (created.ErrorCode, created.NumPartitions, created.ReplicationFactor));
    }

    [Fact]
    public async Task Include_those_for_durability_and_compaction_in_any_spelling_that_Kafka_takes()
    {
        _managers.Rules.Do(new StreamsCommand { SetLevel = StreamsLevel.Fourth });
        await _managers.CreateAsync("a");

        await SetAsync("min.insync.replicas", "3");
        await SetAsync("log.cleanup.policy", "compact");
        await SetAsync("log.message.timestamp.type", "LogAppendTime");
        await SetAsync("unclean.leader.election.enable", "False");

        TopicSettings settings = SettingsOf("a");
        Assert.Equal((3, 1, false, true), (settings.MinInSync(3), settings.MinInSync(1), settings.Deletes, settings.HasBrokerTimes));
    }

    [Fact]
    public async Task Hold_at_once_for_every_topic_without_a_value_of_its_own()
    {
        await _managers.CreateAsync("follows");
        await _managers.CreateAsync("own", new CreateConfig { Name = "retention.ms", Value = "1000" });

        await SetAsync("log.retention.ms", "5000");
        await SetAsync("log.retention.bytes", "7");
        await SetAsync("log.roll.ms", "3000");
        await SetAsync("log.segment.bytes", "2000000");
        await SetAsync("message.max.bytes", "100");
        await _managers.CreateAsync("later");

        Assert.All([SettingsOf("follows"), SettingsOf("later")], static s => Assert.Equal(
            (TimeSpan.FromSeconds(5), 7, TimeSpan.FromSeconds(3), 2_000_000, 100),
            (s.Retention, s.RetentionBytes, s.Log.SegmentTime, s.Log.SegmentBytes, s.MaxBatchBytes)));
        Assert.Equal((TimeSpan.FromSeconds(1), 100), (SettingsOf("own").Retention, SettingsOf("own").MaxBatchBytes));

        await SetAsync("log.retention.ms", null);

        Assert.Equal(TimeSpan.FromDays(7), SettingsOf("follows").Retention);
    }

    [Fact]
    public async Task Are_in_snapshots()
    {
        await _managers.CreateAsync("a");
        await SetAsync("log.retention.ms", "-1");

        StreamsMetadata restored = StreamsMetadata.Empty.With(
            new StreamsRecords { IsWhole = true, Records = { _managers.State.ToRecords() } });

        Assert.Null(restored.Find("a")!.Settings.Retention);
        Assert.Empty(restored.Find("a")!.Settings.Given);
    }

    [Fact]
    public async Task Are_described_with_where_each_value_comes_from()
    {
        await SetAsync("log.retention.ms", "5000");
        await _managers.CreateAsync("a", new CreateConfig { Name = "retention.ms", Value = "1000" });
        var request = new DescribeConfigsRequest { IncludeSynonyms = true };
        StreamsMetadata now = _managers.State;

        Assert.Equal(
            [("retention.ms", "1000", OfTopic), ("log.retention.ms", "5000", OfCluster), ("retention.ms", "604800000", BuiltIn)],
            ConfigTexts.Of(now.Find("a")!, now.Defaults, ["retention.ms"], request)[0].Synonyms.Select(
                static s => (s.Name, s.Value!, s.Source)));
        Assert.Equal("log.retention.ms", Assert.Single(ConfigTexts.OfDefaultBroker(now, null, request)).Name);
        Assert.Equal("3", ConfigTexts.OfBroker(now, ["default.replication.factor"], request)[0].Value);
        Assert.All(ConfigTexts.OfBroker(now, null, request), static c => Assert.Null(ClusterDefaults.Find(c.Name)!.Refusal(c.Value!)));
    }

    [Fact]
    public async Task Can_forbid_the_deletion_of_topics()
    {
        await _managers.CreateAsync("a");
        await SetAsync("delete.topic.enable", "false");

        DeleteTopicsResponse deleted = await _managers.AskAsync<DeleteTopicsResponse>(5, new DeleteTopicsRequest { TopicNames = ["a"] });

        Assert.Equal(KafkaError.TopicDeletionDisabled, deleted.Responses[0].ErrorCode);
        Assert.NotNull(_managers.State.Find("a"));
    }

    [Fact]
    public async Task Bound_the_session_timeouts_of_group_members()
    {
        await SetAsync("group.min.session.timeout.ms", "1000");
        await SetAsync("group.max.session.timeout.ms", "2000");
        var group = new GroupAtWork { Defaults = _managers.State.Defaults };

        Assert.Equal(
            [KafkaError.InvalidSessionTimeout, KafkaError.MemberIdRequired, KafkaError.MemberIdRequired, KafkaError.InvalidSessionTimeout],
            ((int[])[999, 1000, 2000, 2001]).Select(ms => group.Join(sessionMs: ms).Value.ErrorCode));
    }

    [Theory]
    [InlineData("num.partitions", "10001", "from 1 to 10000")]
    [InlineData("log.retention.ms", "1d", "log.retention.ms = 1d: expected a value of type long")]
    [InlineData("auto.create.topics.enable", "no", "type boolean")]
    [InlineData("group.max.session.timeout.ms", "5999", "must not exceed")]
    [InlineData("num.io.threads", "2", "expected one of auto.create.topics.enable")]
    [InlineData("log.retention.hours", null, "not a cluster default")]
    public async Task Refuse_wrong_names_and_values(string name, string? value, string why)
    {
        IncrementallyAltered refused = await AlterAsync(name, value);

        Assert.Equal(KafkaError.InvalidConfig, refused.ErrorCode);
        Assert.Contains(why, refused.ErrorMessage);
        Assert.Empty(_managers.State.Defaults.Given);
    }

    [Fact]
    public async Task Cannot_differ_between_brokers()
    {
        await SetAsync("num.partitions", "6");

        Assert.Contains("--entity-default", (await AlterAsync("num.partitions", "2", broker: "1")).ErrorMessage);
        Assert.Equal(0, (await AlterAsync("num.partitions", null, broker: "1")).ErrorCode);
        Assert.Equal(6, _managers.State.Defaults.Partitions);
    }

    [Fact]
    public async Task Are_all_replaced_by_the_older_call()
    {
        await SetAsync("num.partitions", "6");
        AlterConfig[] configs = [new AlterConfig { Name = "log.retention.ms", Value = "1" }];

        await _managers.AskAsync<AlterConfigsResponse>(
            2, new AlterConfigsRequest { Resources = [new AlterResource { ResourceType = Broker, ResourceName = "", Configs = configs }] });

        Assert.Equal(["log.retention.ms"], _managers.State.Defaults.Given.Keys);
    }

    [Fact]
    public async Task Wait_for_the_end_of_an_upgrade()
    {
        _managers.Rules.Do(new StreamsCommand { SetLevel = StreamsLevel.First });

        Assert.Contains("finish the upgrade", (await AlterAsync("num.partitions", "6")).ErrorMessage);

        // One that was proposed before the level fell is skipped, as released managers skip it.
        _managers.Rules.Do(new StreamsCommand { Defaults = new ChangeSettings { Set = { ["num.partitions"] = "6" } } });
        Assert.Empty(_managers.State.Defaults.Given);
    }

    [Theory]
    [InlineData("leader.replication.throttled.rate")]
    [InlineData("follower.replication.throttled.rate")]
    [InlineData("replica.alter.log.dirs.io.max.bytes.per.second")]
    public async Task Accept_the_throttles_of_the_reassignment_tool_at_any_level(string name)
    {
        _managers.Rules.Do(new StreamsCommand { SetLevel = StreamsLevel.First });

        Assert.Equal(0, (await AlterAsync(name, "1000000", broker: "2")).ErrorCode);
        Assert.Equal(0, (await AlterAsync(name, null, broker: "2")).ErrorCode);
    }

    [Fact]
    public async Task Need_a_permission_for_the_cluster()
    {
        _managers.LogInWith("alice", StreamsOperation.All, StreamsResource.Topic, Acl.All);
        Assert.Equal(KafkaError.ClusterAuthorizationFailed, (await AlterAsync("num.partitions", "6")).ErrorCode);

        _managers.LogInWith("alice", StreamsOperation.AlterConfigs, StreamsResource.Cluster, Acl.ClusterName);
        Assert.Equal(0, (await AlterAsync("num.partitions", "6")).ErrorCode);
    }

    private TopicSettings SettingsOf(string topic) => _managers.State.Find(topic)!.Settings;

    private async Task SetAsync(string name, string? value) => Assert.Null((await AlterAsync(name, value)).ErrorMessage);

    // Without a value, the setting is reset.
    private async Task<IncrementallyAltered> AlterAsync(string name, string? value, string broker = "")
    {
        IncrementalConfig[] configs = [new IncrementalConfig { Name = name, Value = value, Operation = (sbyte)(value is null ? 1 : 0) }];
        var request = new IncrementalAlterConfigsRequest
        {
            Resources = [new IncrementalResource { ResourceType = Broker, ResourceName = broker, Configs = configs }],
        };
        return (await _managers.AskAsync<IncrementalAlterConfigsResponse>(1, request)).Responses[0];
    }
}
