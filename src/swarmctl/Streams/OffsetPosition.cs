using System.Globalization;
using Skep.Kafka;
using Skep.Kafka.Client;

namespace Swarmctl.Streams;

/// <summary>A position in a topic as users write it: beginning, end, an offset or a timestamp.</summary>
internal static class OffsetPosition
{
    private static readonly string[] Formats =
    [
        "yyyy-MM-dd", "yyyy-MM-dd HH:mm", "yyyy-MM-ddTHH:mm", "yyyy-MM-dd HH:mm:ss", "yyyy-MM-ddTHH:mm:ss", "yyyy-MM-ddTHH:mm:ssK",
        "yyyy-MM-ddTHH:mm:ss.FFFFFFFK", "yyyy-MM-dd HH:mm:ssK",
    ];

    /// <exception cref="UserException">The position is invalid.</exception>
    public static async Task<FoundOffsets> FindAsync(this OffsetLookup offsets, MetadataTopic topic, string position, CancellationToken ct)
        => position switch
        {
            "beginning" => await offsets.FindAsync(topic, OffsetLookup.Beginning, ct),
            "end" => await offsets.FindAsync(topic, OffsetLookup.End, ct),
            _ when long.TryParse(position, NumberStyles.None, CultureInfo.InvariantCulture, out long offset) =>
                new FoundOffsets(topic, topic.Partitions.ToDictionary(static p => p.Index, _ => offset), []),
            _ => await offsets.FindAsync(topic, ParseTime(position), ct),
        };

    private static DateTimeOffset ParseTime(string text) => DateTimeOffset.TryParseExact(
        text, Formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time)
        ? time
        : throw new UserException(
            $"invalid position \"{text}\": expected beginning, end, an offset, or a UTC timestamp such as 2026-01-31T12:00:00Z");
}
