using Google.Protobuf;

namespace Skep.Streams.Metadata;

/// <summary>How ids are encoded in messages, and messages in snapshots.</summary>
internal static class Wire
{
    private const int MaxLength = 5;

    public static ByteString Bytes(Guid id) => ByteString.CopyFrom(id.ToByteArray(bigEndian: true));

    public static Guid Id(ByteString bytes) => bytes.Length == 16 ? new Guid(bytes.Span, bigEndian: true) : default;

    /// <summary>Reads the next length-prefixed message.</summary>
    /// <returns>null at the end.</returns>
    public static T? TryRead<T>(Stream from, MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        (uint length, int shift) = (0, 0);
        for (int i = 0; i < MaxLength; i++, shift += 7)
        {
            int next = from.ReadByte();
            if (next < 0)
            {
                return i == 0 ? null : throw new InvalidDataException("a snapshot ends within a message");
            }

            length |= (uint)(next & 0x7f) << shift;
            if (next < 0x80)
            {
                byte[] message = new byte[length];
                from.ReadExactly(message);
                return parser.ParseFrom(message);
            }
        }

        throw new InvalidDataException("a message in a snapshot has an invalid length");
    }
}
