namespace Skep.Supervisor.Cgroups;

/// <summary>The resources that can be limited.</summary>
internal enum Controller
{
    Memory,
    Cpu,
    Pids,
}

/// <summary>
/// The location of this machine's cgroups, read from /proc/self/mountinfo and /proc/self/cgroup. Supports version 2, version 1, and the
/// hybrid form, which has its controllers in version 1 and an empty version 2 hierarchy.
/// </summary>
/// <param name="Unified">The mount point of version 2, or null.</param>
/// <param name="Controllers">The directory of this process's cgroup in each mounted version 1 hierarchy, by controller name.</param>
internal sealed record CgroupLayout(string? Unified, IReadOnlyDictionary<string, string> Controllers)
{
    /// <summary>The hierarchy used to find and kill a task's processes. No other process moves processes in it.</summary>
    public string? Tracking =>
        Unified
        ?? (Controllers.TryGetValue("name=systemd", out string? at)
            || Controllers.TryGetValue("pids", out at)
            || Controllers.TryGetValue("freezer", out at) ? at : null);

    /// <param name="mountInfo">The text of /proc/self/mountinfo.</param>
    /// <param name="ownCgroups">The text of /proc/self/cgroup.</param>
    public static CgroupLayout Parse(string mountInfo, string ownCgroups)
    {
        var own = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string line in ownCgroups.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            // 4:memory:/path
            string[] parts = line.Split(':', 3);
            if (parts.Length == 3)
            {
                foreach (string name in parts[1].Split(','))
                {
                    own[name] = parts[2];
                }
            }
        }
        string? unified = null;
        var controllers = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string line in mountInfo.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            // 35 31 0:32 / /sys/fs/cgroup/memory rw,relatime shared:9 - cgroup cgroup rw,memory
            string[] halves = line.Split(" - ", 2);
            string[] before = halves[0].Split(' ');
            string[] after = halves.Length == 2 ? halves[1].Split(' ') : [];
            if (before.Length < 5 || after.Length < 3)
            {
                continue;
            }
            (string? root, string? at) = (Unescape(before[3]), Unescape(before[4]));
            if (after[0] == "cgroup2")
            {
                unified ??= at;
            }
            else if (after[0] == "cgroup")
            {
                foreach (string option in after[2].Split(','))
                {
                    if (own.TryGetValue(option, out string? path))
                    {
                        controllers.TryAdd(option, Below(at, root, path));
                    }
                }
            }
        }
        return new CgroupLayout(unified, controllers);
    }

    /// <summary>
    /// With version 1, a task's cgroup is created below that of this process, so that a limit for this process also applies to the task. If
    /// only a part of the hierarchy is mounted, this process's cgroup is its root or below it.
    /// </summary>
    private static string Below(string mountPoint, string mountRoot, string path)
    {
        if (mountRoot != "/")
        {
            path = path == mountRoot ? "/"
                : path.StartsWith(mountRoot + "/", StringComparison.Ordinal) ? path[mountRoot.Length..] : "/";
        }
        // A path that starts with "/.." belongs to a cgroup outside of this cgroup namespace.
        return path == "/" || path.StartsWith("/..", StringComparison.Ordinal) ? mountPoint : mountPoint + path;
    }

    /// <summary>Decodes space, tab, newline and backslash, which mountinfo writes as octal numbers.</summary>
    private static string Unescape(string text) => text
        .Replace("\\040", " ", StringComparison.Ordinal)
        .Replace("\\011", "\t", StringComparison.Ordinal)
        .Replace("\\012", "\n", StringComparison.Ordinal)
        .Replace("\\134", "\\", StringComparison.Ordinal);
}
