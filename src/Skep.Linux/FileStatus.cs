using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Skep.Linux;

/// <summary>A file's metadata.</summary>
/// <param name="Type">Regular file, directory, socket or other.</param>
/// <param name="Mode">Its permission bits.</param>
/// <param name="User">Its owner.</param>
public readonly record struct FileStatus(FileType Type, UnixFileMode Mode, uint User, uint Group)
{
    private const int CurrentDirectory = -100;
    private const int DoNotFollowLinks = 0x100;
    private const uint TypeModeOwnersAndInode = 0x1 | 0x2 | 0x8 | 0x10 | 0x100;
    private const int TypeMask = 0xf000;

    /// <summary>The number of its inode.</summary>
    public ulong Inode { get; private init; }

    /// <summary>The major and minor number of its file system's device.</summary>
    public ulong Device { get; private init; }

    /// <summary>Reads a file's metadata. Returns null on failure; the last P/Invoke error has the reason.</summary>
    public static FileStatus? Of(string path, bool followsLinks = true)
    {
        // struct statx (linux/stat.h) has its owner at byte 20, the group at 24, the mode at 28 and the inode at 32, on every architecture.
        Span<byte> status = stackalloc byte[256];
        int flags = followsLinks ? 0 : DoNotFollowLinks;
        if (Libc.StatX(CurrentDirectory, path, flags, TypeModeOwnersAndInode, ref MemoryMarshal.GetReference(status)) != 0)
        {
            return null;
        }
        int mode = BinaryPrimitives.ReadUInt16LittleEndian(status[28..]);
        return new FileStatus(
            (FileType)(mode & TypeMask),
            (UnixFileMode)(mode & ~TypeMask),
            BinaryPrimitives.ReadUInt32LittleEndian(status[20..]),
            BinaryPrimitives.ReadUInt32LittleEndian(status[24..]))
        {
            Inode = BinaryPrimitives.ReadUInt64LittleEndian(status[32..]),
            Device = BinaryPrimitives.ReadUInt64LittleEndian(status[136..]), // stx_dev_major and stx_dev_minor
        };
    }
}

/// <summary>Some of the file types of inode(7).</summary>
public enum FileType
{
    Regular = 0x8000,
    Socket = 0xc000,
}
