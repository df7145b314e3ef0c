using System.Text.Json;
using Skep.Pipelines.Counting;
using Swarmctl.Sketches;

namespace Swarmctl.Streams;

/// <summary>The records that a result is based on, and their distribution over the partitions.</summary>
internal sealed class TopicTally : ITally
{
    private readonly string _window;
    private readonly PartitionCounter[] _partitions;
    private readonly RecordTally _all = new();

    public TopicTally(string window, PartitionCounter[] partitions)
    {
        (_window, _partitions) = (window, partitions);
        foreach (PartitionCounter partition in partitions)
        {
            _all.Add(partition.Tally);
        }
    }

    // The busiest partition's record count relative to the mean.
    private double Skew => _all.Records == 0 ? 1 : (double)_partitions.Max(static p => p.Tally.Records) * _partitions.Length / _all.Records;

    public void Write(Utf8JsonWriter writer)
    {
        _all.Write(writer);
        writer.WriteNumber("older", _all.Late);
        writer.WriteNumber("skew", Math.Round(Skew, 2));
        writer.WriteStartArray("partitions");
        foreach (PartitionCounter partition in _partitions)
        {
            writer.WriteStartObject();
            writer.WriteNumber("partition", partition.Partition);
            writer.WriteNumber("records", partition.Tally.Records);
            writer.WriteEndObject();
        }
        writer.WriteEndArray();
    }

    public void Write(TextWriter output)
    {
        output.WriteLine($"{_all.Records:N0} records in the last {_window}; {_all[RecordFate.Counted]:N0} were counted.");
        if (_all.Late > 0)
        {
            output.WriteLine($"{_all.Late:N0} records with older timestamps were ignored.");
        }
        if (_all[RecordFate.Filtered] > 0)
        {
            output.WriteLine($"{_all[RecordFate.Filtered]:N0} were filtered out.");
        }
        if (_all.Skipped > 0)
        {
            output.WriteLine($"{_all.Skipped:N0} were skipped: {string.Join(", ", _all.Explain())}.");
        }
        if (_partitions.Length > 1 && _all.Records > 0)
        {
            PartitionCounter busiest = _partitions.MaxBy(static p => p.Tally.Records)!;
            output.WriteLine($"Of {_partitions.Length} partitions, {busiest.Partition} has the most records: {busiest.Tally.Records:N0}, "
                + $"{Skew:0.0} times the average.");
        }
    }
}
