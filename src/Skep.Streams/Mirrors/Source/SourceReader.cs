using System.Net;
using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.Streams.Metadata;

namespace Skep.Streams.Mirrors.Source;

/// <summary>Reads one <see cref="SourceSnapshot"/>.</summary>
/// <param name="selects">Whether the mirror copies a topic.</param>
/// <param name="requiresStable">Whether offsets that a transaction is about to commit count as a failure.</param>
internal sealed class SourceReader(SourceClient client, Func<string, bool> selects, bool requiresStable)
{
    private const int MaxGroups = 100_000;
    private const int MaxPerRequest = 500;
    private const sbyte ReadUncommitted = 0, ReadCommitted = 1;

    private readonly Dictionary<string, SourceGroup> _groups = [];
    private readonly HashSet<DnsEndPoint> _unreachable = [];
    private string? _groupsFailure;

    /// <exception cref="IOException">No broker responds.</exception>
    public async Task<SourceSnapshot> ReadAsync(CancellationToken ct)
    {
        // Offsets name their topics, so they are read first: the ids that follow show whether a topic was recreated before.
        foreach (DnsEndPoint broker in SourceClient.BrokersOf(await client.MetadataAsync([], ct)).Values)
        {
            await TryAsync(broker, () => ReadGroupsAsync(broker, ct));
        }

        MetadataResponse metadata = await client.MetadataAsync(null, ct);
        if (metadata.Topics.Any(static t => t.Name == "__consumer_offsets" && t.Partitions.Any(static p => p.LeaderId < 0)))
        {
            _groupsFailure ??= "a partition of __consumer_offsets has no leader";
        }

        MetadataTopic[] selected = [.. metadata.Topics.Where(t => t is { IsInternal: false, Name: { } name } && selects(name))];
        Dictionary<string, DescribedResource> settings = await ReadSettingsAsync(selected, ct);
        Dictionary<(string, int), long> starts = await ListOffsetsAsync(metadata, selected, OffsetLookup.Beginning, ReadUncommitted, ct);
        Dictionary<(string, int), long> stableEnds = await ListOffsetsAsync(metadata, selected, OffsetLookup.End, ReadCommitted, ct);
        Dictionary<(string, int), long> ends = await ListOffsetsAsync(metadata, selected, OffsetLookup.End, ReadUncommitted, ct);
        var topics = new SortedDictionary<string, SourceTopic>(StringComparer.Ordinal);
        foreach (MetadataTopic topic in selected)
        {
            string name = topic.Name!;
            DescribedResource? described = settings.GetValueOrDefault(name);
            short error = topic.ErrorCode != 0 ? topic.ErrorCode : described?.ErrorCode ?? KafkaError.UnknownTopicOrPartition;
            topics[name] = new SourceTopic(
                topic.TopicId,
                name,
                [.. topic.Partitions.Select((_, i) => starts.GetValueOrDefault((name, i), -1))],
                [.. topic.Partitions.Select((_, i) => ends.GetValueOrDefault((name, i), -1))],
                [.. topic.Partitions.Select((_, i) => stableEnds.GetValueOrDefault((name, i), -1))],
                (described?.Configs ?? []).Where(static c => c.Value is not null && MirrorRules.Settings.Contains(c.Name))
                    .ToDictionary(static c => c.Name, static c => c.Value!),
                error == 0 ? null : SourceClient.Describe(error));
        }

        return new SourceSnapshot(metadata.ClusterId ?? "", topics, [.. _groups.Values], _groupsFailure);
    }

    // A broker that fails costs one timeout, and the others are still read.
    private async Task TryAsync(DnsEndPoint broker, Func<Task> read)
    {
        try
        {
            await (_unreachable.Contains(broker) ? Task.CompletedTask : read());
        }
        catch (IOException e)
        {
            _unreachable.Add(broker);
            _groupsFailure ??= e.Message;
        }
    }

