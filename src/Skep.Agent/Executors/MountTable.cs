using System.Text.RegularExpressions;
using Skep.Storage;

namespace Skep.Agent.Executors;

/// <summary>One line of <c>/proc/PID/mountinfo</c>.</summary>
/// <param name="Root">The directory of the file system that is mounted.</param>
internal sealed record MountEntry(string Id, string ParentId, string Root, string Point, string Type, string[] Options)
{
    public bool IsDeleted => Root.EndsWith("//deleted", StringComparison.Ordinal);

    /// <summary>Whether it is of a type that writes to a local disk, and stops doing so after an error.</summary>
    public bool IsOnDisk => Type is "ext2" or "ext3" or "ext4" or "xfs" or "btrfs" or "f2fs" or "vfat" or "exfat";

    /// <summary>Whether the table shows that its file system has stopped writing, although it was mounted for that.</summary>
    public bool IsShutDown { get; init; }

    /// <summary>Adds what the table does not show: XFS, and ext4 in Linux 6.12 to 6.14. It writes nothing, and may block.</summary>
    /// <param name="directory">A path on this mount.</param>
    public bool RefusesWrites(string directory) => IsOnDisk && (IsShutDown || HostDirectory.HasIOError(directory));
}

/// <summary>Reads the mounts of a process; see proc_pid_mountinfo(5).</summary>
internal static partial class MountTable
{
    private const string OwnTable = "/proc/self/mountinfo";

    /// <exception cref="IOException">The process has exited.</exception>
    public static List<MountEntry> Of(long pid) => [.. File.ReadLines($"/proc/{pid}/mountinfo").Select(Parse)];

    /// <summary>One of this process's mounts at or inside a directory without links, or null.</summary>
    public static MountEntry? Inside(string directory) =>
        File.ReadLines(OwnTable).Select(Parse).FirstOrDefault(mount => Specs.HostBinds.IsWithin(mount.Point, directory));

    /// <summary>This process's mount that has a path without links. Null in a chroot that is not itself a mount.</summary>
    public static MountEntry? Above(string path) => Above(path, File.ReadLines(OwnTable));

    /// <summary>Descends as the kernel does, because the table also lists the mounts that later ones hide.</summary>
    public static MountEntry? Above(string path, IEnumerable<string> lines)
    {
        List<MountEntry> above = [.. lines.Select(Parse).Where(mount => Specs.HostBinds.IsWithin(path, mount.Point.TrimEnd('/')))];
        MountEntry? found = null;
        MountEntry? next = Outermost(above.Where(mount => !above.Exists(parent => IsChild(mount, parent))));
        while (next is { } current)
        {
            found = current;
            next = Outermost(above.Where(mount => IsChild(mount, current)));
        }
        return found;

        static bool IsChild(MountEntry mount, MountEntry parent) => mount.ParentId == parent.Id && mount.Id != parent.Id;

        static MountEntry? Outermost(IEnumerable<MountEntry> mounts) => mounts.MinBy(static mount => mount.Point.Length);
    }

    // 36 35 98:0 /root /mount/point options … - type source options
    private static MountEntry Parse(string line)
    {
        string[] fields = line.Split(' ');
        string type = fields[Array.IndexOf(fields, "-") + 1];
        (string[] ofMount, string[] ofFileSystem) = (fields[5].Split(','), fields[^1].Split(','));

        // Mounting it read-only on purpose marks the mount too. An error marks only the file system.
        bool hasBecomeReadOnly = ofMount.Contains("rw") && ofFileSystem.Contains("ro");
        return new(fields[0], fields[1], Unescape(fields[3]), Unescape(fields[4]), type, ofMount)
        {
            IsShutDown = hasBecomeReadOnly || ofFileSystem.Any(static option => option is "shutdown" or "emergency_ro"),
        };
    }

    private static string Unescape(string path) =>
        OctalEscape().Replace(path, static match => ((char)Convert.ToInt32(match.Groups[1].Value, 8)).ToString());

    [GeneratedRegex(@"\\([0-7]{3})")]
    private static partial Regex OctalEscape();
}
