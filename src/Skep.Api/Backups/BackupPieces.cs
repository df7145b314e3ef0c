using Google.Protobuf;
using Skep.V1;

namespace Skep.Api.Backups;

/// <summary>
/// Writes and reads the field <see cref="BackupContent.Coordination"/> as a stream, so that its bytes are never all in memory. Each piece
/// is a protobuf field of its own, which earlier releases skip.
/// </summary>
public static class BackupPieces
{
    private const int MaxPieceSizeBytes = 64 * 1024;
    private const uint Tag = (BackupContent.CoordinationFieldNumber << 3) | (uint)WireFormat.WireType.LengthDelimited;

    /// <summary>Appends the bytes that <paramref name="write"/> writes as pieces, followed by the end mark.</summary>
    public static void Write(Stream content, Action<Stream> write)
    {
        using var pieces = new Writer(content);
        write(pieces);
        WritePiece(content, []);
    }

    /// <summary>Passes the pieces' bytes to <paramref name="read"/>, and leaves the content after their end mark.</summary>
    /// <exception cref="BackupException">The pieces are invalid, or not all of them were read.</exception>
    public static T Read<T>(Stream content, Func<Stream, T> read)
    {
        using var pieces = new Reader(content);
        T result = read(pieces);
        return pieces.ReadByte() < 0 ? result : throw Invalid();
    }

    private static void WritePiece(Stream content, ReadOnlySpan<byte> piece)
    {
        WriteVarint(content, Tag);
        WriteVarint(content, (uint)piece.Length);
        content.Write(piece);
    }

    private static void WriteVarint(Stream content, uint value)
    {
        for (; value >= 0x80; value >>= 7)
        {
            content.WriteByte((byte)(value | 0x80));
        }
        content.WriteByte((byte)value);
    }

    // CodedInputStream reads ahead, and would take bytes of the fields that follow.
    private static int ReadVarint(Stream content)
    {
        int value = 0;
        for (int shift = 0; shift < 28 && content.ReadByte() is >= 0 and int next; shift += 7)
        {
            value |= (next & 0x7f) << shift;
            if (next < 0x80)
            {
                return value;
            }
        }
        throw Invalid();
    }

    private static BackupException Invalid() => BackupFormat.Corrupt("its coordination data is invalid");

    private sealed class Writer(Stream content) : OneWayStream
    {
        public override bool CanWrite => true;

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            for (int at = 0; at < buffer.Length; at += MaxPieceSizeBytes)
            {
                WritePiece(content, buffer.Slice(at, Math.Min(MaxPieceSizeBytes, buffer.Length - at)));
            }
        }

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));
    }

    private sealed class Reader(Stream content) : OneWayStream
    {
        private int _left;
        private bool _hasEnded;

        public override bool CanRead => true;

        public override int Read(Span<byte> buffer)
        {
            if (_left == 0 && !_hasEnded)
            {
                _left = ReadVarint(content) == Tag ? ReadVarint(content) : throw Invalid();
                _hasEnded = _left == 0;
            }
            if (_hasEnded || buffer.IsEmpty)
            {
                return 0;
            }
            int count = content.Read(buffer[..Math.Min(_left, buffer.Length)]);
            _left -= count;
            return count > 0 ? count : throw Invalid();
        }

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));
    }

    private abstract class OneWayStream : Stream
    {
        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
