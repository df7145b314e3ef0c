using System.Buffers;
using System.Globalization;
using System.Text;

namespace Skep.Coordination.Tree;

/// <summary>
/// The text of <c>zookeeper_limits</c> and <c>zookeeper_stats</c>: <c>count=5,bytes=-1</c>, and since ZooKeeper 3.7
/// <c>=;byteHardLimit=10;countHardLimit=5</c> after it, so that servers before 3.7 read its first two. -1 is no limit.
/// </summary>
/// <param name="Count">The number of nodes, including the quota's own.</param>
/// <param name="Bytes">Bytes of their data.</param>
/// <param name="CountHardLimit">The node limit if quotas are enforced.</param>
/// <param name="ByteHardLimit">The byte limit if quotas are enforced.</param>
internal readonly record struct QuotaStats(long Count, long Bytes, long CountHardLimit, long ByteHardLimit)
{
    private const int MaxChars = 1024;
    private static readonly SearchValues<char> Separators = SearchValues.Create(",;");

    public static readonly QuotaStats None = new(-1, -1, -1, -1);

    /// <summary>Parses text that clients may have written freely; invalid values count as unset.</summary>
    public static QuotaStats Parse(ReadOnlySpan<byte> data)
    {
        QuotaStats read = None;
        string text = data.Length > MaxChars ? "" : Encoding.UTF8.GetString(data);
        foreach (Range range in text.AsSpan().SplitAny(Separators))
        {
            string[] pair = text[range].Split('=');
            if (pair.Length < 2 || !long.TryParse(pair[1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value))
            {
                continue;
            }
            read = pair[0] switch
            {
                "count" => read with { Count = value },
                "bytes" => read with { Bytes = value },
                "countHardLimit" => read with { CountHardLimit = value },
                "byteHardLimit" => read with { ByteHardLimit = value },
                _ => read,
            };
        }
        return read;
    }

    /// <summary>As <c>zookeeper_stats</c> has it, which holds no limits.</summary>
    public byte[] ToStats() => Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"count={Count},bytes={Bytes}"));
}

/// <summary>A write that exceeded a quota.</summary>
/// <param name="Path">The node that has the quota.</param>
/// <param name="Of">The exceeded limit: count or bytes.</param>
/// <param name="Wanted">How much there would be after the write.</param>
/// <param name="Limit">How much there may be.</param>
/// <param name="IsHard">Whether it is a hard limit.</param>
/// <param name="IsRefused">Whether the write was refused.</param>
internal readonly record struct OverQuota(string Path, string Of, long Wanted, long Limit, bool IsHard, bool IsRefused);
