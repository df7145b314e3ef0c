using Skep.Api;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Backups;

/// <summary>The last step of a restore: the staged topics get the offsets of their groups, and then their names.</summary>
/// <param name="createdMs">The time of the backup.</param>
internal sealed class TopicActivation(
    StreamsService streams, TimeProvider time, StreamsSelection selection, List<RestoredTopic> topics, long createdMs)
{
    private const int TopicsPerCommand = 500;
    private const int MaxKeptNameLength = 231;

    // How many records a partition is assumed to have got in each second since the backup, at most.
    private const long LostPerSecond = 10_000;

    public List<string> WarningsOfBackup { get; init; } = [];

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <returns>Warnings.</returns>
    public async Task<List<string>> RunAsync(CancellationToken ct)
    {
        foreach (RestoredTopic topic in selection.Prefix.Length == 0 ? topics : [])
        {
            await ImportOffsetsAsync(topic);
        }

        StreamsMetadata before = streams.Metadata;
        ILookup<Guid, long> ends = streams.Ends().ToLookup(static end => end.Key.Topic, static end => end.Value);

        // With a suffix, the patterns of consumers and mirrors would still match.
        string prefix = $"replaced-{topics[0].Id.ToString("N")[..8]}-";
        foreach (RestoredTopic[] some in topics.Chunk(TopicsPerCommand))
        {
            IEnumerable<ActivatedTopic> activated = some.Select(topic => new ActivatedTopic
            {
                Topic = topic.Activated(),
                ReplacedName = selection.Replace ? prefix + topic.Name[..Math.Min(topic.Name.Length, MaxKeptNameLength)] : "",
                OriginalName = topic.Stored.Name,
                MinNextOffset = MinNextOffsetOf(topic, before.Find(topic.Name), ends),
            });
            (await streams.ProposeAndSpreadAsync(new() { Activate = new() { Topics = { activated } } }, ct)).ThrowIfRefused();
        }

        List<string> kept = [.. streams.Metadata.Names.Keys.Where(name => name.StartsWith(prefix, StringComparison.Ordinal))];
        return [.. WarningsOfBackup, .. Warnings(kept, before.Defaults)];
    }

    // Consumers may have stored the offsets of the records that were lost with the tail, for example in a database.
    private long MinNextOffsetOf(RestoredTopic topic, Topic? replaced, ILookup<Guid, long> ends)
    {
        long elapsedSeconds = Math.Max(0, NowMs - createdMs) / 1000;
        long skipped = selection.HasSkipOffsets ? selection.SkipOffsets
            : Math.Min(PartitionState.OffsetsOfLostTail + (elapsedSeconds * LostPerSecond), VolumeBackups.MaxSkippedOffsets);
        IEnumerable<long> used = replaced is null ? [] : ends[replaced.Id].Concat(replaced.Partitions.Select(static p => p.MinNextOffset));
        return skipped == 0 ? 0 : used.Append(topic.HighestOffset).Max() + skipped;
    }

    private async Task ImportOffsetsAsync(RestoredTopic topic)
    {
        foreach (BackedUpGroup group in topic.Groups)
        {
            IEnumerable<CommittedOffset> offsets = group.Offsets.Select(offset => new CommittedOffset
            {
                Topic = Wire.Bytes(topic.Id),
                Index = offset.Index,
                Offset = offset.Offset,
                LeaderEpoch = -1,
                Metadata = offset.Metadata,
                TimeMs = NowMs,
            });

            // No member can have this topic yet.
            if (await streams.Groups.ImportAsync(group.Name, offsets, allowsMembers: true) != 0)
            {
                throw new IOException("the group coordinator is not available; try again");
            }
        }
    }

    private IEnumerable<string> Warnings(List<string> kept, ClusterDefaults defaults)
    {
        if (kept.Count > 0)
        {
            yield return $"the earlier records are kept in {UserText.List(kept)}; swarmctl streams delete removes them";
        }

        if (NamesOf(static topic => topic.ReplicationFactor < topic.Stored.ReplicationFactor) is { Length: > 0 } thinner)
        {
            yield return $"the cluster has too few brokers, so {thinner} got fewer replicas; add some with swarmctl streams reassign";
        }

        if (NamesOf(topic => topic.HasExpired(defaults, NowMs)) is { Length: > 0 } expired)
        {
            yield return $"all records of {expired} are older than retention.ms, and are being deleted; to keep them, restore again with "
                + "--replace --config retention.ms=-1";
        }
    }

    private string NamesOf(Predicate<RestoredTopic> isMeant) => UserText.List(topics.FindAll(isMeant).Select(static topic => topic.Name));
}
