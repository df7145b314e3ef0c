namespace Skep.Streams.Mirrors;

/// <summary>A fault of a mirror that the managers see. Brokers report those of copying themselves.</summary>
/// <param name="Kind">One of <see cref="Kinds"/>: its name in findings and metrics.</param>
/// <param name="Topic">null if it affects the whole mirror.</param>
/// <param name="Text">What is wrong, and what to do.</param>
internal sealed record MirrorProblem(string Kind, string? Topic, string Text)
{
    public const string Unreachable = "mirror_source_unreachable";
    public const string Truncated = "mirror_source_truncated";
    public const string Recreated = "mirror_topic_recreated";
    public const string Missing = "mirror_topic_missing";
    public const string NotCopied = "mirror_topic_not_copied";
    public const string Groups = "mirror_groups_not_copied";
    public const string Tombstones = "mirror_missed_tombstones";

    public static readonly IReadOnlyList<string> Kinds = [Unreachable, Truncated, Recreated, Missing, NotCopied, Groups, Tombstones];

    public static MirrorProblem MissedTombstones(string topic) => new(
        Tombstones,
        topic,
        $"the copy of {topic} may keep keys that the source has deleted, because it was not up to date for longer than "
        + $"delete.retention.ms. To discard it and copy it again: swarmctl streams delete {topic}");

    public static MirrorProblem Stopped(string kind, string topic, string cause) => new(
        kind,
        topic,
        $"{cause}. The copy keeps its records, and has stopped. To discard it and follow the source: swarmctl streams delete {topic}");
}
