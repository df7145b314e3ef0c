using System.CommandLine;
using System.Globalization;
using Skep.Kafka;
using Skep.Kafka.Client;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Swarmctl.Sketches;

namespace Swarmctl.Streams;

/// <summary><c>streams groups|lag|reset</c>.</summary>
internal static class GroupCommands
{
    private const short OffsetFetchVersion = 7;
    private const string UnknownState = "Dead";
    private static readonly Argument<string[]> Group = CommandFactory.Words("GROUP");
    private static readonly Option<string> To = CommonFlags.Text(
        "--to", "New position: beginning, end, an offset, or a timestamp such as 2026-01-31T12:00:00Z");
    private static readonly Option<string[]> Topics = CommonFlags.List("--topic", "Topic to reset (default: all with committed offsets)");

    public static Command List() => StreamsRun.Command("groups", "List consumer groups", ListAsync);

    public static Command Lag() => StreamsRun.Command("lag", "Show a consumer group's lag per partition", LagAsync, Group);

    public static Command Reset() => StreamsRun.Command(
        "reset", "Reset a consumer group's offsets. Its members must be stopped first", ResetAsync, Group, To, Topics);

    /// <summary>A group's committed offsets, with the end offsets of the partitions.</summary>
    public static async Task<List<PartitionLag>> ReadAsync(StreamsRun run, string group, CancellationToken ct)
    {
        OffsetFetchResponse committed = await run.Kafka.SendAsync<OffsetFetchResponse>(
            await run.Kafka.CoordinatorAsync(group, ct), new OffsetFetchRequest { GroupId = group }, OffsetFetchVersion, ct);
        KafkaErrors.ThrowIfError(committed.ErrorCode, null, group);
        Dictionary<(string, int), string> owners = await OwnersAsync(run, group, ct);
        var lags = new List<PartitionLag>();
        foreach (OffsetTopic topic in committed.Topics.OrderBy(static t => t.Name, StringComparer.Ordinal))
        {
            FoundOffsets ends = await run.Kafka.Offsets.FindAsync(await run.Kafka.TopicAsync(topic.Name, ct), OffsetLookup.End, ct);
            if (ends.WhyMissing is { } reason)
            {
                run.Around.Warn($"the lag of {group} may be larger: {reason}");
            }
            lags.AddRange(topic.Partitions.OrderBy(static p => p.Index).Select(p => new PartitionLag(
                topic.Name, p.Index, p.Offset, ends.Known.GetValueOrDefault(p.Index, p.Offset),
                    owners.GetValueOrDefault((topic.Name, p.Index), ""))));
        }
        return lags;
    }

    private static async Task ListAsync(StreamsRun run, CancellationToken ct)
    {
        const short ListVersion = 4, DescribeVersion = 5;
        var groups = new List<ListedGroup>();
        foreach (MetadataBroker broker in (await run.Kafka.MetadataAsync([], ct)).Brokers)
        {
            groups.AddRange(
                (await run.Kafka.SendAsync<ListGroupsResponse>(broker.NodeId, new ListGroupsRequest(), ListVersion, ct)).Groups);
        }
        DescribeGroupsResponse described = await run.Kafka.SendAsync<DescribeGroupsResponse>(
            new DescribeGroupsRequest { Groups = [.. groups.Select(static g => g.GroupId)] }, DescribeVersion, ct);
        var listed = new List<(DescribedGroup Group, long Lag)>();
        foreach (DescribedGroup group in described.Groups)
        {
            listed.Add((group, (await ReadAsync(run, group.GroupId, ct)).Sum(static l => l.Lag)));
        }
        if (run.Json)
        {
            run.WriteJsonList(listed, static (w, g) =>
            {
                w.WriteString("name", g.Group.GroupId);
                w.WriteString("state", g.Group.State);
                w.WriteNumber("members", g.Group.Members.Length);
                w.WriteNumber("lag", g.Lag);
            });
            return;
        }
        TabText table = TabText.ForList().Header("Name", "State", "Members", "Lag");
        listed.ForEach(g => table.Line($"{g.Group.GroupId}\t{g.Group.State}\t{g.Group.Members.Length}\t{g.Lag}"));
        run.Output.Write(table);
    }

