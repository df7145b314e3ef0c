using Skep.Agent.Executors;
using Skep.Storage;

namespace Skep.Agent.Connections;

/// <summary>
/// Keeps an archive on the node's disk until all of it has arrived. Extraction overwrites files in place, so an archive that ended early
/// would leave a truncated file instead of the earlier one.
/// </summary>
/// <param name="maxBytes">The rest of a larger archive is extracted as it arrives.</param>
internal sealed class ArchiveSpool(string directory, long maxBytes)
{
    private const int ChunkBytes = 64 * 1024;
    private const long MaxReserveBytes = 1L << 30;

    // The layout of a tar header.
    private const int BlockBytes = 512, SizeOffset = 124, SizeLength = 12, MagicOffset = 257;

    /// <summary>It takes at most half of the space beyond a reserve, because the destination may be on the same disk.</summary>
    public static ArchiveSpool In(string directory) => new(directory, SpareBytesIn(directory) / 2);

    /// <param name="receiving">Ends the wait for the archive.</param>
    /// <param name="extracting">Ends the extraction of a complete archive.</param>
    /// <exception cref="TaskRejectedException">The archive is truncated, or cannot be stored. Nothing was extracted.</exception>
    public async Task ExtractAsync(
        Stream archive, Func<Stream, CancellationToken, Task> extract, CancellationToken receiving, CancellationToken extracting)
    {
        await using FileStream spool = Create();
        bool isWhole = await FillAsync(spool, archive, receiving);
        if (isWhole && EndsInsideFile(spool))
        {
            throw new TaskRejectedException("the archive ends in the middle of a file, so nothing was copied");
        }

        spool.Position = 0;
        await (isWhole ? extract(spool, extracting) : StreamPipe.RunAsync(WriteAllAsync, extract, receiving));

        async Task WriteAllAsync(Stream target, CancellationToken ct)
        {
            await spool.CopyToAsync(target, ct);
            await archive.CopyToAsync(target, ct);
        }
    }

    private static long SpareBytesIn(string directory)
    {
        var disk = new DriveInfo(directory);
        return disk.AvailableFreeSpace - Math.Min(disk.TotalSize / 20, MaxReserveBytes);
    }

    // Only plain tar is checked. Whatever else the runtime accepts, such as a compressed archive, is left to it.
    private static bool EndsInsideFile(FileStream spool)
    {
        Span<byte> header = stackalloc byte[BlockBytes];
        long position = 0;
        while (position + BlockBytes <= spool.Length)
        {
            spool.Position = position;
            spool.ReadExactly(header);
            if (SizeIn(header) is not { } size)
            {
                return false;
            }

            position += BlockBytes + ((size + BlockBytes - 1) / BlockBytes * BlockBytes);
        }

        return position > spool.Length;
    }

    // Null if the block is no header, or its size is not octal.
    private static long? SizeIn(ReadOnlySpan<byte> header)
    {
        ReadOnlySpan<byte> digits = header.Slice(SizeOffset, SizeLength).Trim(" \0"u8);
        if (!header[MagicOffset..].StartsWith("ustar"u8) || digits.ContainsAnyExceptInRange((byte)'0', (byte)'7'))
        {
            return null;
        }

        long size = 0;
        foreach (byte digit in digits)
        {
            size = (size * 8) + (digit - '0');
        }

        return size;
    }

    // The file has no name, so not even a crash leaves it behind.
    private FileStream Create()
    {
        string path = Path.Combine(directory, $"copy-{Path.GetRandomFileName()}");
        try
        {
            var spool = new FileStream(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.Delete, bufferSize: 0);
            File.Delete(path);
            return spool;
        }
        catch (IOException e)
        {
            throw NotStored(e);
        }
    }

    // Returns whether it has the whole archive. Other copies and tasks may take the space meanwhile.
    private async Task<bool> FillAsync(FileStream spool, Stream archive, CancellationToken ct)
    {
        byte[] chunk = new byte[ChunkBytes];
        while (spool.Position < maxBytes && SpareBytesIn(directory) > 0)
        {
            int read = await archive.ReadAtLeastAsync(chunk, chunk.Length, throwOnEndOfStream: false, ct);
            try
            {
                await spool.WriteAsync(chunk.AsMemory(0, read), ct);
            }
            catch (IOException e)
            {
                throw NotStored(e);
            }

            if (read < chunk.Length)
            {
                return true;
            }
        }

        return false;
    }

    private TaskRejectedException NotStored(IOException cause) =>
        new($"the node cannot store the archive in {directory}, so nothing was copied: {cause.Message}", cause);
}
