using Skep.Pipelines.Counting;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Passing;

namespace Skep.Pipelines.Running;

/// <summary>A pipeline's progress, from its consumer group's offsets.</summary>
public sealed class PipelinePlaces
{
    private readonly Dictionary<int, Place> _places = [];
    private readonly Dictionary<int, string> _texts = [];

    internal PipelinePlaces(PipelineDefinition definition, IEnumerable<CommittedText> offsets)
    {
        foreach (CommittedText committed in offsets)
        {
            var place = Place.Parse(committed.Offset, committed.Text);
            if (committed.Topic == definition.Source)
            {
                (_places[committed.Partition], _texts[committed.Partition]) = (place, committed.Text);
            }
            else if (committed.Topic == definition.PartsTopic)
            {
                (Written, NextPart, Revision) = (place.After, place.Offset, NamedNumbers.Find(committed.Text, "revision") ?? 0);
            }
        }
    }

    /// <summary>The revision of the only definition that may run; 0 if the pipeline was never updated.</summary>
    public long Revision { get; }

    /// <summary>The results of all windows before this time are written.</summary>
    public long Written { get; }

    /// <summary>The offset of the first part that is in no written result.</summary>
    public long NextPart { get; }

    /// <summary>How far the partition is that is furthest.</summary>
    public long Latest => _places.Values.Select(static p => Math.Max(p.After, p.Until)).DefaultIfEmpty().Max();

    /// <summary>Fetches the committed offsets.</summary>
    /// <exception cref="ReplacedException">They belong to another definition.</exception>
    public static async Task<PipelinePlaces> ReadAsync(PipelineDefinition definition, IPipelineStreams streams, CancellationToken ct)
    {
        var places = new PipelinePlaces(definition, await streams.CommittedAsync(ct));
        return places.Revision == 0 || places.Revision == definition.Revision ? places : throw new ReplacedException(
            $"pipeline {definition.Name} was updated to another definition; if that was interrupted, run swarmctl pipeline update again");
    }

    /// <summary>The position of the task that writes the results, to commit it.</summary>
    internal static CommittedText OfMerger(PipelineDefinition definition, long nextPart, long written, long revision) =>
        new(definition.PartsTopic, 0, nextPart, new Place(nextPart, written).Text + NamedNumbers.Optional("revision", revision));

    /// <summary>A partition's position; null for a new one.</summary>
    public Place? Of(int partition) => _places.TryGetValue(partition, out Place place) ? place : null;

    /// <summary>For a pipeline that passes records on.</summary>
    public PassingTally TallyOf(int partition) => PassingTally.Parse(_texts.GetValueOrDefault(partition, ""));

    /// <summary>The start of the earliest window that any partition can add to.</summary>
    /// <param name="partitions">The partitions of the source.</param>
    public long Earliest(int partitions) => partitions == 0 ? 0 : Enumerable.Range(0, partitions).Min(
        p => _places.TryGetValue(p, out Place place) ? place.IsEnding ? place.Start : place.After : 0);
}
