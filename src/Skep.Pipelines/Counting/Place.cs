using System.Globalization;

namespace Skep.Pipelines.Counting;

/// <summary>
/// A partition's position, as committed to the pipeline's consumer group: the offset and its metadata. A window's end is committed before
/// its result is written, so that a recount covers exactly the same records.
/// </summary>
/// <param name="Offset">The first record that is in no window that has ended.</param>
/// <param name="After">The start of the earliest window that a further record can be in, in milliseconds since 1970.</param>
/// <param name="Start">The start of the window that ends, or -1.</param>
/// <param name="End">The offset after that window, or -1.</param>
/// <param name="Until">The end of the latest window with a part, if disorder has put that beyond <paramref name="After"/>; or 0.</param>
public readonly record struct Place(long Offset, long After, long Start = -1, long End = -1, long Until = 0)
{
    /// <summary>Whether a window has its end, and its result may not be written.</summary>
    public bool IsEnding => End >= 0;

    /// <summary>Whether it is after another position. An earlier one may come from a task that was frozen for a long time.</summary>
    public bool IsBehind(Place? other) => other is not { } place
        || (Offset, After, End).CompareTo((place.Offset, place.After, place.End)) > 0;

    /// <summary>The metadata that is committed with the offset.</summary>
    public string Text => (IsEnding
        ? string.Create(CultureInfo.InvariantCulture, $"after={After} window={Start} end={End}")
        : string.Create(CultureInfo.InvariantCulture, $"after={After}")) + NamedNumbers.Optional("until", Until);

    /// <summary>Parses a committed offset. Foreign metadata, such as that of <c>streams reset</c>, means that a window starts.</summary>
    public static Place Parse(long offset, string? text)
    {
        text ??= "";
        var place = new Place(offset, NamedNumbers.Find(text, "after") ?? 0, Until: NamedNumbers.Find(text, "until") ?? 0);
        return NamedNumbers.Find(text, "window") is { } start && NamedNumbers.Find(text, "end") is { } end && end >= offset
            ? place with { Start = start, End = end }
            : place;
    }
}
