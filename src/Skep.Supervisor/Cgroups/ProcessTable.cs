using System.Globalization;
using Skep.Supervisor.Native;

namespace Skep.Supervisor.Cgroups;

/// <summary>Reads information on processes from /proc.</summary>
internal static class ProcessTable
{
    /// <summary>
    /// When a process started, in clock ticks since boot. Together with the pid, it identifies the process uniquely. 0 if the process does
    /// not exist, or has ended and its parent has not waited for it yet.
    /// </summary>
    public static ulong StartTicks(int pid) =>
        Fields(pid) is { Length: > 19 } fields && fields[0] is not ("Z" or "X")
        && ulong.TryParse(fields[19], NumberStyles.None, CultureInfo.InvariantCulture, out ulong ticks) ? ticks : 0;

    /// <summary>Kills a session and all processes of a user, for machines without cgroups.</summary>
    public static void KillAll(int session, uint ownUid)
    {
        foreach (int pid in Of(session, ownUid))
        {
            _ = Libc.Kill(pid, Consts.SigKill);
        }
    }

    public static bool AnyAlive(int session, uint ownUid) => Of(session, ownUid).Count > 0;

    private static List<int> Of(int session, uint ownUid)
    {
        var found = new List<int>();
        string wanted = session.ToString(CultureInfo.InvariantCulture);
        foreach (string directory in Directory.EnumerateDirectories("/proc"))
        {
            if (int.TryParse(Path.GetFileName(directory.AsSpan()), NumberStyles.None, CultureInfo.InvariantCulture, out int pid)
                && Fields(pid) is { Length: > 3 } fields && fields[0] is not ("Z" or "X")
                && ((session > 0 && fields[3] == wanted) || (ownUid != uint.MaxValue && UidOf(pid) == ownUid)))
            {
                found.Add(pid);
            }
        }
        return found;
    }

    private static uint? UidOf(int pid)
    {
        foreach (string line in CgroupFiles.Read($"/proc/{pid}/status").Split('\n'))
        {
            if (line.StartsWith("Uid:\t", StringComparison.Ordinal))
            {
                return uint.TryParse(line.Split('\t')[1], NumberStyles.None, CultureInfo.InvariantCulture, out uint uid) ? uid : null;
            }
        }
        return null;
    }

    /// <summary>The fields of /proc/PID/stat after the name, which may contain spaces and brackets.</summary>
    private static string[] Fields(int pid)
    {
        string text = CgroupFiles.Read($"/proc/{pid}/stat");
        int nameEnd = text.LastIndexOf(')');
        return nameEnd < 0 ? [] : text[(nameEnd + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
    }
}