    // A broker lists the groups that it coordinates.
    private async Task ReadGroupsAsync(DnsEndPoint broker, CancellationToken ct)
    {
        ListGroupsResponse listed =
            await client.SendAsync<ListGroupsResponse>(broker, new ListGroupsRequest { StatesFilter = [] }, ct);
        if (listed.ErrorCode != 0 || _groups.Count + listed.Groups.Length > MaxGroups)
        {
            _groupsFailure ??= listed.ErrorCode != 0 ? SourceClient.Describe(listed.ErrorCode) : $"there are more than {MaxGroups}";
            return;
        }

        HashSet<string> idle = [.. listed.Groups.Where(static g => g.State is "Empty" or "Dead").Select(static g => g.GroupId)];
        foreach (ListedGroup[] some in listed.Groups.Where(static g => g.GroupId.Length > 0).Chunk(MaxPerRequest))
        {
            var request = new OffsetFetchRequest
            {
                Groups = [.. some.Select(static g => new OffsetsGroup { GroupId = g.GroupId, Topics = null })],
                RequireStable = requiresStable,
            };
            foreach (OffsetGroup group in (await client.SendAsync<OffsetFetchResponse>(broker, request, ct)).Groups)
            {
                Add(group, hasMembers: !idle.Contains(group.GroupId));
            }
        }
    }

    private void Add(OffsetGroup group, bool hasMembers)
    {
        OffsetGroupTopic[] topics = [.. group.Topics.Where(t => selects(t.Name))];
        short error = topics.SelectMany(static t => t.Partitions).Select(static p => p.ErrorCode).Prepend(group.ErrorCode)
            .FirstOrDefault(static e => e != 0);
        SourceOffset[] offsets = [.. topics.SelectMany(static t => t.Partitions.Where(static p => p.Offset >= 0).Select(
            p => new SourceOffset(t.Name, p.Index, p.Offset, p.Metadata ?? "")))];
        if (error != 0)
        {
            _groupsFailure ??= $"group {group.GroupId}: {SourceClient.Describe(error)}";
        }
        else if (offsets.Length > 0)
        {
            _groups[group.GroupId] = new SourceGroup(group.GroupId, hasMembers, offsets);
        }
    }

    private async Task<Dictionary<string, DescribedResource>> ReadSettingsAsync(MetadataTopic[] topics, CancellationToken ct)
    {
        const sbyte TopicResource = 2;
        var settings = new Dictionary<string, DescribedResource>();
        foreach (MetadataTopic[] some in topics.Chunk(MaxPerRequest))
        {
            var request = new DescribeConfigsRequest
            {
                Resources = [.. some.Select(static t => new DescribeResource
                {
                    ResourceType = TopicResource,
                    ResourceName = t.Name!,
                    ConfigurationKeys = [.. MirrorRules.Settings],
                })],
            };
            foreach (DescribedResource result in (await client.SendAsync<DescribeConfigsResponse>(client.Contact!, request, ct)).Results)
            {
                settings[result.ResourceName] = result;
            }
        }

        return settings;
    }

    private async Task<Dictionary<(string, int), long>> ListOffsetsAsync(
        MetadataResponse metadata, MetadataTopic[] topics, long timestamp, sbyte isolation, CancellationToken ct)
    {
        var offsets = new Dictionary<(string, int), long>();
        foreach ((int id, DnsEndPoint broker) in SourceClient.BrokersOf(metadata))
        {
            ListOffsetsTopic[] led = [.. topics.Select(t => new ListOffsetsTopic
            {
                Name = t.Name!,
                Partitions = [.. t.Partitions.Where(p => p.LeaderId == id).Select(p =>
                    new ListOffsetsPartition { Index = p.Index, CurrentLeaderEpoch = p.LeaderEpoch, Timestamp = timestamp })],
            }).Where(static t => t.Partitions.Length > 0)];
            await (led.Length == 0 ? Task.CompletedTask : TryAsync(broker, () => ListAsync(broker, led)));
        }

        return offsets;

        async Task ListAsync(DnsEndPoint broker, ListOffsetsTopic[] led)
        {
            var request = new ListOffsetsRequest { IsolationLevel = isolation, Topics = led };
            foreach (ListedTopic topic in (await client.SendAsync<ListOffsetsResponse>(broker, request, ct)).Topics)
            {
                foreach (ListedPartition partition in topic.Partitions.Where(static p => p.ErrorCode == 0))
                {
                    offsets[(topic.Name, partition.Index)] = partition.Offset;
                }
            }
        }
    }
}
