namespace Skep.Streams.Mirrors.Source;

/// <summary>What a mirror's source had at one time.</summary>
/// <param name="Topics">The topics that the mirror selects, by name.</param>
/// <param name="Groups">The consumer groups with offsets in them.</param>
/// <param name="GroupsFailure">Why groups or offsets may be missing; null if none is.</param>
internal sealed record SourceSnapshot(
    string ClusterId, IReadOnlyDictionary<string, SourceTopic> Topics, IReadOnlyList<SourceGroup> Groups, string? GroupsFailure);

/// <param name="Starts">The log start offset of each partition; -1 if its leader did not respond.</param>
/// <param name="Ends">The same for the high watermark.</param>
/// <param name="StableEnds">The same for the last stable offset, which an open transaction holds back.</param>
/// <param name="Settings">The effective values of the settings that are copied.</param>
/// <param name="Failure">Why the topic could not be described; null if it could.</param>
internal sealed record SourceTopic(
    Guid Id, string Name, long[] Starts, long[] Ends, long[] StableEnds, IReadOnlyDictionary<string, string> Settings, string? Failure);

internal sealed record SourceGroup(string Id, bool HasMembers, IReadOnlyList<SourceOffset> Offsets);

internal sealed record SourceOffset(string Topic, int Index, long Offset, string Metadata);
