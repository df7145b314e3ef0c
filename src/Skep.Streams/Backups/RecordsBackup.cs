using System.Buffers;
using Skep.Api;
using Skep.Streams.Groups;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Backups;

/// <summary>
/// Writes one backup. Its moment is a position in the coordinator's log: it has the groups' offsets from there, and exactly the
/// transactions that had committed by then. So an application that is restored from it processes each record once.
/// </summary>
internal sealed class RecordsBackup(StreamsService streams, TimeProvider time, Stream output)
{
    private const int FlushBytes = 256 * 1024;
    private const int MaxConcurrentRequests = 64;

    private static readonly TimeSpan MarkersTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MarkersPollInterval = TimeSpan.FromMilliseconds(20);

    private readonly PartitionLeaders _leaders = new(streams, time);
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly List<string> _pastMoment = [];
    private readonly List<string> _lackingUnread = [];
    private readonly HashSet<string> _withRecords = [];

    /// <inheritdoc cref="IStreamsRecords.BackUpAsync"/>
    public async Task<VolumeStepResult> WriteAsync(StreamsSelection selection, CancellationToken ct)
    {
        StreamsMetadata metadata = streams.Metadata;
        IEnumerable<string> visible = metadata.Names.Keys
            .Where(name => !RestoreRules.IsStaged(name) && (!metadata.Find(name)!.IsReplaced || selection.Topics.Contains(name)));
        List<string> names = TopicSelection.Among(visible, selection, "the cluster");
        List<Topic> topics = names.ConvertAll(name => metadata.Find(name)!);

        Dictionary<PartitionId, CopiedRecords> before = await DescribeAsync(topics, ct);
        CoordinatorState moment = streams.Coordinator;
        await WaitForMarkersAsync(moment, [.. topics.Select(static topic => topic.Id)], ct);
        Dictionary<PartitionId, CopiedRecords> after = await DescribeAsync(topics, ct);

        HashSet<long> open = [.. moment.Transactions.Active.Values.Where(static e => e.Open is not null).Select(static e => e.Open.Number)];
        bool WasDecided(long number) => number <= moment.Index && !open.Contains(number);
        PartitionBackup Open(PartitionId id) => after.TryGetValue(id, out CopiedRecords? later)
            ? new(_leaders, id, before[id], later.HighWatermark, WasDecided)
            : throw new TopicDeletedException();
        ILookup<Guid, BackedUpGroup> groups = GroupsByTopic(moment);

        RecordsFormat.WriteMagic(_buffer);
        Write(new() { Contents = new() { CreatedMs = time.GetUtcNow().ToUnixTimeMilliseconds(), Topics = { names } } });

        // Short topics come first. Kafka Streams deletes the records of its repartition topics soon after it has read them.
        ILookup<Guid, long> lengths = before.ToLookup(static p => p.Key.Topic, static p => p.Value.HighWatermark - p.Value.Start);
        List<string> complete = [];
        foreach (Topic topic in topics.OrderBy(topic => lengths[topic.Id].Sum()))
        {
            complete.AddRange(await TryWriteTopicAsync(topic, metadata.Defaults, Open, groups[topic.Id], ct) ? [topic.Name] : []);
        }

        _ = TopicSelection.Among(complete, selection, "the cluster");
        List<string> warnings = [.. Warnings()];
        warnings.ForEach(warning => Write(new() { Warning = warning }));
        Write(new() { IsComplete = true });
        await FlushAsync(ct);
        return new() { Warnings = { warnings }, TopicsWithRecords = { complete.Where(_withRecords.Contains) } };
    }

    private IEnumerable<string> Warnings()
    {
        if (_pastMoment.Count > 0)
        {
            yield return "these topics were compacted during the backup, and may be ahead of the others: "
                + UserText.List(_pastMoment.Distinct());
        }

        if (_lackingUnread.Count > 0)
        {
            yield return "records that a group had yet to read were deleted during the backup, so it lacks them: "
                + UserText.List(_lackingUnread.Distinct());
        }
    }

    private static ILookup<Guid, BackedUpGroup> GroupsByTopic(CoordinatorState moment) => (
        from stored in moment.Groups.OrderBy(static stored => stored.Key, StringComparer.Ordinal)
        from ofTopic in stored.Value.Offsets.GroupBy(static offset => offset.Key.Topic, static offset => offset.Value)
        let offsets = ofTopic.Select(static o => new BackedUpOffset { Index = o.Index, Offset = o.Offset, Metadata = o.Metadata })
        select (Topic: ofTopic.Key, Group: new BackedUpGroup { Name = stored.Key, Offsets = { offsets } }))
        .ToLookup(static found => found.Topic, static found => found.Group);

