using Skep.Pipelines.Counting;
using Skep.Pipelines.Definition;

namespace Skep.Pipelines.Running;

/// <summary>A pipeline's progress, from its consumer group's offsets.</summary>
public sealed class PipelinePlaces
{
    private readonly Dictionary<int, Place> _places = [];

    private PipelinePlaces()
    {
    }

    /// <summary>The results of all windows before this time are written.</summary>
    public long Written { get; private set; }

    /// <summary>The offset of the first part that is in no written result.</summary>
    public long NextPart { get; private set; }

    /// <summary>How far the partition is that is furthest.</summary>
    public long Latest => _places.Values.Select(static p => p.After).DefaultIfEmpty().Max();

    /// <summary>Fetches the committed offsets.</summary>
    public static async Task<PipelinePlaces> ReadAsync(PipelineDefinition definition, IPipelineStreams streams, CancellationToken ct)
    {
        var places = new PipelinePlaces();
        foreach (CommittedText committed in await streams.CommittedAsync(ct))
        {
            var place = Place.Parse(committed.Offset, committed.Text);
            if (committed.Topic == definition.Source)
            {
                places._places[committed.Partition] = place;
            }
            else if (committed.Topic == definition.PartsTopic)
            {
                (places.Written, places.NextPart) = (place.After, place.Offset);
            }
        }

        return places;
    }

    /// <summary>A partition's position; null for a new one.</summary>
    public Place? Of(int partition) => _places.TryGetValue(partition, out Place place) ? place : null;

    /// <summary>The start of the earliest window that any partition can add to.</summary>
    /// <param name="partitions">The partitions of the source.</param>
    public long Earliest(int partitions) => partitions == 0 ? 0 : Enumerable.Range(0, partitions).Min(
        p => _places.TryGetValue(p, out Place place) ? place.IsEnding ? place.Start : place.After : 0);
}
