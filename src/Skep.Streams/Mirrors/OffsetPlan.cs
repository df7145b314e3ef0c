using Skep.Streams.Groups;
using Skep.Streams.Metadata;
using Skep.Streams.Mirrors.Source;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Mirrors;

/// <summary>Decides which offsets to commit for the consumer groups of a mirror's source. Pure.</summary>
/// <param name="groups">The groups of this cluster.</param>
internal sealed class OffsetPlan(string mirror, LocalCopies copies, IReadOnlyDictionary<string, StoredGroup> groups, long nowMs)
{
    private const int MaxMetadataLength = 4096;

    /// <summary>The offsets that differ from the source's, by group.</summary>
    public ILookup<string, CommittedOffset> Follow(SourceSnapshot source) => ByGroup(
        from sourceGroup in source.Groups
        from offset in sourceGroup.Offsets
        let copy = source.Topics.GetValueOrDefault(offset.Topic) is { } topic ? TopicPlan.CopyOf(copies.Metadata, mirror, topic) : null
        where copy is not null
        select (sourceGroup.Id, Change(sourceGroup.Id, new PartitionId(copy.Id, offset.Index), offset.Offset, offset.Metadata)));

    /// <summary>Corrects the offsets that were copied earlier, and that the start of their log has passed since.</summary>
    public ILookup<string, CommittedOffset> KeepInRange() => ByGroup(
        from stored in groups
        from offset in stored.Value.Offsets
        where IsCopied(offset.Key, offset.Value)
        select (stored.Key, Change(stored.Key, offset.Key, offset.Value.Offset, offset.Value.Metadata)));

    public int CountGroups() => groups.Values.Count(g => g.Offsets.Any(o => IsCopied(o.Key, o.Value)));

    private static ILookup<string, CommittedOffset> ByGroup(IEnumerable<(string Group, CommittedOffset? Offset)> changes) =>
        changes.Where(static c => c.Offset is not null).ToLookup(static c => c.Group, static c => c.Offset!);

    private bool IsCopied(PartitionId id, CommittedOffset offset) =>
        offset.IsMirrored && copies.Metadata.Mirrors.Topics.GetValueOrDefault(id.Topic)?.Mirror == mirror;

    private CommittedOffset? Change(string group, PartitionId id, long sourceOffset, string metadata)
    {
        if (copies.RangeOf(id) is not var (start, end))
        {
            return null;
        }

        // A consumer resets an offset that is out of range, by default to the end.
        long offset = Math.Clamp(sourceOffset, start, end);
        metadata = offset == sourceOffset && metadata.Length <= MaxMetadataLength ? metadata : "";
        bool isDue = groups.GetValueOrDefault(group)?.Offsets.GetValueOrDefault(id) switch
        {
            null => true,

            // The group has moved here before the promotion, so the source's offset is its past.
            { IsMirrored: false } own => Math.Min(sourceOffset, end) > own.Offset,

            // An offset that the source keeps must not expire here.
            var copied => copied.Offset != offset || copied.Metadata != metadata
                || nowMs - copied.TimeMs > copies.Metadata.Defaults.OffsetsRetention.TotalMilliseconds / 10,
        };

        // With the source's leader epoch, a client would take this cluster's metadata for stale.
        return !isDue ? null : new CommittedOffset
        {
            Topic = Wire.Bytes(id.Topic),
            Index = id.Index,
            Offset = offset,
            LeaderEpoch = -1,
            Metadata = metadata,
            TimeMs = nowMs,
            IsMirrored = true,
        };
    }
}
