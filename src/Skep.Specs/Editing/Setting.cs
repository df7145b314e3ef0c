using Skep.Specs.Flags;
using Skep.Specs.Notations;

namespace Skep.Specs.Editing;

/// <summary>What one flag of <c>service create</c> must say to produce a given spec.</summary>
/// <param name="Values">The value, or the entries of a list; empty if the flag is not needed.</param>
internal sealed record Setting(Flag Flag, IReadOnlyList<string> Values)
{
    /// <summary>The value that applies without the flag.</summary>
    public string Default { get; init; } = "";

    /// <summary>The flags with which an update changes single entries; null if it sets the whole value.</summary>
    public (Flag Add, Flag Remove)? PerEntry { get; init; }

    /// <summary>What the removing flag expects for an entry.</summary>
    public Func<string, string> KeyOf { get; init; } = entry => entry;

    /// <summary>Whether an added entry replaces the one with the same key.</summary>
    public bool HasUniqueKeys { get; init; } = true;

    /// <summary>Whether entries may have Docker's long form, in which commas separate fields instead of entries.</summary>
    public bool HasLongForm { get; init; }

    /// <summary>The uses of the flag in <c>service create</c>.</summary>
    public IEnumerable<(Flag Flag, string Value)> ToCreate() => Values.Select(value => (Flag, Encode(value)));

    /// <summary>The flags of <c>service update</c> that change the stored setting into this one.</summary>
    public IEnumerable<(Flag Flag, string Value)> ToUpdate(Setting stored)
    {
        if (Values.DefaultIfEmpty(Default).SequenceEqual(stored.Values.DefaultIfEmpty(stored.Default)))
        {
            return [];
        }
        if (PerEntry is not var (add, remove))
        {
            return ToCreate().DefaultIfEmpty((Flag, Default));
        }
        HashSet<string> removed = [.. stored.Values.Except(Values).Select(KeyOf).Except(HasUniqueKeys ? Values.Select(KeyOf) : [])];
        HashSet<string> kept = [.. stored.Values.Where(entry => !removed.Contains(KeyOf(entry)))];
        return
        [
            .. removed.Select(key => (remove, HasUniqueKeys ? CsvLine.Join([key]) : Encode(key))),
            .. Values.Where(entry => !kept.Contains(entry)).Select(entry => (add, Encode(entry))),
        ];
    }

    private string Encode(string value) =>
        Flag.Kind != FlagKind.List || (HasLongForm && (value.Contains('=') || Flag == ServiceFlags.Mount.All))
            ? value
            : CsvLine.Join([value]);
}
