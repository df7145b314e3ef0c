using System.Runtime.InteropServices;
using Skep.Kafka;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>Files that are written in one piece. Metadata files start with their format version, and end with a checksum.</summary>
internal static class DiskFiles
{
    // Later builds add fields at the end of a file, which earlier ones ignore.
    private const short Version = 1;

    // The same layout, for content that they must refuse: they would delete compacted segments, and serve aborted records.
    private const short ThirdLevelVersion = 2;

    /// <summary>Reads a file with metadata.</summary>
    /// <param name="isCorrupt">Whether its checksum is wrong.</param>
    /// <returns>null if it is missing or corrupt.</returns>
    /// <exception cref="InvalidDataException">It was written in a later format.</exception>
    public static ReadOnlyMemory<byte>? ReadMetadata(this IDisk disk, string name, out bool isCorrupt)
    {
        isCorrupt = false;
        using IDiskFile? file = disk.OpenIfExists(name);
        if (file is null)
        {
            return null;
        }

        byte[] content = new byte[file.LengthBytes];
        file.Read(0, content);
        const int Ends = sizeof(short) + sizeof(uint);
        if (content.Length < Ends || Crc32C.Compute(content.AsSpan(..^4)) != MemoryMarshal.Read<uint>(content.AsSpan(^4..)))
        {
            isCorrupt = true;
            return null;
        }

        short version = MemoryMarshal.Read<short>(content);
        return version is Version or ThirdLevelVersion
            ? content.AsMemory(2..^4)
            : throw new InvalidDataException(
                $"the file {name} in {disk.Directory} has format {version}, and this build reads up to {ThirdLevelVersion}");
    }

    /// <summary>Replaces a file with metadata, using the reserve if necessary.</summary>
    public static void WriteMetadata(this IDisk disk, string name, KafkaWriter content, DiskSpace space, bool needsThirdLevel = false)
    {
        byte[] whole = new byte[sizeof(short) + content.Length + sizeof(uint)];
        MemoryMarshal.Write(whole, needsThirdLevel ? ThirdLevelVersion : Version);
        content.Written.CopyTo(whole.AsMemory(sizeof(short)));
        MemoryMarshal.Write(whole.AsSpan(^4..), Crc32C.Compute(whole.AsSpan(..^4)));
        space.WithReserve(() => disk.Replace(name, whole));
    }

    /// <summary>Replaces a file atomically and durably.</summary>
    public static void Replace(this IDisk disk, string name, ReadOnlySpan<byte> content)
    {
        string beside = name + ".new";
        using (IDiskFile file = disk.Create(beside, 0))
        {
            file.Write(0, content);
            file.Sync();
        }

        disk.Rename(beside, name);
        disk.SyncDirectory();
    }

    public static IDiskFile? OpenIfExists(this IDisk disk, string name)
    {
        try
        {
            return disk.Open(name);
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    public static void DeleteIfExists(this IDisk disk, string name)
    {
        try
        {
            disk.Delete(name);
        }
        catch (DiskException e) when (e.Errno == Libc.ENOENT)
        {
            // It is gone, as wanted.
        }
    }
}
