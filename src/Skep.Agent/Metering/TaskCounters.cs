using Docker.Swarmkit.V1;
using Skep.Api;
using static Skep.Agent.Metering.KernelText;

namespace Skep.Agent.Metering;

/// <summary>
/// Reads what a container or process task has used since it started, in seconds and bytes. It reads from the kernel and not the engine,
/// whose statistics cost a request for each container.
/// </summary>
internal sealed class TaskCounters
{
    private const string Mounts = "/sys/fs/cgroup";

    // In /proc/PID/cgroup, version 2 is the hierarchy without controllers.
    private const string Version2 = "";

    private readonly KernelFiles _files;
    private readonly int _pid;
    private readonly Dictionary<string, string> _cgroups;
    private readonly bool _hasOwnNetwork;

    private TaskCounters(KernelFiles files, int pid, Dictionary<string, string> cgroups)
    {
        (_files, _pid, _cgroups) = (files, pid, cgroups);
        _hasOwnNetwork = files.Link($"/proc/{pid}/ns/net") is { } network && network != files.Link("/proc/self/ns/net");
    }

    /// <summary>Finds the counters of a running task; null if this node cannot see them.</summary>
    public static TaskCounters? Find(KernelFiles files, SwarmTask task)
    {
        if (task.Status is not { State: TaskState.Running, Container: { Pid: > 0, ContainerId.Length: > 0 } status })
        {
            return null;
        }

        // If the engine is in another PID namespace, its pid for a container refers to another process here. The cgroup reveals that.
        Dictionary<string, string> cgroups = OwnCgroups(files, status);
        return cgroups.Count == 0 && task.Spec?.Container is not null ? null : new TaskCounters(files, status.Pid, cgroups);
    }

    /// <param name="disks">The disks that count, by their numbers.</param>
    public UsageSample Read(Dictionary<string, string> disks)
    {
        UsageSample known = Disk(disks) with { Cpu = CpuSeconds(), Memory = Memory() };
        if (double.IsNaN(known.Cpu) || double.IsNaN(known.Memory) || double.IsNaN(known.Read))
        {
            known = ProcessCounters.Complete(_files, known, Processes());
        }

        return _hasOwnNetwork ? known.Plus(Traffic(_files.Read($"/proc/{_pid}/net/dev"), static _ => true)) : known;
    }

    // The directories by controller. Engines and the supervisor name a task's cgroup after its id; any other cgroup is shared with
    // unrelated processes.
    private static Dictionary<string, string> OwnCgroups(KernelFiles files, ContainerStatus status)
    {
        var directories = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string line in Lines(files.Read($"/proc/{status.Pid}/cgroup")))
        {
            if (line.Split(':', 3) is [_, var controllers, var path]
                && path.IndexOf(status.ContainerId, StringComparison.Ordinal) is >= 0 and var at)
            {
                string mount = controllers != Version2 ? $"{Mounts}/{controllers.Replace("name=", "", StringComparison.Ordinal)}"
                    : files.Exists(Mounts + "/cgroup.controllers") ? Mounts
                    : Mounts + "/unified";

                // The task may have moved itself into a cgroup below its own.
                string own = path.IndexOf('/', at) is >= 0 and var end ? path[..end] : path;
                foreach (string controller in controllers.Split(','))
                {
                    directories[controller] = mount + own;
                }
            }
        }

        return directories;
    }

    private string? Text(string controller, string file) =>
        _cgroups.TryGetValue(controller, out string? directory) ? _files.Read($"{directory}/{file}") : null;

    private double CpuSeconds() => Text("cpuacct", "cpuacct.usage") is { } nanoseconds
        ? Column(nanoseconds, 0) / 1e9
        : Field(Text(Version2, "cpu.stat"), "usage_usec ") / 1e6;

    // The working set, as `docker stats` shows it.
    private double Memory() => Math.Max(0, Text(Version2, "memory.current") is { } current
        ? Column(current, 0) - Field(Text(Version2, "memory.stat"), "inactive_file ")
        : Column(Text("memory", "memory.usage_in_bytes"), 0) - Field(Text("memory", "memory.stat"), "total_inactive_file "));

    // Version 1 is of no use here: it misses all writes that go through the page cache.
    private UsageSample Disk(Dictionary<string, string> disks)
    {
        if (disks.Count == 0 || Text(Version2, "io.stat") is not { } text)
        {
            return UsageSample.None;
        }

        return Lines(text).Where(line => disks.ContainsKey(line.Split(' ', 2)[0])).Aggregate(
            UsageSample.None with { Read = 0, Written = 0 },
            static (sum, line) => sum.Plus(UsageSample.None with { Read = Field(line, "rbytes="), Written = Field(line, "wbytes=") }));
    }

    private IReadOnlyList<string> Processes() =>
        Lines(Text(_cgroups.Keys.FirstOrDefault(Version2), "cgroup.procs")) is { Length: > 0 } listed
            ? listed
            : ProcessCounters.Family(_files, _pid);
}
