using System.Text;

namespace Swarmctl.Sketches.Reading;

/// <summary>Converts compressed or differently encoded input to UTF-8 text; it recognizes the format by the first bytes.</summary>
internal static class PlainText
{
    // Compressed text in an encoding of Windows has two layers; many more would be an attack.
    private const int MaxLayers = 4;

    /// <summary>Whether the bytes begin a text that needs no conversion.</summary>
    /// <exception cref="UserException">The bytes begin a known format that is not text.</exception>
    public static bool Is(ReadOnlySpan<byte> begin) => KindOf(begin) == Kind.Text;

    /// <summary>Converts a stream to text.</summary>
    public static Stream Of(Stream stream)
    {
        for (int layers = 0; layers <= MaxLayers; layers++)
        {
            var peeked = new PeekedStream(stream);
            switch (KindOf(peeked.Peek()))
            {
                case Kind.Gzip:
                    stream = DecompressedStream.OfGzip(peeked);
                    break;
                case Kind.Zstandard:
                    stream = DecompressedStream.OfZstandard(peeked);
                    break;
                case Kind.Utf16:
                    stream = Encoding.CreateTranscodingStream(peeked, Encoding.Unicode, Encoding.UTF8);
                    break;
                case Kind.Utf16BigEndian:
                    stream = Encoding.CreateTranscodingStream(peeked, Encoding.BigEndianUnicode, Encoding.UTF8);
                    break;
                default:
                    return peeked;
            }
        }
        throw new UserException($"the file was compressed more than {MaxLayers} times: decompress it first");
    }

    private static Kind KindOf(ReadOnlySpan<byte> begin) => begin switch
    {
        [0x1f, 0x8b, 8, ..] => Kind.Gzip,
        [0x28, 0xb5, 0x2f, 0xfd, ..] or [>= 0x50 and <= 0x5f, 0x2a, 0x4d, 0x18, ..] => Kind.Zstandard,
        [0xff, 0xfe, ..] => Kind.Utf16,
        [0xfe, 0xff, ..] => Kind.Utf16BigEndian,

        // UTF-16 without a byte-order mark: each of the first two letters has a zero byte.
        [not 0, 0, not 0, 0, ..] => Kind.Utf16,
        [0, not 0, 0, not 0, ..] => Kind.Utf16BigEndian,
        [0xfd, (byte)'7', (byte)'z', (byte)'X', (byte)'Z', 0, ..] => throw UnsupportedCompression("xz", "xz -dc"),
        [(byte)'B', (byte)'Z', (byte)'h', _, 0x31, 0x41, 0x59, 0x26, ..] => throw UnsupportedCompression("bzip2", "bzip2 -dc"),
        [0x04, 0x22, 0x4d, 0x18, ..] => throw UnsupportedCompression("lz4", "lz4 -dc"),
        [(byte)'P', (byte)'K', 3, 4, ..] => throw new UserException(
            "this is a ZIP archive, perhaps an Excel workbook (.xlsx): save the sheet as CSV, or read the archived file with `unzip -p "
            + "FILE | swarmctl sketch …`"),
        [0xd0, 0xcf, 0x11, 0xe0, ..] => throw new UserException("this is an old Excel workbook (.xls): save the sheet as CSV"),
        _ => Kind.Text,
    };

    private static UserException UnsupportedCompression(string kind, string command) =>
        new($"this file is compressed with {kind}: read it with `{command} FILE | swarmctl sketch …`");

    private enum Kind
    {
        Text,
        Gzip,
        Zstandard,
        Utf16,
        Utf16BigEndian,
    }
}