    private static async Task LagAsync(StreamsRun run, CancellationToken ct)
    {
        string group = run.Words(Group, 1, 1, "GROUP")[0];
        List<PartitionLag> lags = await ReadAsync(run, group, ct);
        if (lags.Count == 0 && (await DescribeAsync(run, group, ct)).State == UnknownState)
        {
            throw new UserException($"there is no consumer group '{group}': see swarmctl streams groups");
        }
        if (run.Json)
        {
            run.WriteJsonList(lags, static (w, l) =>
            {
                w.WriteString("topic", l.Topic);
                w.WriteNumber("partition", l.Partition);
                w.WriteNumber("committed", l.Committed);
                w.WriteNumber("end", l.End);
                w.WriteNumber("lag", l.Lag);
                w.WriteString("member", l.Member);
            });
            return;
        }
        TabText table = TabText.ForList().Header("Topic", "Partition", "Committed", "End", "Lag", "Member");
        lags.ForEach(l => table.Line($"{l.Topic}\t{l.Partition}\t{l.Committed}\t{l.End}\t{l.Lag}\t{l.Member}"));
        run.Output.Write(table);
    }

    private static async Task ResetAsync(StreamsRun run, CancellationToken ct)
    {
        const short Version = 7;
        string group = run.Words(Group, 1, 1, "GROUP --to POSITION")[0];
        string to = run.Flags.GetValue(To)
            ?? throw new UserException("--to is missing: expected beginning, end, an offset, or a timestamp");
        string[] topics = run.Flags.GetValue(Topics) is { Length: > 0 } given
            ? given
            : [.. (await ReadAsync(run, group, ct)).Select(static l => l.Topic).Distinct()];
        if (topics.Length == 0)
        {
            throw new UserException($"{group} has no committed offsets: specify a topic with --topic");
        }
        foreach (string name in topics)
        {
            Dictionary<int, long> places = (await run.Kafka.Offsets.FindAsync(await run.Kafka.TopicAsync(name, ct), to, ct)).All();
            var request = new OffsetCommitRequest
            {
                GroupId = group,
                Topics = [new CommitTopic
                {
                    Name = name,
                    Partitions = [.. places.Select(static p => new CommitPartition { Index = p.Key, Offset = p.Value })],
                }],
            };
            OffsetCommitResponse response = await run.Kafka.SendAsync<OffsetCommitResponse>(
                await run.Kafka.CoordinatorAsync(group, ct), request, Version, ct);
            short error = response.Topics.SelectMany(static t => t.Partitions).Select(static p => p.ErrorCode).FirstOrDefault(
                static e => e != 0);
            KafkaErrors.ThrowIfError(error == KafkaError.UnknownMemberId ? KafkaError.NonEmptyGroup : error, null, group);
            foreach ((int partition, long offset) in places.OrderBy(static p => p.Key))
            {
                run.Output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{name}, partition {partition}: {offset}"));
            }
        }
    }

    private static async Task<DescribedGroup> DescribeAsync(StreamsRun run, string group, CancellationToken ct)
    {
        const short Version = 5;
        return (await run.Kafka.SendAsync<DescribeGroupsResponse>(
            await run.Kafka.CoordinatorAsync(group, ct), new DescribeGroupsRequest { Groups = [group] }, Version, ct)).Groups[0];
    }

    // Which member reads which partition. Groups of other types, such as Kafka Connect's, have assignments in formats of their own.
    private static async Task<Dictionary<(string, int), string>> OwnersAsync(StreamsRun run, string group, CancellationToken ct)
    {
        var owners = new Dictionary<(string, int), string>();
        DescribedGroup described = await DescribeAsync(run, group, ct);
        foreach (DescribedMember member in described.Members.Where(m => described.ProtocolType == "consumer" && m.Assignment.Length > 0))
        {
            string owner = $"{member.ClientId} at {member.ClientHost.TrimStart('/')}";
            try
            {
                PartitionsOf(member).ForEach(partition => owners[partition] = owner);
            }
            catch (KafkaFormatException e)
            {
                // Brokers store whatever a client sends.
                run.Around.Warn($"{group}: the assignment of {KeyText.Printable(owner)} is malformed: {e.Message}");
            }
        }
        return owners;
    }

    private static List<(string Topic, int Partition)> PartitionsOf(DescribedMember member)
    {
        var assigned = new List<(string, int)>();
        var reader = new KafkaReader(member.Assignment);
        reader.Int16();
        for (int topics = reader.Int32(); topics > 0; topics--)
        {
            string topic = reader.Text(isFlexible: false);
            for (int partitions = reader.Int32(); partitions > 0; partitions--)
            {
                assigned.Add((topic, reader.Int32()));
            }
        }
        return assigned;
    }
}

/// <summary>A consumer group's lag in one partition.</summary>
internal sealed record PartitionLag(string Topic, int Partition, long Committed, long End, string Member)
{
    public long Lag => Math.Max(0, End - Math.Max(0, Committed));
}
