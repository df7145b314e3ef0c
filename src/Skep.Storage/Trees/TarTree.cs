using System.Formats.Tar;
using System.Text;
using Google.Protobuf;
using Skep.V1;

namespace Skep.Storage.Trees;

/// <summary>
/// Sends a tar archive as one pass of a <see cref="TreeSender"/>. An archive may list its entries in any order, so it is
/// indexed first. Nothing is extracted here, and so owners need no privileges, and links lead nowhere.
/// </summary>
public sealed class TarTree
{
    private const string AttributePrefix = "SCHILY.xattr.", SparsePrefix = "GNU.sparse.";
    private const int BlockBytes = 512;
    private const uint DefaultDirectoryMode = (uint)InodeType.Directory | 0b111_101_101;
    private const uint Fifo = 0x1000, CharacterDevice = 0x2000, BlockDevice = 0x6000;

    private readonly Stream _archive;
    private readonly int _stripComponents;
    private readonly Node _root = Node.NewDirectory();
    private int _entries;

    private TarTree(Stream archive, int stripComponents) => (_archive, _stripComponents) = (archive, stripComponents);

    /// <summary>The names at the top of the tree, and whether each is a directory.</summary>
    public IEnumerable<(string Name, bool IsDirectory)> TopLevel =>
        _root.Children!.Select(static child => (child.Key, child.Value.Children is not null));

    /// <summary>How many extended attributes are left out, because they are not text.</summary>
    public int OmittedAttributes { get; private set; }

    /// <param name="archive">Not compressed, and seekable.</param>
    /// <param name="stripComponents">How many leading directories are removed from each path.</param>
    /// <exception cref="InvalidDataException">It is no archive, is truncated, or has an entry that cannot be imported.</exception>
    public static TarTree Index(Stream archive, int stripComponents, CancellationToken ct)
    {
        var tree = new TarTree(archive, stripComponents);
        using var reader = new TarReader(archive, leaveOpen: true);
        long end = 0;
        try
        {
            while (reader.GetNextEntry() is { } entry)
            {
                ct.ThrowIfCancellationRequested();
                end = archive.Position;
                tree.Add(entry);
            }
        }
        catch (Exception e) when (e is EndOfStreamException or NotSupportedException or FormatException or OverflowException)
        {
            throw new InvalidDataException($"it is not a complete tar archive, or has sparse files ({e.Message})", e);
        }
        if (archive.Length < end + BlockBytes)
        {
            throw new InvalidDataException("it is truncated, or not a tar archive");
        }

        // A reader takes a header that was overwritten with zeros for the end.
        archive.Position = end;
        return HasOnlyZeros(archive) ? tree : throw new InvalidDataException("it is corrupt, or several archives in one file");
    }

    public void Send(Stream output, CancellationToken ct)
    {
        output.WriteByte(TreeFormat.Version);
        Send(_root, name: "", path: "", output, new byte[TreeFormat.MaxExtentBytes], ct);
    }

    private static bool HasOnlyZeros(Stream rest)
    {
        byte[] buffer = new byte[64 * 1024];
        for (int count = rest.Read(buffer); count > 0; count = rest.Read(buffer))
        {
            if (buffer.AsSpan(0, count).ContainsAnyExcept((byte)0))
            {
                return false;
            }
        }
        return true;
    }

    private static InvalidDataException Invalid(TarEntry entry, string problem) =>
        new($"entry {string.Concat(entry.Name.Take(200).Select(static c => char.IsControl(c) ? '?' : c))} {problem}");

    private static uint TypeOf(TarEntry entry) => entry.EntryType switch
    {
        TarEntryType.Directory => (uint)InodeType.Directory,
        TarEntryType.RegularFile or TarEntryType.V7RegularFile or TarEntryType.ContiguousFile => (uint)InodeType.File,
        TarEntryType.SymbolicLink => (uint)InodeType.SymbolicLink,
        TarEntryType.Fifo => Fifo,
        TarEntryType.CharacterDevice => CharacterDevice,
        TarEntryType.BlockDevice => BlockDevice,
        _ => throw Invalid(entry, $"has the type {entry.EntryType}; extract the archive as root, and import the directory"),
    };

    private void Add(TarEntry entry)
    {
        if (entry.EntryType == TarEntryType.GlobalExtendedAttributes || Split(entry, entry.Name) is not { } path)
        {
            return;
        }
        if (path is not [.. var parents, var name])
        {
            _root.Entry = entry.EntryType == TarEntryType.Directory ? Describe(entry) : _root.Entry;
            return;
        }
        Node parent = parents.Aggregate(_root, (directory, part) => Enter(entry, directory, part));
        if (entry.EntryType == TarEntryType.Directory)
        {
            Enter(entry, parent, name).Entry = Describe(entry);
            return;
        }
        Count();
        parent.Children![name] = entry.EntryType == TarEntryType.HardLink
            ? FindLinked(entry)
            : new() { Entry = Describe(entry), Offset = entry.DataOffset };
    }

