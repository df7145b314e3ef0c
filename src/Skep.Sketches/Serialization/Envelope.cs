using System.Buffers.Binary;

namespace Skep.Sketches;

/// <summary>The kinds of saved sketches.</summary>
public enum SketchKind
{
    /// <summary>A <see cref="BloomFilter"/>.</summary>
    Bloom = 1,

    /// <summary>A <see cref="CountMinSketch"/>.</summary>
    CountMin = 2,

    /// <summary>A <see cref="HeavyHitters"/>.</summary>
    HeavyHitters = 3,

    /// <summary>A <see cref="HyperLogLog"/>.</summary>
    HyperLogLog = 4,
}

/// <summary>
/// The format of all saved sketches; numbers are little-endian. "SKSK", version (1 byte, 1), kind (1), profile (1), 0 (1), the seed's
/// fingerprint (8; 0 in the compatible profile), the payload's length (8), the payload, and XXH64 of everything before (8). The checksum
/// only detects accidental corruption, so reading also checks every payload for impossible values.
/// </summary>
internal static class Envelope
{
    private const int HeaderBytes = 24;
    private const int ChecksumBytes = 8;
    private const byte Version = 1;

    private static ReadOnlySpan<byte> Magic => "SKSK"u8;

    /// <summary>Makes an array with everything except the payload, which the caller writes before calling <see cref="Seal"/>.</summary>
    public static byte[] Begin(SketchKind kind, SketchSeed? seed, long payloadBytes, out Span<byte> payload)
    {
        byte[] whole = new byte[checked(HeaderBytes + payloadBytes + ChecksumBytes)];
        Magic.CopyTo(whole);
        whole[4] = Version;
        whole[5] = (byte)kind;
        whole[6] = (byte)(seed is null ? SketchProfile.Compatible : SketchProfile.Keyed);
        BinaryPrimitives.WriteUInt64LittleEndian(whole.AsSpan(8), seed?.Fingerprint ?? 0);
        BinaryPrimitives.WriteInt64LittleEndian(whole.AsSpan(16), payloadBytes);
        payload = whole.AsSpan(HeaderBytes, (int)payloadBytes);
        return whole;
    }

    public static byte[] Seal(byte[] whole)
    {
        Span<byte> checksum = whole.AsSpan(whole.Length - ChecksumBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(checksum, XxHash64.Hash(whole.AsSpan(0, whole.Length - ChecksumBytes)));
        return whole;
    }

    /// <summary>The kind that the bytes claim to be, without checking the rest; null if they are not a saved sketch.</summary>
    public static SketchKind? KindOf(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= HeaderBytes + ChecksumBytes && bytes[..4].SequenceEqual(Magic) && Enum.IsDefined((SketchKind)bytes[5])
            ? (SketchKind)bytes[5]
            : null;

    /// <summary>Checks everything around the payload, and returns the payload.</summary>
    public static ReadOnlySpan<byte> Open(ReadOnlySpan<byte> bytes, SketchKind kind, SketchSeed? seed)
    {
        if (bytes.Length < HeaderBytes + ChecksumBytes || !bytes[..4].SequenceEqual(Magic))
        {
            throw new SketchFormatException("not a saved sketch: it does not start with \"SKSK\" and a complete header");
        }
        if (bytes[4] != Version)
        {
            throw new SketchFormatException(
                $"saved in version {bytes[4]} of the format, but this library only reads version {Version}: use a newer one");
        }
        ulong checksum = BinaryPrimitives.ReadUInt64LittleEndian(bytes[^ChecksumBytes..]);
        if (checksum != XxHash64.Hash(bytes[..^ChecksumBytes]))
        {
            throw new SketchFormatException("the checksum does not match: the data is corrupt or truncated");
        }
        if (bytes[5] != (byte)kind)
        {
            throw new SketchFormatException($"a saved {(SketchKind)bytes[5]} sketch, not {kind}");
        }
        CheckSeed(bytes, seed);
        ReadOnlySpan<byte> payload = bytes[HeaderBytes..^ChecksumBytes];
        if (BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]) != (ulong)payload.Length || bytes[7] != 0)
        {
            throw new SketchFormatException("the length in the header does not match the number of bytes");
        }
        return payload;
    }

    private static void CheckSeed(ReadOnlySpan<byte> bytes, SketchSeed? seed)
    {
        ulong fingerprint = BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]);
        switch ((SketchProfile)bytes[6])
        {
            case SketchProfile.Compatible when fingerprint == 0:
                if (seed is not null)
                {
                    throw new SketchFormatException("saved as an unkeyed sketch: read it without a seed");
                }
                break;
            case SketchProfile.Keyed when fingerprint != 0:
                if (seed?.Fingerprint != fingerprint)
                {
                    throw new SketchFormatException(
                        $"saved with a seed that has the fingerprint {fingerprint:x16}; "
                            + (seed is null ? "give that seed to read it" : $"the given seed has {seed.Fingerprint:x16}"));
                }
                break;
            default:
                throw new SketchFormatException($"the profile {bytes[6]} with the fingerprint {fingerprint:x16} does not exist");
        }
    }
}