    private static BackedUpTopic Describe(Topic topic, ClusterDefaults defaults) => new()
    {
        Name = topic.Name,
        Partitions = topic.Partitions.Length,
        ReplicationFactor = topic.Partitions[0].ReplicationFactor,
        Settings = { topic.Settings.Given },
        Inherited =
        {
            // The built-in value of min.insync.replicas depends on the replicas.
            MirrorRules.Settings.Concat(defaults.ForTopic(TopicSettings.MinInSyncName) is null ? [] : [TopicSettings.MinInSyncName])
                .Except(topic.Settings.Given.Keys).ToDictionary(static name => name, defaults.ValueForTopic),
        },
        MinNextOffset = topic.Partitions.Max(static state => state.MinNextOffset),
    };

    // False if it was deleted meanwhile.
    private async Task<bool> TryWriteTopicAsync(
        Topic topic,
        ClusterDefaults defaults,
        Func<PartitionId, PartitionBackup> open,
        IEnumerable<BackedUpGroup> groups,
        CancellationToken ct)
    {
        ILookup<int, long> positions = groups.SelectMany(static group => group.Offsets).ToLookup(static o => o.Index, static o => o.Offset);
        Write(new() { Topic = Describe(topic, defaults) });
        try
        {
            for (int index = 0; index < topic.Partitions.Length; index++)
            {
                PartitionBackup partition = open(new PartitionId(topic.Id, index));
                Write(new() { PartitionStart = partition.Position });
                while (!partition.IsDone)
                {
                    await partition.CopyAsync(_buffer, ct);
                    await (_buffer.WrittenCount >= FlushBytes ? FlushAsync(ct) : Task.CompletedTask);
                }

                Write(new() { PartitionEnd = partition.Position });
                _withRecords.UnionWith(partition.HasRecords ? [topic.Name] : []);
                _pastMoment.AddRange(partition.HasPassedMoment ? [topic.Name] : []);
                _lackingUnread.AddRange(positions[index].Any(offset => offset < partition.DeletedBefore) ? [topic.Name] : []);
            }

            groups.ToList().ForEach(group => Write(new() { Group = group }));
            return true;
        }
        catch (TopicDeletedException)
        {
            Write(new() { IsDeleted = true });
            return false;
        }
    }

    // The partitions of deleted topics are left out.
    private async Task<Dictionary<PartitionId, CopiedRecords>> DescribeAsync(List<Topic> topics, CancellationToken ct)
    {
        Dictionary<PartitionId, CopiedRecords> described = [];
        IEnumerable<PartitionId> all = topics.SelectMany(static t => t.Partitions.Select((_, index) => new PartitionId(t.Id, index)));
        foreach (PartitionId[] some in all.Chunk(MaxConcurrentRequests))
        {
            CopiedRecords?[] responses = await Task.WhenAll(some.Select(TryDescribeAsync));
            foreach ((PartitionId id, CopiedRecords? response) in some.Zip(responses).Where(static pair => pair.Second is not null))
            {
                described[id] = response!;
            }
        }

        return described;

        async Task<CopiedRecords?> TryDescribeAsync(PartitionId id)
        {
            try
            {
                return await _leaders.SendAsync(id, new CopyRecords(), ct);
            }
            catch (TopicDeletedException)
            {
                return null;
            }
        }
    }

    private async Task WaitForMarkersAsync(CoordinatorState moment, HashSet<Guid> topics, CancellationToken ct)
    {
        bool LacksMarker(TransactionalProducer then) => streams.Transactions.Table.Find(then.Id) is { } now
            && now.Decided?.Number == then.Decided.Number
            && streams.Transactions.View(now).MissingMarkers.Any(partition => topics.Contains(Wire.Id(partition.Topic)));
        List<TransactionalProducer> committed = [.. moment.Transactions.Active.Values.Where(static e => e.Decided?.IsCommit == true)];
        for (long started = time.GetTimestamp(); committed.Find(LacksMarker) is { } waiting;)
        {
            if (time.GetElapsedTime(started) > MarkersTimeout)
            {
                throw new IOException($"transaction {UserText.Short(waiting.Id)} cannot complete its commit; see swarmctl streams why");
            }

            await Task.Delay(MarkersPollInterval, time, ct);
        }
    }

    private void Write(RecordsEntry entry) => RecordsFormat.Write(_buffer, entry);

    private async Task FlushAsync(CancellationToken ct)
    {
        await output.WriteAsync(_buffer.WrittenMemory, ct);
        _buffer.ResetWrittenCount();
    }
}
