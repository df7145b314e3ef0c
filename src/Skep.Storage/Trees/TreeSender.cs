using System.IO.Hashing;
using System.Numerics;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Skep.V1;

namespace Skep.Storage.Trees;

/// <summary>
/// Sends a directory tree to one <see cref="TreeReceiver"/> in passes, each with what has changed since the last. The tree may change
/// during a pass; after a pass during which it did not, the copy is exact. After a failure, both sides must start again.
/// </summary>
/// <param name="sizeBytes">The tree's approximate size. A larger tree is compared in larger blocks, to bound the memory for hashes.</param>
public sealed class TreeSender(string directory, long sizeBytes, TimeProvider time)
{
    /// <summary>The sender keeps about 200 bytes for each file.</summary>
    public const int MaxEntries = 5_000_000;

    private const int MinBlockBytes = 16 * 1024, MaxBlocks = 2 * 1024 * 1024;
    private const long Ext4 = 0xEF53, Xfs = 0x58465342, Btrfs = 0x9123683E;

    // A write to a mapped page changes the file's times only if the page is clean. These file systems write pages back within a minute,
    // so a file that has been unchanged for far longer cannot change unnoticed. All other files are read in every pass.
    private static readonly TimeSpan SettledAfter = TimeSpan.FromHours(1);

    private readonly long _seed = Random.Shared.NextInt64();
    private readonly BlockSender _blocks = new(
        (int)Math.Clamp(BitOperations.RoundUpToPowerOf2((ulong)(sizeBytes / MaxBlocks)), MinBlockBytes, TreeFormat.MaxExtentBytes));
    private readonly Dictionary<(ulong FileSystem, ulong Inode), byte[]> _firstLinks = [];

    // By the hash of the path.
    private readonly Dictionary<UInt128, SentFile> _sent = [];
    private ulong? _reliableFileSystem;
    private int _pass, _entries;

    /// <summary>The number of files whose content the last pass has read.</summary>
    internal int FilesRead { get; private set; }

    /// <summary>The disk space that a tree uses.</summary>
    /// <exception cref="IOException">It cannot be read, or is beyond the limits.</exception>
    public static long Measure(string directory, CancellationToken ct) => Sum(
        directory, static status => status.Sectors * 512 / (status.Type == InodeType.Directory ? 1 : Math.Max(status.Links, 1)), ct);

    /// <summary>A number that changes when a file of the tree does, unless that is written through a mapping.</summary>
    /// <inheritdoc cref="Measure" path="/exception"/>
    public static long Fingerprint(string directory, CancellationToken ct) =>
        Sum(directory, static status => HashCode.Combine(status.Number, status.Size, status.ChangedSeconds, status.ChangedNanos), ct);

    /// <summary>Writes one pass.</summary>
    /// <exception cref="IOException">The tree cannot be read, or is beyond the limits.</exception>
    public void Send(Stream output, CancellationToken ct)
    {
        using var root = Inode.OpenRoot(directory);
        Span<long> fileSystem = stackalloc long[16];
        root.Check(FileCalls.FileSystemStatus(root.Descriptor, fileSystem), "examine");
        _reliableFileSystem = fileSystem[0] is Ext4 or Xfs or Btrfs ? root.Status.FileSystem : null;
        (_pass, _entries, FilesRead) = (_pass + 1, 0, 0);
        _firstLinks.Clear();

        output.WriteByte(TreeFormat.Version);
        Send(root, ByteString.Empty, output, ct);

        // The receiver has deleted or replaced these.
        foreach ((UInt128 path, _) in _sent.Where(file => file.Value.Pass != _pass))
        {
            _sent.Remove(path);
        }
    }

    private static long Sum(string directory, Func<InodeStatus, long> valueOf, CancellationToken ct)
    {
        using var root = Inode.OpenRoot(directory);
        int entries = 0;
        return SumOf(root);

        long SumOf(Inode inode)
        {
            Count(ref entries, ct);
            long own = valueOf(inode.Status);
            return inode.Status.Type != InodeType.Directory ? own : own + inode.List().Sum(name =>
            {
                using Inode? child = inode.Find(name.Span);
                return child is null ? 0 : SumOf(child);
            });
        }
    }

    private static void Count(ref int entries, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        if (++entries > MaxEntries)
        {
            throw new IOException($"the volume has more than {MaxEntries:N0} files; back it up to a repository, and restore it from there");
        }
    }

    private void Send(Inode inode, ByteString name, Stream output, CancellationToken ct)
    {
        Count(ref _entries, ct);
        InodeStatus status = inode.Status;
        if (status.Type == InodeType.Directory)
        {
            TreeFormat.Write(output, new() { Entry = InodeMetadata.Read(inode, name) });
            foreach (ByteString childName in inode.List())
            {
                using Inode? child = inode.Find(childName.Span);
                if (child is not null)
                {
                    Send(child, childName, output, ct);
                }
            }
            TreeFormat.Write(output, TreeFormat.End);
        }
        else if (status.Links > 1 && !_firstLinks.TryAdd((status.FileSystem, status.Number), inode.Path))
        {
            var first = ByteString.CopyFrom(_firstLinks[(status.FileSystem, status.Number)].AsSpan(1));
            TreeFormat.Write(output, new() { Entry = new() { Name = name, HardLink = first } });
        }
        else if (status.Type == InodeType.File)
        {
            SendFile(inode, name, output, ct);
        }
        else
        {
            TreeFormat.Write(output, new() { Entry = InodeMetadata.Read(inode, name) });
        }
    }

    private void SendFile(Inode file, ByteString name, Stream output, CancellationToken ct)
    {
        ref SentFile sent = ref CollectionsMarshal.GetValueRefOrAddDefault(_sent, XxHash128.HashToUInt128(file.Path, _seed), out bool has);
        ulong stamp = StampOf(file.Status);
        bool hasChanged = false;
        if (stamp == 0 || stamp != sent.Stamp)
        {
            FilesRead++;
            FileTreeEntry entry = InodeMetadata.Read(file, name);
            ulong metadata = XxHash3.HashToUInt64(entry.ToByteArray(), _seed);
            entry.IsPatch = has;
            if (!has || metadata != sent.Metadata)
            {
                Begin();
            }
            sent = new(_pass, stamp, metadata, _blocks.Send(file, sent.Blocks ?? [], Begin, ct));

            Stream Begin()
            {
                if (!hasChanged)
                {
                    TreeFormat.Write(output, new() { Entry = entry });
                    hasChanged = true;
                }
                return output;
            }
        }
        sent.Pass = _pass;
        TreeFormat.Write(output, hasChanged ? TreeFormat.End : new() { Unchanged = name });
    }

    // Changes whenever the file does; 0 if that is not certain.
    private ulong StampOf(in InodeStatus status) =>
        status.FileSystem == _reliableFileSystem && status.ChangedSeconds < (time.GetUtcNow() - SettledAfter).ToUnixTimeSeconds()
            ? XxHash3.HashToUInt64(MemoryMarshal.AsBytes([(long)status.Number, status.ChangedSeconds, status.ChangedNanos]), _seed)
            : 0;

    private record struct SentFile(int Pass, ulong Stamp, ulong Metadata, SentBlock[]? Blocks);
}
