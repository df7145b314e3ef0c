using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Groups;

/// <summary>Decides which committed offsets have expired. It is pure.</summary>
internal static class OffsetExpiry
{
    /// <summary>The commands that delete what has expired of a group.</summary>
    /// <param name="stored">The group in the managers' log.</param>
    /// <param name="group">The group as its coordinator sees it.</param>
    /// <param name="metadata">The topics, and the retention.</param>
    /// <param name="nowMs">The time, in milliseconds since 1970.</param>
    public static GroupCommand[] Of(StoredGroup stored, IGroup group, StreamsMetadata metadata, long nowMs)
    {
        long oldest = nowMs - (long)metadata.Defaults.OffsetsRetention.TotalMilliseconds;
        if (group.MemberCount == 0)
        {
            bool isOver = (stored.State is not { } state || (state.EmptySinceMs > 0 && state.EmptySinceMs < oldest))
                && stored.Offsets.Values.All(o => o.TimeMs < oldest);
            return isOver ? [new GroupCommand { Delete = group.Id }] : [];
        }

        // A group with members keeps the offsets of its topics however old they are.
        return !group.IsStable || group.SubscribedTopics is not { } subscribed ? [] :
        [
            .. stored.Offsets.Values
                .Where(o => o.TimeMs < oldest && metadata.Find(Wire.Id(o.Topic)) is { } topic && !subscribed.Contains(topic.Name))
                .GroupBy(static o => o.Topic, static o => o.Index)
                .Select(t => new GroupCommand { DeleteOffsets = new DeletedOffsets { Group = group.Id, Topic = t.Key, Indexes = { t } } }),
        ];
    }
}
