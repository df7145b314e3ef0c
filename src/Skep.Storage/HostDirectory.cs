using System.IO.Enumeration;
using System.Text;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Linux;
using Skep.Storage.Trees;
using Skep.V1;
using Kind = Skep.V1.BindSource.Types.Kind;

namespace Skep.Storage;

/// <summary>Looks at the source of a bind mount.</summary>
public static class HostDirectory
{
    private const int MaxEntries = 1_000;
    private const UnixFileMode NoMode = (UnixFileMode)(-1);

    private static readonly EnumerationOptions Recursive = new() { RecurseSubdirectories = true, AttributesToSkip = 0 };

    // The magic numbers of statfs(2) for what is shared between machines, or in memory: NFS, SMB, CIFS, SMB2, Ceph, FUSE, 9P,
    // Lustre, AFS, GFS2, OCFS2, tmpfs and ramfs.
    private static readonly HashSet<long> NotLocal =
    [
        0x6969, 0x517B, 0xFF534D42, 0xFE534D42, 0x00C36400, 0x65735546, 0x01021997,
        0x0BD00BD0, 0x5346414F, 0x01161970, 0x7461636F, 0x01021994, 0x858458F6,
    ];

    /// <exception cref="IOException">The path cannot be read; see <see cref="IsDenied"/>.</exception>
    /// <exception cref="UnauthorizedAccessException">swarmd may not list it.</exception>
    public static BindSource Inspect(string path)
    {
        string nearest = NearestEntry(path);
        string existing = IsBrokenLink(nearest) ? Path.GetDirectoryName(nearest)! : nearest;
        if (!Directory.Exists(existing))
        {
            return new() { Path = path, Kind = Kind.Other };
        }

        using var directory = Inode.OpenRoot(existing);
        if (!IsLocal(directory))
        {
            return new() { Path = path, Kind = Kind.Other, IsSharedOrInMemory = true, AcceptedAt = TimeOfAcceptFile(path) };
        }
        if (existing != path)
        {
            return new() { Path = path, Kind = Kind.Missing };
        }
        return new()
        {
            Path = path,
            Kind = Kind.Directory,
            HasData = Directory.EnumerateFileSystemEntries(path).Select(Path.GetFileName).Any(IsData),
            Inode = directory.Status.Number,
            ModifiedAt = LatestChange(path).ToTimestamp(),
            CreatedAt = BirthTimeOf(directory.Status),
            AcceptedAt = TimeOfAcceptFile(path),
        };

        static bool IsData(string? name) => name is not ("lost+found" or AcceptFile.Name);
    }

    /// <summary>Null if the file system has no birth times. That of a file system's root is when it was made.</summary>
    public static Timestamp? BirthTimeOf(string path)
    {
        using var directory = Inode.OpenRoot(path);
        return BirthTimeOf(directory.Status);
    }

    /// <summary>Whether an error of this class is a lack of permission, and not a fault of the file system.</summary>
    public static bool IsDenied(Exception error) =>
        error is UnauthorizedAccessException or IOException { HResult: Libc.EACCES or Libc.EPERM };

    /// <summary>What tells a directory from all others that are in use. Null if the path leads to none.</summary>
    /// <exception cref="IOException">The path cannot be read; see <see cref="IsDenied"/>.</exception>
    public static (ulong FileSystem, ulong Inode)? IdentityOf(string path)
    {
        try
        {
            using var directory = Inode.OpenRoot(path);
            return (directory.Status.FileSystem, directory.Status.Number);
        }
        catch (IOException e) when (e.HResult is Libc.ENOENT or Libc.ENOTDIR or Libc.ESRCH) // the last is for an ended process in /proc
        {
            return null;
        }
    }

    /// <summary>
    /// Whether a request for an extended attribute fails with an I/O error, as it does once a local file system has shut down. Its
    /// directories may still be listed from the cache.
    /// </summary>
    public static bool HasIOError(string path) =>
        FileCalls.GetAttribute(FileCalls.Terminated(Encoding.UTF8.GetBytes(path)), "user.skep\0"u8, [], 0) < 0
        && FileCalls.LastError == Libc.EIO;

    /// <summary>Whether a path ends at a symbolic link whose target is missing, such as one to a disk that is not mounted.</summary>
    public static bool HasBrokenLink(string path) => IsBrokenLink(NearestEntry(path));

    private static Timestamp? TimeOfAcceptFile(string directory) =>
        new FileInfo(Path.Combine(directory, AcceptFile.Name)) is { Exists: true } file ? file.LastWriteTimeUtc.ToTimestamp() : null;

    private static string NearestEntry(string path) => Path.Exists(path) ? path : NearestEntry(Path.GetDirectoryName(path) ?? "/");

    // Unlike Exists, the mode is that of the link's target.
    private static bool IsBrokenLink(string entry) => new FileInfo(entry) is { LinkTarget: not null, UnixFileMode: NoMode };

    private static Timestamp? BirthTimeOf(InodeStatus status) =>
        (status.Fields & InodeStatus.BirthTime) != 0 ? new() { Seconds = status.BornSeconds, Nanos = (int)status.BornNanos } : null;

    // The enumeration is breadth-first.
    private static DateTimeOffset LatestChange(string path)
    {
        DateTimeOffset latest = Directory.GetLastWriteTimeUtc(path);
        using var times = new ChangeTimes(path);
        for (int count = 0; count < MaxEntries && times.MoveNext(); count++)
        {
            latest = times.Current > latest ? times.Current : latest;
        }
        return latest;
    }

    private static bool IsLocal(Inode directory)
    {
        Span<long> status = stackalloc long[32];
        directory.Check(FileCalls.FileSystemStatus(directory.Descriptor, status), "inspect the file system of");
        return !NotLocal.Contains(status[0]);
    }

    private sealed class ChangeTimes(string path) : FileSystemEnumerator<DateTimeOffset>(path, Recursive)
    {
        protected override DateTimeOffset TransformEntry(ref FileSystemEntry entry) => entry.LastWriteTimeUtc;

        protected override bool ShouldRecurseIntoEntry(ref FileSystemEntry entry) =>
            !entry.Attributes.HasFlag(FileAttributes.ReparsePoint);

        // An unreadable subdirectory, such as one whose path is too long, must not keep a task from starting.
        protected override bool ContinueOnError(int error) => true;
    }
}
