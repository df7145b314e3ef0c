using System.Text.RegularExpressions;

namespace Skep.Agent.Executors;

/// <summary>One line of <c>/proc/PID/mountinfo</c>.</summary>
/// <param name="Root">The directory of the file system that is mounted.</param>
internal sealed record MountEntry(string Root, string Point, string Type, string[] Options);

/// <summary>Reads the mounts of a process; see proc_pid_mountinfo(5).</summary>
internal static partial class MountTable
{
    public static IEnumerable<MountEntry> Of(long pid) => File.ReadLines($"/proc/{pid}/mountinfo").Select(Parse);

    /// <summary>This process's nearest mount at or above a path without links. Null in a chroot that is not itself a mount.</summary>
    public static MountEntry? Above(string path) => File.ReadLines("/proc/self/mountinfo").Select(Parse)
        .Where(mount => Specs.HostBinds.IsWithin(path, mount.Point.TrimEnd('/')))
        .OrderBy(static mount => mount.Point.Length)
        .LastOrDefault(); // a later mount hides an earlier one at the same point

    // 36 35 98:0 /root /mount/point options … - type source options
    private static MountEntry Parse(string line)
    {
        string[] fields = line.Split(' ');
        return new(Unescape(fields[3]), Unescape(fields[4]), fields[Array.IndexOf(fields, "-") + 1], fields[5].Split(','));
    }

    private static string Unescape(string path) =>
        OctalEscape().Replace(path, static match => ((char)Convert.ToInt32(match.Groups[1].Value, 8)).ToString());

    [GeneratedRegex(@"\\([0-7]{3})")]
    private static partial Regex OctalEscape();
}
