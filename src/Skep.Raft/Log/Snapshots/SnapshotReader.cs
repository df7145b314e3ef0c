using System.Buffers.Binary;
using Skep.Linux;

namespace Skep.Raft.Log;

/// <summary>
/// Reads a snapshot file as a stream of the state machine's bytes; each chunk is verified before it is returned, and a file without its end
/// is refused.
/// </summary>
internal sealed class SnapshotReader : Stream
{
    private readonly IDiskFile _file;
    private readonly string _path;
    private readonly FrameCipher _cipher;
    private byte[] _frame = [];
    private byte[] _payload = [];
    private ReadOnlyMemory<byte> _chunk;
    private long _offset = LogFormat.HeaderSizeBytes;
    private ulong _counter;
    private ulong _chunks;
    private ulong _sizeBytes;
    private bool _ended;

    private SnapshotReader(IDiskFile file, string path, FrameCipher cipher)
    {
        _file = file;
        _path = path;
        _cipher = cipher;
    }

    /// <summary>The last entry that is in the snapshot, and its term.</summary>
    public ulong Index { get; private set; }

    public ulong Term { get; private set; }

    /// <summary>The group's members as of this snapshot.</summary>
    public ReadOnlyMemory<byte> Configuration { get; private set; }

    public ulong ConfigurationIndex { get; private set; }

    /// <summary>Bytes of the state that were read so far.</summary>
    public long SizeBytes => (long)_sizeBytes;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Opens a snapshot and reads its head.</summary>
    /// <exception cref="LogCorruptException">Header or head are not as written.</exception>
    /// <exception cref="WrongDataKeyException">Encrypted with a key that was not provided.</exception>
    public static SnapshotReader Open(IDisk disk, DataKeys keys, ulong group, ulong index)
    {
        string name = FileNames.Snapshot(group, index);
        string path = Path.Combine(disk.Directory, name);
        IDiskFile file = disk.Open(name);
        SnapshotReader? reader = null;
        try
        {
            byte[] head = new byte[LogFormat.HeaderSizeBytes];
            var header = FileHeader.Read(head.AsSpan(0, file.Read(0, head)), FileKind.Snapshot, index, path);
            byte[] key = keys.Find(header.KeyId) ?? throw new WrongDataKeyException(path);
            reader = new SnapshotReader(file, path, new FrameCipher(key, header));
            reader.ReadHead(group, index);
            return reader;
        }
        catch (Exception e)
        {
            reader?.Dispose();
            file.Dispose();
            if (e is IOException)
            {
                throw new LogCorruptException(path, 0, $"it cannot be read: {e.Message}", e);
            }

            throw;
        }
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        while (_chunk.IsEmpty && !_ended)
        {
            NextChunk();
        }

        int size = Math.Min(buffer.Length, _chunk.Length);
        _chunk.Span[..size].CopyTo(buffer);
        _chunk = _chunk[size..];
        return size;
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return new ValueTask<int>(Read(buffer.Span));
    }

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _cipher.Dispose();
            _file.Dispose();
        }

        base.Dispose(disposing);
    }

    private void ReadHead(ulong group, ulong index)
    {
        LogRecord head = NextRecord();
        if (head.Type != RecordType.SnapshotHead || head.Group != group || head.Index != index || head.Payload.Length < sizeof(ulong))
        {
            throw new LogCorruptException(
                _path, LogFormat.HeaderSizeBytes, $"the first record is not the head of snapshot {index} of group {group}");
        }

        Index = head.Index;
        Term = head.Term;
        ConfigurationIndex = BinaryPrimitives.ReadUInt64LittleEndian(head.Payload.Span);
        Configuration = head.Payload[sizeof(ulong)..].ToArray();
    }

    private void NextChunk()
    {
        long at = _offset;
        LogRecord record = NextRecord();
        switch (record.Type)
        {
            case RecordType.SnapshotChunk when record.Index == _chunks:
                _chunk = record.Payload;
                _chunks++;
                _sizeBytes += (ulong)record.Payload.Length;
                break;
            case RecordType.SnapshotEnd when record.Index == _chunks && record.Term == _sizeBytes:
                _ended = true;
                break;
            default:
                throw new LogCorruptException(
                    _path, at, $"a record of type {(byte)record.Type} with number {record.Index} does not follow chunk {_chunks}");
        }
    }

    // Its payload is valid until the next one is read.
    private LogRecord NextRecord()
    {
        long at = _offset;
        Span<byte> start = stackalloc byte[LogFormat.FrameHeaderSizeBytes];
        uint size = _file.Read(at, start) == start.Length ? BinaryPrimitives.ReadUInt32LittleEndian(start[4..]) : 0;
        if (size is < LogFormat.FrameOverheadBytes or > LogFormat.FrameOverheadBytes + LogFormat.MaxPayloadSizeBytes)
        {
            throw new LogCorruptException(_path, at, "the file ends before the snapshot does");
        }

        Reserve(ref _frame, (int)size);
        Span<byte> frame = _frame.AsSpan(0, (int)size);
        int read = _file.Read(at, frame);
        LogRecord record = default;
        string? wrong = FrameHeader.Read(frame[..read], at, out FrameHeader header);
        if (wrong is null)
        {
            Reserve(ref _payload, header.PayloadLengthBytes);
            wrong = _cipher.Read(frame, header, _payload.AsMemory(0, header.PayloadLengthBytes), out record);
        }

        wrong ??= header.Counter == _counter ? null : $"the record is number {header.Counter}, expected {_counter}";
        if (wrong is not null)
        {
            throw new LogCorruptException(_path, at, wrong);
        }

        _counter++;
        _offset += header.PaddedLengthBytes;
        return record;
    }

    private static void Reserve(ref byte[] buffer, int sizeBytes)
    {
        if (buffer.Length < sizeBytes)
        {
            buffer = GC.AllocateUninitializedArray<byte>(sizeBytes);
        }
    }
}
