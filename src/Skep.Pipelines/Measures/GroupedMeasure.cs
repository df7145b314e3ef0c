using System.Text.Json;
using Skep.Pipelines.Records;

namespace Skep.Pipelines.Measures;

/// <summary>
/// One measure for each group, up to a limit. Beyond it, the groups with the first keys in sort order stay, and the rest share one measure.
/// A key that is among the first of all partitions is among the first of each, so every group in a merged result has all its records.
/// </summary>
public sealed class GroupedMeasure(Grouping grouping, int maxGroups, MeasureChoice choice) : Measure
{
    private readonly Dictionary<string, Group> _groups = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _keys = new(StringComparer.Ordinal);
    private readonly Measure _others = choice.Create();
    private bool _hasOthers;

    // Once groups have been given up: the first of them. Tasks may have different limits, so a merge applies it to the others too.
    private string? _firstDropped;

    /// <summary>How many of the largest groups the result lists; 0 for all that are counted, in sort order.</summary>
    public int Listed { get; init; }

    public Grouping Grouping => grouping;

    public override int MaxKeyBytes => _others.MaxKeyBytes;

    public override bool Accepts(ReadOnlySpan<byte> key) => _others.Accepts(key);

    /// <summary>The measure that counts a group's next record.</summary>
    public Measure Of(ReadOnlySpan<char> group) => Of(group, records: 1);

    /// <summary>Counts a record among the other groups.</summary>
    public override void Add(ReadOnlySpan<byte> key)
    {
        _hasOthers = true;
        _others.Add(key);
    }

    public override void Merge(Measure other)
    {
        var grouped = (GroupedMeasure)other;
        _hasOthers |= grouped._hasOthers;
        _others.Merge(grouped._others);
        DropFrom(grouped._firstDropped);
        foreach (string key in grouped._keys)
        {
            Of(key, grouped._groups[key].Records).Merge(grouped._groups[key].Measure);
        }
    }

    public override byte[] ToBytes() => SavedMeasure.Write(writer =>
    {
        writer.Write(_hasOthers);
        writer.WriteBlock(_others.ToBytes());
        if (Listed > 0)
        {
            writer.Write(_firstDropped ?? "");
        }

        writer.Write(_keys.Count);
        foreach (string key in _keys)
        {
            writer.Write(key);
            if (Listed > 0)
            {
                writer.Write7BitEncodedInt64(_groups[key].Records);
            }

            writer.WriteBlock(_groups[key].Measure.ToBytes());
        }
    });

    /// <summary>Loads what <see cref="ToBytes"/> has saved into this new measure.</summary>
    /// <exception cref="InvalidDataException">It is something else.</exception>
    public GroupedMeasure Load(ReadOnlySpan<byte> saved) => SavedMeasure.Read(saved, reader =>
    {
        _hasOthers = reader.ReadBoolean();
        _others.Merge(choice.Read(reader.ReadBlock()));
        DropFrom(Listed > 0 && reader.ReadString() is { Length: > 0 } dropped ? dropped : null);
        for (int left = reader.ReadInt32(); left > 0; left--)
        {
            Of(reader.ReadString(), Listed > 0 ? reader.Read7BitEncodedInt64() : 0).Merge(choice.Read(reader.ReadBlock()));
        }

        return this;
    });

    public override void WriteResult(Utf8JsonWriter writer)
    {
        List<string> listed = Listed > 0 ? [.. _keys.OrderByDescending(key => _groups[key].Records).Take(Listed)] : [.. _keys];
        Sum(_keys).WriteResult(writer);
        writer.WriteStartArray("groups");
        foreach (string key in listed)
        {
            writer.WriteStartObject();
            writer.WriteStartObject("group");
            grouping.Write(writer, key);
            writer.WriteEndObject();
            _groups[key].Measure.WriteResult(writer);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        if (_hasOthers || listed.Count < _keys.Count)
        {
            writer.WriteStartObject("other_groups");
            Sum(_keys.Except(listed)).WriteResult(writer);
            writer.WriteEndObject();
        }

        if (Listed > 0 && _firstDropped is not null)
        {
            writer.WriteBoolean("groups_overflowed", true);
        }
    }

    // With the records that are in no group.
    private Measure Sum(IEnumerable<string> keys)
    {
        Measure sum = choice.Create();
        foreach (Measure part in keys.Select(key => _groups[key].Measure).Append(_others))
        {
            sum.Merge(part);
        }

        return sum;
    }

    private Measure Of(ReadOnlySpan<char> key, long records)
    {
        if (!_groups.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(key, out Group? group))
        {
            if (_groups.Count == maxGroups && !IsDropped(key))
            {
                DropFrom(key.SequenceCompareTo(_keys.Max) > 0 ? key.ToString() : _keys.Max);
            }

            if (IsDropped(key))
            {
                return _others;
            }

            string added = key.ToString();
            _keys.Add(added);
            _groups[added] = group = new(choice.Create());
        }

        group.Records += records;
        return group.Measure;
    }

    private bool IsDropped(ReadOnlySpan<char> key) => _firstDropped is not null && key.SequenceCompareTo(_firstDropped) >= 0;

    private void DropFrom(string? first)
    {
        if (first is null || IsDropped(first))
        {
            return;
        }

        (_firstDropped, _hasOthers) = (first, true);
        while (_keys.Max is { } last && IsDropped(last))
        {
            _others.Merge(_groups[last].Measure);
            _groups.Remove(last);
            _keys.Remove(last);
        }
    }

    private sealed class Group(Measure measure)
    {
        public Measure Measure => measure;

        public long Records { get; set; }
    }
}
