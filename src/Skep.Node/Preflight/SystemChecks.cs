using System.Net;

namespace Skep.Node.Preflight;

/// <summary>Checks cgroup support for resource limits, and that DNS does not resolve nonexistent names.</summary>
internal static class SystemChecks
{
    public const string CgroupName = "cgroup";
    public const string NamesName = "dns";

    private static readonly string[] Needed = ["cpu", "memory", "pids"];

    /// <param name="version">The cgroup version: 2, 1, or 0 for none.</param>
    public static CheckResult Cgroup(int version, IReadOnlyCollection<string> controllers)
    {
        string[] missing = [.. Needed.Where(controller => !controllers.Contains(controller))];
        return version == 0
            ? new(
                CgroupName,
                CheckLevel.Warning,
                "this machine has no cgroups, so resource limits are unavailable. To mount them: sudo mount -t cgroup2 none /sys/fs/cgroup")
            : missing.Length > 0 ? new(
                CgroupName,
                CheckLevel.Warning,
                $"cgroups cannot limit {string.Join(" and ", missing)} here, so tasks with such limits are rejected. Add to the kernel's "
                + $"command line: {string.Join(' ', missing.Select(static controller => $"cgroup_enable={controller}"))}")
            : new(CgroupName, CheckLevel.Ok, $"version {version}, with {string.Join(", ", Needed)}");
    }

    /// <param name="name">A nonexistent name; null if no flag contains a host name and nothing was resolved.</param>
    /// <param name="addresses">What it resolves to.</param>
    public static CheckResult Names(string? name, IReadOnlyList<IPAddress> addresses) =>
        name is null ? new(NamesName, CheckLevel.Ok, "not needed: the flags use IP addresses")
        : addresses.Count == 0 ? new(NamesName, CheckLevel.Ok, "nonexistent names do not resolve, as expected")
        : new(
            NamesName,
            CheckLevel.Warning,
            $"the nonexistent name {name} resolves to {addresses[0]}, so a mistyped name would reach an unknown host. Use IP "
            + "addresses, or choose another name server in /etc/resolv.conf");
}
