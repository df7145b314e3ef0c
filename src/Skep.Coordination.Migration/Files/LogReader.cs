using System.IO.Hashing;
using Skep.Jute;

namespace Skep.Coordination.Migration.Files;

/// <summary>
/// Reads <c>log.&lt;zxid&gt;</c>. ZooKeeper preallocates the file, so zeros follow the last record. A truncated record ends the log, as in
/// ZooKeeper, which had not acknowledged it yet. A complete record with a wrong checksum means corruption.
/// </summary>
internal sealed class LogReader
{
    /// <summary>"ZKLG".</summary>
    public const int Magic = 0x5a4b4c47;

    private const int HeaderBytes = 16;
    private const byte EndOfRecord = (byte)'B';

    private readonly CheckedInput _input;
    private bool _ended;

    /// <exception cref="ZooKeeperFormatException">The file is not a log.</exception>
    public LogReader(Stream stream)
    {
        _input = new CheckedInput(stream);
        if (_input.Left(HeaderBytes) < HeaderBytes)
        {
            Torn(0);
            return;
        }
        SnapshotReader.ReadHeader(_input, Magic, "log");
    }

    /// <summary>The offset of a truncated record; null if the log ends normally.</summary>
    public long? TornAt { get; private set; }

    /// <summary>The next transaction; null at the end.</summary>
    /// <exception cref="ZooKeeperFormatException">The log is corrupt.</exception>
    public LoggedTransaction? Read()
    {
        if (_ended || _input.Left(0) == 0)
        {
            _ended = true;
            return null;
        }
        long offset = _input.Offset;
        byte[]? record = ReadRecord(offset, out long sum);
        if (record is null)
        {
            return null;
        }
        if (sum != Adler32.HashToUInt32(record))
        {
            throw new ZooKeeperFormatException(offset, "the checksum does not match the transaction: the file is corrupt");
        }
        try
        {
            return TransactionReader.Read(record);
        }
        catch (JuteFormatException e)
        {
            throw new ZooKeeperFormatException(offset, e.Message);
        }
    }

    private byte[]? ReadRecord(long offset, out long sum)
    {
        sum = 0;
        try
        {
            sum = _input.ReadLong();
            int length = _input.ReadInt();
            if (length == 0 && sum == 0)
            {
                _ended = true;
                return null;
            }
            if (length > 0)
            {
                byte[] record = _input.ReadBytes(length);
                if (_input.ReadByte() == EndOfRecord)
                {
                    return record;
                }
            }
        }
        catch (ZooKeeperFormatException)
        {
            // The file ends inside the record.
        }
        Torn(offset);
        return null;
    }

    private void Torn(long offset)
    {
        _ended = true;
        TornAt = offset;
    }
}
