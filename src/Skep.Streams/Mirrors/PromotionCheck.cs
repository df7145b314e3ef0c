using Skep.Streams.Mirrors.Source;
using Skep.Streams.Storage;

namespace Skep.Streams.Mirrors;

/// <summary>Checks that a mirror's source is no longer in use, and that the copy has all of it. Pure.</summary>
internal static class PromotionCheck
{
    /// <param name="before">The source a few seconds before <paramref name="source"/>.</param>
    public static IEnumerable<string> Obstacles(string mirror, SourceSnapshot before, SourceSnapshot source, LocalCopies copies)
    {
        foreach (SourceTopic topic in source.Topics.Values)
        {
            long[] earlier = before.Topics.GetValueOrDefault(topic.Name)?.Ends ?? [];
            if (TopicPlan.CopyOf(copies.Metadata, mirror, topic) is not { } copy)
            {
                yield return $"{topic.Name} has no current copy";
                continue;
            }

            IEnumerable<string?> found = topic.Ends.Select(
                (_, i) => Obstacle(topic, i, i < earlier.Length ? earlier[i] : -1, copies.RangeOf(new PartitionId(copy.Id, i))?.End));
            if (found.FirstOrDefault(static o => o is not null) is { } obstacle)
            {
                yield return obstacle;
            }
        }

        // Consumers that assign their own partitions, as Flink and pipelines do, commit without being members.
        HashSet<(string, SourceOffset)> committed = [.. before.Groups.SelectMany(static g => g.Offsets, static (g, o) => (g.Id, o))];
        bool IsActive(SourceGroup g) => g.HasMembers || g.Offsets.Any(o => !committed.Contains((g.Id, o)));
        foreach (SourceGroup group in source.Groups.Where(g => IsActive(g) && g.Offsets.Any(o => MayAdvance(source, o))))
        {
            yield return $"group {group.Id} is still consuming in the source: stop its consumers";
        }

        foreach (SourceGroup group in source.Groups)
        {
            if (group.Offsets.Select(o => Skipped(mirror, source, o, copies)).FirstOrDefault(static s => s is not null) is { } skipped)
            {
                yield return $"group {group.Id} would skip {skipped}, which only the source still has: let it read them there, "
                    + "or delete it there if it is unused";
            }
        }
    }

    // Segments end at other offsets than in the source, so retention may delete records earlier here.
    private static string? Skipped(string mirror, SourceSnapshot source, SourceOffset offset, LocalCopies copies) =>
        source.Topics.GetValueOrDefault(offset.Topic) is { } topic && TopicPlan.CopyOf(copies.Metadata, mirror, topic) is { } copy
        && Math.Max(offset.Offset, topic.Starts.ElementAtOrDefault(offset.Index)) is var next
        && copies.RangeOf(new PartitionId(copy.Id, offset.Index)) is var (start, _) && next < start
            ? $"offsets {next} to {start - 1} of {topic.Name}-{offset.Index}"
            : null;

    private static bool MayAdvance(SourceSnapshot source, SourceOffset offset) =>
        offset.Offset < source.Topics.GetValueOrDefault(offset.Topic)?.Ends.ElementAtOrDefault(offset.Index);

    private static string? Obstacle(SourceTopic topic, int index, long earlierEnd, long? copied)
    {
        (string name, long end, long stable) = ($"{topic.Name}-{index}", topic.Ends[index], topic.StableEnds[index]);
        return end < 0 || stable < 0 || earlierEnd < 0 ? $"the source did not report the end of {name}: check its leader there"
            : end != earlierEnd ? $"{name} is still being written in the source: stop its producers"
            : stable < end ? $"{name} has an open transaction at offset {stable} in the source: wait until it commits or times out"
            : copied is null ? $"the end of the copy of {name} is unknown: see swarmctl streams why {topic.Name}"
            : copied != end ? $"the copy of {name} ends at offset {copied}, and the source at {end}"
            : null;
    }
}
