using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;
using Skep.V1;
using static Skep.Storage.Trees.FileCalls;

namespace Skep.Storage.Trees;

/// <summary>Applies a pass of a <see cref="TreeSender"/> to a directory. It trusts nothing in its input.</summary>
public sealed class TreeReceiver
{
    private const int PunchHoleKeepSize = 3;
    private const uint OwnerOnly = 0x1C0;

    private readonly byte[] _buffer = new byte[TreeFormat.MaxExtentBytes];
    private readonly Inode _root;
    private readonly Stream _input;
    private readonly CancellationToken _ct;
    private long _writtenBytes;

    private TreeReceiver(Inode root, Stream input, CancellationToken ct) => (_root, _input, _ct) = (root, input, ct);

    /// <summary>Reads the input to its end. It does not sync.</summary>
    /// <returns>How much it has written to files.</returns>
    /// <exception cref="InvalidDataException">The input is truncated or invalid.</exception>
    /// <exception cref="IOException">A file cannot be written.</exception>
    public static long Receive(string directory, Stream input, CancellationToken ct)
    {
        if (input.ReadByte() is >= 0 and not TreeFormat.Version and var version)
        {
            throw new InvalidDataException($"the volume's data has format {version}, and this node reads {TreeFormat.Version}; upgrade it");
        }
        using var root = Inode.OpenRoot(directory);
        FileTreeEntry entry = TreeFormat.Read(input).Entry ?? throw TreeFormat.Corrupt("it has no root directory");
        var receiver = new TreeReceiver(root, input, ct);
        receiver.ReceiveDirectory(root);
        InodeMetadata.Apply(root, entry);
        if (input.ReadByte() >= 0)
        {
            throw TreeFormat.Corrupt("more data follows after its end");
        }
        return receiver._writtenBytes;
    }

    private static Inode Create(Inode directory, FileTreeEntry entry, InodeType type)
    {
        directory.Delete(entry.Name.Span);
        byte[] name = Inode.Checked(entry.Name.Span);
        int result = type switch
        {
            InodeType.Directory => MakeDirectory(directory.Descriptor, name, OwnerOnly),
            InodeType.SymbolicLink => MakeSymbolicLink(Terminated(entry.SymbolicLink.Span), directory.Descriptor, name),
            _ => MakeNode(directory.Descriptor, name, (uint)type | OwnerOnly, entry.Device),
        };
        directory.Check(result, "create an entry in");
        return Existing(directory, entry.Name.Span, type) ?? throw TreeFormat.Corrupt("an entry has no valid type");
    }

    private static Inode? Existing(Inode directory, ReadOnlySpan<byte> name, InodeType type)
    {
        Inode? found = directory.Find(name);
        if (found?.Status.Type == type)
        {
            return found;
        }
        found?.Dispose();
        return null;
    }

    private static void LinkTo(Inode from, ReadOnlySpan<byte> path, Inode directory, ByteString name)
    {
        if (path.IndexOf((byte)'/') is >= 0 and var slash)
        {
            using Inode next = Existing(from, path[..slash], InodeType.Directory)
                ?? throw TreeFormat.Corrupt("a hard link points outside the volume");
            LinkTo(next, path[(slash + 1)..], directory, name);
            return;
        }
        directory.Delete(name.Span);
        directory.Check(Link(from.Descriptor, Inode.Checked(path), directory.Descriptor, Inode.Checked(name.Span), 0), "create a link in");
    }

    private FileTreeRecord? NextBeforeEnd()
    {
        _ct.ThrowIfCancellationRequested();
        return TreeFormat.Read(_input) is { End: false } record ? record : null;
    }

    private void ReceiveDirectory(Inode directory)
    {
        HashSet<ByteString> obsolete = directory.List();
        while (NextBeforeEnd() is { } record)
        {
            if (record.Entry is { } entry)
            {
                obsolete.Remove(entry.Name);
                ReceiveEntry(directory, entry);
            }
            else if (!obsolete.Remove(record.Unchanged))
            {
                throw TreeFormat.Corrupt("a file of the previous pass is missing");
            }
        }
        foreach (ByteString name in obsolete)
        {
            directory.Delete(name.Span);
        }
    }

    private void ReceiveEntry(Inode directory, FileTreeEntry entry)
    {
        if (!entry.HardLink.IsEmpty)
        {
            LinkTo(_root, entry.HardLink.Span, directory, entry.Name);
            return;
        }
        InodeType type = InodeStatus.TypeOf(entry.Mode);
        using Inode inode = (entry.IsPatch || type == InodeType.Directory ? Existing(directory, entry.Name.Span, type) : null)
            ?? (entry.IsPatch ? throw TreeFormat.Corrupt("a file of the previous pass is missing") : Create(directory, entry, type));
        if (type == InodeType.Directory)
        {
            ReceiveDirectory(inode);
        }
        else if (type == InodeType.File)
        {
            ReceiveFile(inode, entry.SizeBytes);
        }
        InodeMetadata.Apply(inode, entry);
    }

    private void ReceiveFile(Inode inode, long size)
    {
        using SafeFileHandle file = inode.Open(WriteOnly);
        inode.Check(Libc.Truncate(file, size), "set the size of");
        while (NextBeforeEnd() is { } record)
        {
            if (record.Extent is not { Offset: >= 0, Length: > 0 and <= TreeFormat.MaxExtentBytes } extent
                || extent.Offset > size - extent.Length)
            {
                throw TreeFormat.Corrupt("an extent is outside its file");
            }
            Span<byte> data = _buffer.AsSpan(0, extent.Length);
            if (!extent.IsHole)
            {
                TreeFormat.Fill(_input, data);
                _writtenBytes += data.Length;
                RandomAccess.Write(file, data, extent.Offset);
            }
            else if (Allocate(file, PunchHoleKeepSize, extent.Offset, extent.Length) < 0)
            {
                // The file system has no holes.
                data.Clear();
                RandomAccess.Write(file, data, extent.Offset);
            }
        }
    }
}
