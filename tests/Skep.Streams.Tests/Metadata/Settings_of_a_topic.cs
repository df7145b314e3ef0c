using System.Collections.Immutable;
using Skep.Streams.Metadata;

namespace Skep.Streams.Tests.Metadata;

/// <summary>What topics can be told, by Kafka's names.</summary>
public sealed class Settings_of_a_topic
{
    [Fact]
    public void Are_those_that_tools_know()
    {
        string[] names = [.. KnownSetting.All.Select(static s => s.Name)];
        Assert.Equal(33, names.Length);
        Assert.Equal(names.Order(StringComparer.Ordinal), names);
        Assert.All(KnownSetting.All, static s => Assert.NotEmpty(s.Documentation));
    }

    /// <summary>Tools read all settings, and write them back.</summary>
    [Fact]
    public void Take_their_own_defaults() => Assert.All(
        KnownSetting.All.Where(static s => s.Default.Length > 0), static s => Assert.Null(KnownSetting.Refusal(s.Name, s.Default)));

    [Theory]
    [InlineData("retention.ms", "-1")]
    [InlineData("retention.bytes", "-2")]
    [InlineData("cleanup.policy", "")]
    [InlineData("min.insync.replicas", "2")]
    [InlineData("segment.bytes", "1048576")]
    [InlineData("compression.type", "zstd")]
    [InlineData("message.timestamp.type", "LogAppendTime")]
    [InlineData("min.cleanable.dirty.ratio", "0.25")]
    [InlineData("follower.replication.throttled.replicas", "0:1,1:2")]
    public void Take_values_of_their_type(string name, string value) => Assert.Null(KnownSetting.Refusal(name, value));

    [Theory]
    [InlineData("retention.hours", "1", "not a topic setting")]
    [InlineData("retention.ms", "-2", "at least -1")]
    [InlineData("retention.ms", "1 day", "type long")]
    [InlineData("retention.ms", "", "type long")]
    [InlineData("min.insync.replicas", "0", "at least 1")]
    [InlineData("max.message.bytes", "3000000000", "type int")]
    [InlineData("segment.bytes", "1048575", "at least 1048576")]
    [InlineData("preallocate", "yes", "type boolean")]
    [InlineData("min.cleanable.dirty.ratio", "half", "type double")]
    [InlineData("message.timestamp.type", "Now", "CreateTime or LogAppendTime")]
    public void Refuse_others_and_say_why(string name, string value, string why) => Assert.Contains(why, KnownSetting.Refusal(name, value));

    /// <summary>To take and ignore them would lose data, or what the user relies on.</summary>
    [Theory]
    [InlineData("cleanup.policy", "compact,archive")]
    [InlineData("remote.storage.enable", "true")]
    [InlineData("unclean.leader.election.enable", "true")]
    public void Refuse_what_they_could_not_keep(string name, string value) => Assert.Contains("because", KnownSetting.Refusal(name, value));

    [Fact]
    public void Keep_records_for_a_week_if_nothing_else_is_given()
    {
        TopicSettings settings = TopicSettings.Default;

        Assert.Equal((TimeSpan.FromDays(7), null), (settings.Retention, settings.RetentionBytes));
        Assert.Equal((1_048_588, 1L << 30), (settings.MaxBatchBytes, settings.Log.SegmentBytes));
        Assert.Equal((TimeSpan.FromHours(1), TimeSpan.MaxValue), (settings.MaxAhead, settings.MaxBehind));
        Assert.False(settings.HasBrokerTimes || settings.Log.IsLazy);
    }

    [Fact]
    public void Keep_records_for_ever_if_that_is_wanted()
    {
        Assert.Null(Of(("retention.ms", "-1")).Retention);
        Assert.Equal(TimeSpan.MaxValue, Of(("retention.ms", "9223372036854775807")).Retention);
        Assert.Equal(0, Of(("retention.bytes", "0")).RetentionBytes);
    }

    [Fact]
    public void Have_records_on_disk_before_they_count_unless_more_may_be_lost()
    {
        Assert.False(Of(("flush.messages", "1")).Log.IsLazy);
        TopicSettings lazy = Of(("flush.messages", "1000"), ("flush.ms", "500"));
        Assert.Equal((true, TimeSpan.FromMilliseconds(500)), (lazy.Log.IsLazy, lazy.FlushTime));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 1)]
    [InlineData(3, 2)]
    [InlineData(5, 2)]
    public void Want_two_in_sync_replicas_where_there_are_three(int replicas, int min)
    {
        Assert.Equal(min, TopicSettings.Default.MinInSync(replicas));
        Assert.Equal(1, Of(("min.insync.replicas", "1")).MinInSync(replicas));
    }

    private static TopicSettings Of(params (string Name, string Value)[] given) =>
        new(given.ToImmutableSortedDictionary(static g => g.Name, static g => g.Value, StringComparer.Ordinal));
}
