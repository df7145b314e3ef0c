using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;

namespace Skep.Mesos;

/// <summary>The framing of event streams: a record's length in decimal digits, a newline, and the record.</summary>
public static class RecordIO
{
    private const int LargestRecordBytes = 1 << 30;

    /// <summary>A record with its length before it.</summary>
    public static byte[] Frame(ReadOnlySpan<byte> record) =>
        [.. Encoding.ASCII.GetBytes(record.Length.ToString(CultureInfo.InvariantCulture)), (byte)'\n', .. record];

    /// <summary>Reads records until the stream ends.</summary>
    /// <exception cref="IOException">The stream ends inside a record, or has something else than records.</exception>
    public static async IAsyncEnumerable<byte[]> ReadAsync(Stream stream, [EnumeratorCancellation] CancellationToken ct = default)
    {
        byte[] one = new byte[1];
        long length = 0;
        while (await stream.ReadAsync(one, ct) == 1)
        {
            if (one[0] == '\n')
            {
                byte[] record = new byte[length];
                await stream.ReadExactlyAsync(record, ct);
                length = 0;
                yield return record;
            }
            else if (!char.IsAsciiDigit((char)one[0]) || (length = (length * 10) + one[0] - '0') > LargestRecordBytes)
            {
                throw new IOException($"expected the length of a record, in digits and at most {LargestRecordBytes}");
            }
        }
    }
}
