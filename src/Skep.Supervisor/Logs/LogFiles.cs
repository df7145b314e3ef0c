using System.Buffers.Binary;
using System.Globalization;
using Skep.Supervisor.Files;
using Skep.Supervisor.Native;

namespace Skep.Supervisor.Logs;

/// <summary>
/// The format of a task's log: files `log.N` with rising numbers, at most two of them, each with at most half of the log's size limit. A
/// record has a Unix time in ns (i64), the stream (u8: 1 or 2), the length (u32), and the bytes. The files are not synced, because the task
/// does not survive a power failure either.
/// </summary>
internal static class LogFormat
{
    public const int HeadBytes = 13;
    public const byte Stdout = 1;
    public const byte Stderr = 2;

    public static string PathOf(string directory, int number) =>
        directory + "/log." + number.ToString(CultureInfo.InvariantCulture);

    /// <summary>The numbers of the existing files, lowest first.</summary>
    public static List<int> Numbers(string directory)
    {
        var numbers = new List<int>();
        if (!Directory.Exists(directory))
        {
            return numbers;
        }
        foreach (string path in Directory.EnumerateFiles(directory, "log.*"))
        {
            if (int.TryParse(Path.GetFileName(path.AsSpan())[4..], NumberStyles.None, CultureInfo.InvariantCulture, out int number))
            {
                numbers.Add(number);
            }
        }
        numbers.Sort();
        return numbers;
    }
}

/// <summary>Appends to a task's log, and keeps it within its size limit.</summary>
internal sealed unsafe class LogAppender : IDisposable
{
    private readonly string _directory;
    private readonly long _fileBytes;
    private byte[] _batch = new byte[1024];
    private int _batchLength;
    private int _fd = -1;
    private long _written;

    /// <param name="maxBytes">The size limit of the log.</param>
    public LogAppender(string directory, long maxBytes)
    {
        _directory = directory;
        _fileBytes = maxBytes / 2;
        // If a supervisor was killed, the old file may end with a partial record, so a new file is begun.
        List<int> numbers = LogFormat.Numbers(directory);
        Number = numbers.Count == 0 ? 0 : numbers[^1] + 1;
    }

    /// <summary>The number of the current file, or of the next one.</summary>
    public int Number { get; private set; }

    public void Add(byte stream, long unixNs, ReadOnlySpan<byte> record)
    {
        int size = LogFormat.HeadBytes + record.Length;
        if (_batchLength + size > _batch.Length)
        {
            Array.Resize(ref _batch, Math.Max(_batch.Length * 2, _batchLength + size));
        }
        Span<byte> at = _batch.AsSpan(_batchLength);
        BinaryPrimitives.WriteInt64LittleEndian(at, unixNs);
        at[8] = stream;
        BinaryPrimitives.WriteUInt32LittleEndian(at[9..], (uint)record.Length);
        record.CopyTo(at[LogFormat.HeadBytes..]);
        _batchLength += size;
        // A batch never spans two files: it is written before the file would exceed its limit.
        if (_batchLength >= 64 * 1024 || _written + _batchLength + LogFormat.HeadBytes + LineSplitter.MaxRecordBytes > _fileBytes)
        {
            Write();
        }
    }

    /// <summary>Writes the added records.</summary>
    public void Write()
    {
        if (_batchLength == 0)
        {
            return;
        }
        if (_fd >= 0 && _written + _batchLength > _fileBytes)
        {
            _ = Libc.Close(_fd);
            _fd = -1;
            Number++;
        }
        if (_fd < 0)
        {
            NodeDirectories.Make(_directory);
            _fd = Libc.Open(LogFormat.PathOf(_directory, Number),
                Consts.OpenWriteOnly | Consts.OpenCreate | Consts.OpenAppend | Consts.OpenCloseOnExec, 0x180);
            _written = 0;
            foreach (int number in LogFormat.Numbers(_directory))
            {
                if (number < Number - 1)
                {
                    _ = Libc.Unlink(LogFormat.PathOf(_directory, number));
                }
            }
        }
        if (_fd >= 0)
        {
            fixed (byte* at = _batch)
            {
                if (Libc.Write(_fd, at, _batchLength) != _batchLength)
                {
                    // With a full disk, the log is lost but the task continues. The file may end with a partial record, so a new one is
                    // begun.
                    _ = Libc.Close(_fd);
                    _fd = -1;
                    Number++;
                }
            }
        }
        _written += _batchLength;
        _batchLength = 0;
        if (_batch.Length > 128 * 1024)
        {
            _batch = new byte[1024];
        }
    }

    public void Dispose()
    {
        Write();
        if (_fd >= 0)
        {
            _ = Libc.Close(_fd);
            _fd = -1;
        }
    }
}

/// <summary>Reads a task's log from its oldest record on, while others are being written.</summary>
internal sealed unsafe class LogCursor(string directory) : IDisposable
{
    private readonly byte[] _buffer = new byte[LogFormat.HeadBytes + LineSplitter.MaxRecordBytes + 48 * 1024];
    private int _at;
    private int _length;
    private int _fd = -1;
    private int _number = -1;
    private long _offset;

    /// <summary>Gets the next record; returns false if there is none (yet). The span is valid until the next call.</summary>
    public bool TryNext(out long unixNs, out byte stream, out ReadOnlySpan<byte> record)
    {
        while (true)
        {
            Span<byte> rest = _buffer.AsSpan(_at, _length - _at);
            if (rest.Length >= LogFormat.HeadBytes)
            {
                uint size = BinaryPrimitives.ReadUInt32LittleEndian(rest[9..]);
                if (size > LineSplitter.MaxRecordBytes)
                {
                    // The file is corrupt, and the position of its next record is unknown.
                    _length = _at = 0;
                    _offset = long.MaxValue;
                }
                else if (rest.Length >= LogFormat.HeadBytes + (int)size)
                {
                    unixNs = BinaryPrimitives.ReadInt64LittleEndian(rest);
                    stream = rest[8];
                    record = rest.Slice(LogFormat.HeadBytes, (int)size);
                    _at += LogFormat.HeadBytes + (int)size;
                    return true;
                }
            }
            if (!Fill())
            {
                unixNs = 0;
                stream = 0;
                record = default;
                return false;
            }
        }
    }

    public void Dispose()
    {
        if (_fd >= 0)
        {
            _ = Libc.Close(_fd);
            _fd = -1;
        }
    }

    private bool Fill()
    {
        if (_fd >= 0 && _offset != long.MaxValue)
        {
            _buffer.AsSpan(_at, _length - _at).CopyTo(_buffer);
            _length -= _at;
            _at = 0;
            fixed (byte* to = _buffer)
            {
                nint count = Libc.PRead(_fd, to + _length, _buffer.Length - _length, _offset);
                if (count > 0)
                {
                    _length += (int)count;
                    _offset += count;
                    return true;
                }
            }
        }
        // This is the end of the file. It is final only if there is a newer file.
        foreach (int number in LogFormat.Numbers(directory))
        {
            if (number > _number)
            {
                int fd = Libc.Open(LogFormat.PathOf(directory, number), Consts.OpenReadOnly | Consts.OpenCloseOnExec);
                if (fd < 0)
                {
                    continue;
                }
                // A partial record at the end of the old file comes from a supervisor that was killed.
                Dispose();
                (_fd, _number, _offset, _at, _length) = (fd, number, 0, 0, 0);
                return true;
            }
        }
        return false;
    }
}
