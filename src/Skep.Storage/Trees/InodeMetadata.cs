using System.Buffers;
using Google.Protobuf;
using Skep.Linux;
using Skep.V1;
using static Skep.Storage.Trees.FileCalls;

namespace Skep.Storage.Trees;

/// <summary>Reads and sets all about a file but its content: numeric owner, mode, modification time and extended attributes.</summary>
internal static class InodeMetadata
{
    // The kernel's limit for an attribute, for the list of their names, and more than that for a link.
    private const int MaxBytes = 64 * 1024;
    private const long OmitTime = (1L << 30) - 2;

    public static FileTreeEntry Read(Inode inode, ByteString name)
    {
        using IMemoryOwner<byte> rented = MemoryPool<byte>.Shared.Rent(MaxBytes);
        Span<byte> buffer = rented.Memory.Span;
        InodeStatus status = inode.Status;
        var entry = new FileTreeEntry
        {
            Name = name,
            Mode = status.Mode,
            User = status.User,
            Group = status.Group,
            ModifiedSeconds = status.ModifiedSeconds,
            ModifiedNanos = status.ModifiedNanos,
            SizeBytes = status.Type == InodeType.File ? status.Size : 0,
            Device = status.Device,
        };
        if (status.Type == InodeType.SymbolicLink)
        {
            entry.SymbolicLink = ByteString.CopyFrom(buffer[..(int)inode.Check(ReadLink(inode.Descriptor, [0], buffer, MaxBytes), "read")]);
        }
        foreach (ByteString attribute in AttributeNames(inode))
        {
            nint size = GetAttribute(inode.Alias, Terminated(attribute.Span), buffer, MaxBytes);
            if (size >= 0 || LastError != ENODATA)
            {
                var value = ByteString.CopyFrom(buffer[..(int)inode.Check(size, "read an extended attribute of")]);
                entry.Attributes.Add(new FileTreeAttribute { Name = attribute, Value = value });
            }
        }
        return entry;
    }

    /// <summary>Call it after the last write, which would clear the set-user-ID bit and capabilities.</summary>
    public static void Apply(Inode inode, FileTreeEntry entry)
    {
        inode.Check(SetOwner(inode.Descriptor, [0], entry.User, entry.Group, EmptyPath), "set the owner of");

        // A new file may have inherited an ACL from its directory.
        foreach (ByteString name in AttributeNames(inode).Except(entry.Attributes.Select(static a => a.Name)))
        {
            inode.Check(RemoveAttribute(inode.Alias, Terminated(name.Span)), "remove an extended attribute of");
        }
        foreach (FileTreeAttribute attribute in entry.Attributes)
        {
            inode.Check(
                SetAttribute(inode.Alias, Terminated(attribute.Name.Span), attribute.Value.Span, attribute.Value.Length, 0),
                "set an extended attribute of");
        }
        if (inode.Status.Type != InodeType.SymbolicLink)
        {
            inode.Check(SetMode(inode.Alias, entry.Mode & 0xFFF), "set the mode of");
        }
        ReadOnlySpan<long> times = [0, OmitTime, entry.ModifiedSeconds, entry.ModifiedNanos];
        inode.Check(SetTimes(CurrentDirectory, inode.Alias, times, 0), "set the time of");
    }

    private static List<ByteString> AttributeNames(Inode inode)
    {
        using IMemoryOwner<byte> rented = MemoryPool<byte>.Shared.Rent(MaxBytes);
        nint size = ListAttributes(inode.Alias, rented.Memory.Span, MaxBytes);
        if (size < 0 && LastError == Libc.EOPNOTSUPP)
        {
            return [];
        }
        ReadOnlySpan<byte> list = rented.Memory.Span[..(int)inode.Check(size, "list the extended attributes of")];
        List<ByteString> names = [];
        foreach (Range range in list.Split((byte)0))
        {
            // The SELinux label belongs to the machine, and its engine sets it.
            if (list[range] is { IsEmpty: false } name && !name.SequenceEqual("security.selinux"u8))
            {
                names.Add(ByteString.CopyFrom(name));
            }
        }
        return names;
    }
}
