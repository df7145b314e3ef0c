using System.Collections.Immutable;
using Skep.V1;

namespace Skep.Streams.Metadata;

/// <summary>The mirrors in the replicated metadata. Immutable.</summary>
/// <param name="ByName">The mirrors.</param>
/// <param name="Topics">Their topics, by their ids in this cluster.</param>
internal sealed record MirrorState(ImmutableSortedDictionary<string, MirrorInfo> ByName, ImmutableDictionary<Guid, MirroredTopic> Topics)
{
    public static readonly MirrorState Empty = new(
        ImmutableSortedDictionary.Create<string, MirrorInfo>(StringComparer.Ordinal), ImmutableDictionary<Guid, MirroredTopic>.Empty);

    /// <summary>Why clients may not change a topic; null if no mirror writes it.</summary>
    public string? WriteRefusal(Topic topic) => Topics.TryGetValue(topic.Id, out MirroredTopic? mirrored)
        ? $"{topic.Name} is read-only until its mirror is promoted: swarmctl streams mirror promote {mirrored.Mirror}"
        : null;

    public MirrorState With(MirrorRecord record) => record.RecordCase switch
    {
        MirrorRecord.RecordOneofCase.Mirror => this with { ByName = ByName.SetItem(record.Mirror.Spec.Name, record.Mirror) },
        MirrorRecord.RecordOneofCase.Topic => this with { Topics = Topics.SetItem(Wire.Id(record.Topic.Topic), record.Topic) },
        MirrorRecord.RecordOneofCase.Removed => new MirrorState(
            ByName.Remove(record.Removed),
            Topics.RemoveRange(Topics.Where(t => t.Value.Mirror == record.Removed).Select(static t => t.Key))),
        _ => this,
    };

    public MirrorState Without(Guid topic) => Topics.ContainsKey(topic) ? this with { Topics = Topics.Remove(topic) } : this;

    public IEnumerable<MirrorRecord> ToRecords() => ByName.Values.Select(static m => new MirrorRecord { Mirror = m })
        .Concat(Topics.Values.Select(static t => new MirrorRecord { Topic = t }));
}
