namespace Skep.Specs.Flags;

/// <summary>Flags of <c>service create</c> and <c>service update</c> about the same subject.</summary>
/// <param name="title">The subject.</param>
/// <param name="both">The flags that both commands have, except the lists.</param>
public sealed class FlagGroup(string title, params Flag[] both)
{
    /// <summary>The heading in the help.</summary>
    public string Title => title;

    /// <summary>Lists that an update can also replace as a whole, as in SwarmKit.</summary>
    internal ListFlags[] Replaceable { get; init; } = [];

    /// <summary>Lists of which an update can only change single entries, as in Docker.</summary>
    internal ListFlags[] Others { get; init; } = [];

    internal Flag[] CreateOnly { get; init; } = [];

    internal Flag[] UpdateOnly { get; init; } = [];

    internal IEnumerable<ListFlags> Lists => Replaceable.Concat(Others);

    /// <summary>The flags of <c>service create</c>.</summary>
    public IEnumerable<Flag> ForCreate => Sorted([.. both, .. Lists.Select(l => l.All), .. CreateOnly]);

    /// <summary>The flags of <c>service update</c>.</summary>
    public IEnumerable<Flag> ForUpdate =>
        Sorted([.. both, .. Replaceable.Select(l => l.All), .. Lists.SelectMany(l => l.PerEntry), .. UpdateOnly]);

    private static IEnumerable<Flag> Sorted(IEnumerable<Flag> flags) => flags.OrderBy(f => f.Name, StringComparer.Ordinal);
}
