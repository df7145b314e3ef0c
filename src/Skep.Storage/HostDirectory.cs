using System.IO.Enumeration;
using Google.Protobuf.WellKnownTypes;
using Skep.Storage.Trees;
using Skep.V1;
using Kind = Skep.V1.BindSource.Types.Kind;

namespace Skep.Storage;

/// <summary>Looks at the source of a bind mount.</summary>
public static class HostDirectory
{
    private const int MaxEntries = 1_000;

    private static readonly EnumerationOptions Recursive = new() { RecurseSubdirectories = true, AttributesToSkip = 0 };

    // The magic numbers of statfs(2) for what is shared between machines, or in memory: NFS, SMB, CIFS, SMB2, Ceph, FUSE, 9P,
    // Lustre, AFS, GFS2, OCFS2, tmpfs and ramfs.
    private static readonly HashSet<long> NotLocal =
    [
        0x6969, 0x517B, 0xFF534D42, 0xFE534D42, 0x00C36400, 0x65735546, 0x01021997,
        0x0BD00BD0, 0x5346414F, 0x01161970, 0x7461636F, 0x01021994, 0x858458F6,
    ];

    /// <exception cref="IOException">The path cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">swarmd may not read it.</exception>
    public static BindSource Inspect(string path)
    {
        string existing = path;
        while (!Path.Exists(existing))
        {
            existing = Path.GetDirectoryName(existing) ?? "/";
        }
        if (!Directory.Exists(existing))
        {
            return new() { Path = path, Kind = Kind.Other };
        }

        using var directory = Inode.OpenRoot(existing);
        if (!IsLocal(directory))
        {
            return new() { Path = path, Kind = Kind.Other };
        }
        if (existing != path)
        {
            return new() { Path = path, Kind = Kind.Missing };
        }
        bool hasData = Directory.EnumerateFileSystemEntries(path).Any(static entry => Path.GetFileName(entry) != "lost+found");
        InodeStatus status = directory.Status;
        bool hasBirthTime = (status.Fields & InodeStatus.BirthTime) != 0;
        return new()
        {
            Path = path,
            Kind = Kind.Directory,
            HasData = hasData,
            Inode = status.Number,
            ModifiedAt = LatestChange(path).ToTimestamp(),
            ChangedAt = new() { Seconds = status.ChangedSeconds, Nanos = (int)status.ChangedNanos },
            CreatedAt = hasBirthTime ? new() { Seconds = status.BornSeconds, Nanos = (int)status.BornNanos } : null,
        };
    }

    /// <summary>Whether a directory is the root of a file system, and so cannot be renamed.</summary>
    public static bool IsMountPoint(string path)
    {
        using Inode directory = Inode.OpenRoot(path), parent = Inode.OpenRoot(Path.GetDirectoryName(path) ?? "/");
        return directory.Status.FileSystem != parent.Status.FileSystem;
    }

    // The enumeration is breadth-first.
    private static DateTimeOffset LatestChange(string path)
    {
        var times = new FileSystemEnumerable<DateTimeOffset>(path, static (ref entry) => entry.LastWriteTimeUtc, Recursive)
        {
            ShouldRecursePredicate = static (ref entry) => !entry.Attributes.HasFlag(FileAttributes.ReparsePoint),
        };
        return times.Take(MaxEntries).Append(Directory.GetLastWriteTimeUtc(path)).Max();
    }

    private static bool IsLocal(Inode directory)
    {
        Span<long> status = stackalloc long[32];
        directory.Check(FileCalls.FileSystemStatus(directory.Descriptor, status), "inspect the file system of");
        return !NotLocal.Contains(status[0]);
    }
}
