using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using Skep.Linux;
using Skep.V1;

namespace Skep.Networking.Table;

/// <summary>
/// The saved endpoint table, from which a restarted agent continues without managers: a header line with the format and the node's ID, a
/// complete table, and the updates since. Each record has its size and CRC-32C in front, as little-endian 32-bit numbers.
/// </summary>
/// <remarks>
/// An update is appended before it reaches the kernel, so the file is never older than the kernel's state. That needs no sync, because
/// only a power failure loses writes, and it also clears the kernel.
/// </remarks>
internal sealed class TableFile(string path, string nodeId)
{
    private const int FrameBytes = 8, MinRewriteBytes = 64 * 1024;

    private readonly byte[] _header = Encoding.UTF8.GetBytes($"skep endpoints 1 {nodeId}\n");

    // How much may be appended before the file is rewritten. Negative if its end is not known to be intact.
    private long _appendableBytes = -1;

    /// <summary>The saved updates, up to the first incomplete or corrupt one. A file of another node or format has none.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public List<EndpointUpdate> Load()
    {
        var updates = new List<EndpointUpdate>();
        ReadOnlySpan<byte> rest = File.Exists(path) ? File.ReadAllBytes(path) : [];
        for (rest = rest.StartsWith(_header) ? rest[_header.Length..] : []; rest.Length >= FrameBytes;)
        {
            int size = BinaryPrimitives.ReadInt32LittleEndian(rest);
            if (size <= 0 || size > rest.Length - FrameBytes
                || Crc32C.Compute(rest.Slice(FrameBytes, size)) != BinaryPrimitives.ReadUInt32LittleEndian(rest[4..]))
            {
                break;
            }
            updates.Add(EndpointUpdate.Parser.ParseFrom(rest.Slice(FrameBytes, size)));
            rest = rest[(FrameBytes + size)..];
        }
        return updates;
    }

    /// <summary>Saves an update that the table has applied, or with null the whole table.</summary>
    /// <exception cref="IOException">It was not saved. The outdated file is deleted.</exception>
    public void Save(EndpointTable table, EndpointUpdate? update)
    {
        long appendable = _appendableBytes;
        _appendableBytes = -1;
        try
        {
            // Appending would create a deleted file with the default mode, and routes contain password hashes.
            if (update is { Complete: false } && Frame(update) is var record && record.Length <= appendable && File.Exists(path))
            {
                File.AppendAllBytes(path, record);
                _appendableBytes = appendable - record.Length;
            }
            else
            {
                byte[] whole = [.. _header, .. Frame(table.Snapshot())];
                WholeFile.Write(path, whole);
                _appendableBytes = Math.Max(whole.Length, MinRewriteBytes);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _ = Libc.Unlink(path);
            throw new IOException(e.Message, e);
        }
    }

    private static byte[] Frame(EndpointUpdate update)
    {
        byte[] record = new byte[FrameBytes + update.CalculateSize()];
        update.WriteTo(record.AsSpan(FrameBytes));
        BinaryPrimitives.WriteInt32LittleEndian(record, record.Length - FrameBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(record.AsSpan(4), Crc32C.Compute(record.AsSpan(FrameBytes)));
        return record;
    }
}
