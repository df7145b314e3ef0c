using System.Text.Json;
using Skep.Pipelines.Records;

namespace Skep.Pipelines.Measures;

/// <summary>
/// One measure for each group, up to a limit. Beyond it, the groups with the first keys in sort order stay, and the rest share one measure.
/// A key that is among the first of all partitions is among the first of each, so every group in a merged result has all its records.
/// </summary>
public sealed class GroupedMeasure(Grouping grouping, int maxGroups, MeasureChoice choice) : Measure
{
    private readonly Dictionary<string, Measure> _groups = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _keys = new(StringComparer.Ordinal);
    private readonly Measure _others = choice.Create();
    private bool _hasOthers;

    public Grouping Grouping => grouping;

    public override int MaxKeyBytes => _others.MaxKeyBytes;

    public override bool Accepts(ReadOnlySpan<byte> key) => _others.Accepts(key);

    /// <summary>The measure that counts a group's records.</summary>
    public Measure Of(ReadOnlySpan<char> group)
    {
        if (_groups.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(group, out Measure? known))
        {
            return known;
        }

        if (_groups.Count == maxGroups)
        {
            _hasOthers = true;
            string last = _keys.Max!;
            if (group.SequenceCompareTo(last) > 0)
            {
                return _others;
            }

            _others.Merge(_groups[last]);
            _groups.Remove(last);
            _keys.Remove(last);
        }

        string key = group.ToString();
        _keys.Add(key);
        return _groups[key] = choice.Create();
    }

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
        foreach (string key in grouped._keys)
        {
            Of(key).Merge(grouped._groups[key]);
        }
    }

    public override byte[] ToBytes() => SavedMeasure.Write(writer =>
    {
        writer.Write(_hasOthers);
        writer.WriteBlock(_others.ToBytes());
        writer.Write(_keys.Count);
        foreach (string key in _keys)
        {
            writer.Write(key);
            writer.WriteBlock(_groups[key].ToBytes());
        }
    });

    /// <summary>Loads what <see cref="ToBytes"/> has saved into this new measure.</summary>
    /// <exception cref="InvalidDataException">It is something else.</exception>
    public GroupedMeasure Load(ReadOnlySpan<byte> saved) => SavedMeasure.Read(saved, reader =>
    {
        _hasOthers = reader.ReadBoolean();
        _others.Merge(choice.Read(reader.ReadBlock()));
        for (int left = reader.ReadInt32(); left > 0; left--)
        {
            Of(reader.ReadString()).Merge(choice.Read(reader.ReadBlock()));
        }

        return this;
    });

    public override void WriteResult(Utf8JsonWriter writer)
    {
        Measure total = choice.Create();
        foreach (Measure part in _keys.Select(k => _groups[k]).Append(_others))
        {
            total.Merge(part);
        }

        total.WriteResult(writer);
        writer.WriteStartArray("groups");
        foreach (string key in _keys)
        {
            writer.WriteStartObject();
            writer.WriteStartObject("group");
            grouping.Write(writer, key);
            writer.WriteEndObject();
            _groups[key].WriteResult(writer);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        if (_hasOthers)
        {
            writer.WriteStartObject("other_groups");
            _others.WriteResult(writer);
            writer.WriteEndObject();
        }
    }
}
