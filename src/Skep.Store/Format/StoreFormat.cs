using Docker.Swarmkit.V1;
using Google.Protobuf;

namespace Skep.Store.Format;

/// <summary>
/// The encoding of log entries and snapshots. Format 1 is SwarmKit's <c>InternalRaftRequest</c> and <c>Snapshot</c>. Format 2 is a zero
/// byte, the format's number, and <see cref="StoreRecord"/>s. No protobuf message starts with zero, so earlier releases reject it.
/// Format 3 differs only in its number: it keeps 0.3.0 away from objects that it would read, and ignore.
/// </summary>
public static class StoreFormat
{
    public const int Original = 1;
    public const int Compact = 2;
    public const int Latest = 3;

    internal const int HeaderBytes = 2;

    internal static byte[] HeaderOf(int format) => [0, (byte)format];

    /// <summary>The cluster objects that a log entry writes.</summary>
    public static IEnumerable<Cluster> ClustersIn(ReadOnlySpan<byte> entry) =>
        Decode(entry).Select(static record => record.Action.Cluster).OfType<Cluster>();

    /// <exception cref="InvalidDataException">A later release has written it.</exception>
    internal static int Of(ReadOnlySpan<byte> start) => start switch
    {
        [0, Compact or Latest, ..] => start[1],
        [0, var other, ..] => throw new InvalidDataException(
            $"the store has format {other}, and this version of Skep reads formats up to {Latest}: upgrade this manager"),
        _ => Original,
    };

    internal static byte[] Encode(int format, IReadOnlyList<StoreRecord> records)
    {
        byte[] entry = new byte[HeaderBytes + records.Sum(static record => record.CalculateSize())];
        using var output = new CodedOutputStream(entry);
        output.WriteRawTag(0, (byte)format);
        foreach (StoreRecord record in records)
        {
            record.WriteTo(output);
        }
        return entry;
    }

    /// <exception cref="InvalidProtocolBufferException">The bytes are no transaction.</exception>
    internal static List<StoreRecord> Decode(ReadOnlySpan<byte> entry)
    {
        if (Of(entry) == Original)
        {
            return [.. InternalRaftRequest.Parser.ParseFrom(entry).Action.Select(static action => new StoreRecord(action))];
        }
        using var input = new CodedInputStream(entry[HeaderBytes..].ToArray());
        return [.. StoreRecord.ReadAll(input)];
    }
}
