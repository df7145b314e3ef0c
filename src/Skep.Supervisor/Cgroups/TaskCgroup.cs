using System.Globalization;
using Skep.Supervisor.Native;
using Skep.Supervisor.Protocol;

namespace Skep.Supervisor.Cgroups;

/// <summary>
/// The cgroups of a task. All processes in them belong to the task, whoever their parent is. Without cgroups, the task consists of all
/// processes in the session of its main process, and all processes of its user, if no other task has the same user.
/// </summary>
/// <param name="directories">The first one tracks the task's processes; empty without cgroups.</param>
/// <param name="ownUid">The user id that only this task has, or <see cref="StartRequest.TaskOwnId"/>.</param>
internal sealed class TaskCgroup(IReadOnlyList<string> directories, uint ownUid)
{
    private const long CpuPeriodUs = 100_000;

    public IReadOnlyList<string> Directories => directories;

    /// <summary>The first limit in the request that this machine does not support, or null.</summary>
    public static string? Unsupported(CgroupTree tree, StartRequest request) =>
        request.MemoryBytes > 0 && !tree.CanLimit(Controller.Memory) ? $"memory limit: {tree.Text}"
        : request.NanoCpus > 0 && !tree.CanLimit(Controller.Cpu) ? $"cpu limit: {tree.Text}"
        : request.Pids > 0 && !tree.CanLimit(Controller.Pids) ? $"pids limit: {tree.Text}"
        : null;

    /// <summary>Creates a task's cgroups with their limits. Returns an error, or null.</summary>
    public static string? Make(CgroupTree tree, StartRequest request, uint ownUid, out TaskCgroup cgroup)
    {
        cgroup = new TaskCgroup(tree.DirectoriesOf(
            request.TaskId, request.MemoryBytes > 0, request.NanoCpus > 0, request.Pids > 0), ownUid);
        foreach (string directory in cgroup.Directories)
        {
            if (!CgroupFiles.Make(directory, out string error))
            {
                return $"cannot create cgroup {directory}: {error}";
            }
        }
        return (request.MemoryBytes > 0 ? LimitMemory(tree, request) : null)
            ?? (request.NanoCpus > 0 ? LimitCpu(tree, request) : null)
            ?? (request.Pids > 0
                ? Set(tree.DirectoryOf(Controller.Pids, request.TaskId), "pids.max", Text(request.Pids)) : null);
    }

    /// <summary>
    /// Whether the kernel has killed a process of the task because of its memory limit. Call this before <see cref="TryRemove"/>.
    /// </summary>
    public bool KilledForMemory()
    {
        foreach (string directory in directories)
        {
            if (CgroupFiles.Field(CgroupFiles.Read(directory + "/memory.events"), "oom_kill") > 0
                || CgroupFiles.Field(CgroupFiles.Read(directory + "/memory.oom_control"), "oom_kill") > 0)
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>Kills all processes of the task. The next call kills processes that were started meanwhile.</summary>
    public void KillAll(int mainPid)
    {
        if (directories.Count == 0)
        {
            ProcessTable.KillAll(mainPid, ownUid);
            return;
        }
        // Version 2 since Linux 5.14 kills all processes at once, including those started meanwhile.
        if (CgroupFiles.Write(directories[0] + "/cgroup.kill", "1") == 0)
        {
            return;
        }
        KillListed(directories[0]);
    }

    /// <summary>Removes the cgroups; returns false while they contain processes.</summary>
    public bool TryRemove(int mainPid)
    {
        if (directories.Count == 0)
        {
            return !ProcessTable.AnyAlive(mainPid, ownUid);
        }
        bool gone = true;
        foreach (string directory in directories)
        {
            gone &= RemoveTree(directory);
        }
        return gone;
    }

    private static void KillListed(string directory)
    {
        foreach (string line in CgroupFiles.Read(directory + "/cgroup.procs").Split('\n'))
        {
            if (int.TryParse(line, NumberStyles.None, CultureInfo.InvariantCulture, out int pid) && pid > 0)
            {
                _ = Libc.Kill(pid, Consts.SigKill);
            }
        }
        foreach (string child in Children(directory))
        {
            KillListed(child);
        }
    }

    private static bool RemoveTree(string directory)
    {
        if (Libc.RmDir(directory) == 0 || Libc.LastError == Consts.ErrNoEntry)
        {
            return true;
        }
        // A task that runs as root may have created cgroups inside its own.
        foreach (string child in Children(directory))
        {
            RemoveTree(child);
        }
        return Libc.RmDir(directory) == 0 || Libc.LastError == Consts.ErrNoEntry;
    }

    private static string[] Children(string directory)
    {
        try
        {
            return Directory.GetDirectories(directory);
        }
        catch (IOException)
        {
            return [];
        }
    }

    private static string? LimitMemory(CgroupTree tree, StartRequest request)
    {
        string directory = tree.DirectoryOf(Controller.Memory, request.TaskId);
        if (!File.Exists(directory + "/memory.max"))
        {
            // Version 1 limits memory and swap together.
            return Set(directory, "memory.limit_in_bytes", Text(request.MemoryBytes))
                ?? LimitSwap("memory.memsw.limit_in_bytes", 2 * Math.Min(request.MemoryBytes, long.MaxValue / 2));
        }
        // If memory is exhausted, the kernel should kill the whole task and not only some of its processes.
        CgroupFiles.Write(directory + "/memory.oom.group", "1");
        return Set(directory, "memory.max", Text(request.MemoryBytes)) ?? LimitSwap("memory.swap.max", request.MemoryBytes);

        // A kernel that does not account for swap lacks the file. Container engines then omit this default, too.
        string? LimitSwap(string file, long bytes) =>
            request.LimitsSwap && File.Exists($"{directory}/{file}") ? Set(directory, file, Text(bytes)) : null;
    }

    private static string? LimitCpu(CgroupTree tree, StartRequest request)
    {
        string directory = tree.DirectoryOf(Controller.Cpu, request.TaskId);
        // The kernel refuses quotas below 1 ms.
        long quota = Math.Max(1000, request.NanoCpus / (1_000_000_000 / CpuPeriodUs));
        return File.Exists(directory + "/cpu.max")
            ? Set(directory, "cpu.max", $"{Text(quota)} {Text(CpuPeriodUs)}")
            : Set(directory, "cpu.cfs_period_us", Text(CpuPeriodUs)) ?? Set(directory, "cpu.cfs_quota_us", Text(quota));
    }

    private static string? Set(string directory, string file, string value) =>
        CgroupFiles.Write($"{directory}/{file}", value) is var error and not 0
            ? $"cannot set {file} to {value}: {Libc.Describe(error)}"
            : null;

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