    // Null if the path is among those that are stripped.
    private string[]? Split(TarEntry entry, string path)
    {
        string[] parts = [.. path.Split('/', StringSplitOptions.RemoveEmptyEntries).Where(static part => part != ".")];
        if (parts.Contains("..") || parts.Length > Inode.MaxDepth)
        {
            throw Invalid(entry, $"points outside the volume, or is more than {Inode.MaxDepth} levels deep");
        }
        if (entry.Name.Contains('\uFFFD', StringComparison.Ordinal) || entry.LinkName.Contains('\uFFFD', StringComparison.Ordinal))
        {
            throw Invalid(entry, "has a name or link that is not UTF-8; extract the archive as root, and import the directory");
        }
        return parts.Length < _stripComponents ? null : parts[_stripComponents..];
    }

    private Node Enter(TarEntry entry, Node directory, string name)
    {
        if (!directory.Children!.TryGetValue(name, out Node? child))
        {
            Count();
            directory.Children[name] = child = Node.NewDirectory();
        }
        return child.Children is not null ? child : throw Invalid(entry, "leads through a link or a file");
    }

    private Node FindLinked(TarEntry link)
    {
        Node? target = Split(link, link.LinkName)?.Aggregate((Node?)_root, static (node, name) => node?.Children?.GetValueOrDefault(name));
        return target is { Children: null } ? target : throw Invalid(link, "is a hard link to a file that is not in the archive");
    }

    private void Count()
    {
        if (++_entries > TreeSender.MaxEntries)
        {
            throw new InvalidDataException($"it has more than {TreeSender.MaxEntries:N0} entries");
        }
    }

    private FileTreeEntry Describe(TarEntry entry)
    {
        uint type = TypeOf(entry);
        var described = new FileTreeEntry
        {
            Mode = type | ((uint)entry.Mode & 0xFFF),
            User = (uint)entry.Uid,
            Group = (uint)entry.Gid,
            ModifiedSeconds = entry.ModificationTime.ToUnixTimeSeconds(),
            ModifiedNanos = (uint)(entry.ModificationTime.UtcTicks % TimeSpan.TicksPerSecond * 100),
            SizeBytes = type == (uint)InodeType.File ? entry.Length : 0,
            SymbolicLink = ByteString.CopyFromUtf8(entry.LinkName),
        };
        if (entry is PosixTarEntry device && type is CharacterDevice or BlockDevice)
        {
            described.Device = InodeStatus.DeviceOf((uint)device.DeviceMajor, (uint)device.DeviceMinor);
        }
        foreach ((string key, string value) in (entry as PaxTarEntry)?.ExtendedAttributes ?? new Dictionary<string, string>())
        {
            if (key.StartsWith(SparsePrefix, StringComparison.Ordinal))
            {
                throw Invalid(entry, "is a sparse file; create the archive without --sparse");
            }
            AddAttribute(described, key, value);
        }
        return described;
    }

    private void AddAttribute(FileTreeEntry entry, string key, string value)
    {
        if (!key.StartsWith(AttributePrefix, StringComparison.Ordinal) || key == AttributePrefix + "security.selinux")
        {
            return;
        }
        if (value.Contains('\uFFFD', StringComparison.Ordinal))
        {
            OmittedAttributes++;
            return;
        }
        entry.Attributes.Add(
            new FileTreeAttribute
            {
                Name = ByteString.CopyFromUtf8(key[AttributePrefix.Length..]),
                Value = ByteString.CopyFromUtf8(value),
            });
    }

    private void Send(Node node, string name, string path, Stream output, byte[] buffer, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var bytes = ByteString.CopyFromUtf8(name);
        if (node.SentAs is { } first)
        {
            TreeFormat.Write(output, new() { Entry = new() { Name = bytes, HardLink = ByteString.CopyFrom(first, Encoding.UTF8) } });
            return;
        }
        node.SentAs = path;
        TreeFormat.Write(output, new() { Entry = new(node.Entry) { Name = bytes } });
        if (node.Children is not null)
        {
            foreach ((string childName, Node child) in node.Children)
            {
                Send(child, childName, path.Length == 0 ? childName : $"{path}/{childName}", output, buffer, ct);
            }
            TreeFormat.Write(output, TreeFormat.End);
        }
        else if (InodeStatus.TypeOf(node.Entry.Mode) == InodeType.File)
        {
            SendContent(node, output, buffer, ct);
        }
    }

    private void SendContent(Node file, Stream output, byte[] buffer, CancellationToken ct)
    {
        for (long offset = 0; offset < file.Entry.SizeBytes; offset += buffer.Length)
        {
            ct.ThrowIfCancellationRequested();
            int length = (int)Math.Min(buffer.Length, file.Entry.SizeBytes - offset);
            _archive.Position = file.Offset + offset;
            _archive.ReadExactly(buffer, 0, length);
            TreeFormat.Write(output, new() { Extent = new() { Offset = offset, Length = length } });
            output.Write(buffer, 0, length);
        }
        TreeFormat.Write(output, TreeFormat.End);
    }

    /// <summary>An inode. The names of a hard link share one.</summary>
    private sealed class Node
    {
        public required FileTreeEntry Entry { get; set; }

        /// <summary>Of a file's content in the archive.</summary>
        public long Offset { get; init; }

        /// <summary>Null unless it is a directory.</summary>
        public Dictionary<string, Node>? Children { get; init; }

        public string? SentAs { get; set; }

        public static Node NewDirectory() => new() { Entry = new() { Mode = DefaultDirectoryMode }, Children = [] };
    }
}
