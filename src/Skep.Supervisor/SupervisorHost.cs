using Skep.Supervisor.Cgroups;
using Skep.Supervisor.Files;
using Skep.Supervisor.Loop;
using Skep.Supervisor.Native;
using Skep.Supervisor.Protocol;
using Skep.Supervisor.Server;
using Skep.Supervisor.Spawning;
using Skep.Supervisor.Tasks;

namespace Skep.Supervisor;

/// <summary>
/// Runs a supervisor. Each state directory has one. It runs outside of the session and the cgroup of the process that started it, and exits
/// when there is no task and there has been no connection for a while.
/// </summary>
internal static unsafe class SupervisorHost
{
    private const int ExitUsage = 2;
    private const int ExitAlreadyRuns = 3;
    private const int ExitFailed = 1;
    private const long DefaultIdleMs = 60_000;

    public static int Start(string[] args)
    {
        string? stateDir = null;
        long idleMs = DefaultIdleMs;
        for (int i = 0; i < args.Length; i++)
        {
            string value = i + 1 < args.Length ? args[i + 1] : "";
            switch (args[i])
            {
                case "--state-dir" when value.StartsWith('/'):
                    stateDir = value.TrimEnd('/');
                    i++;
                    break;
                case "--idle-ms" when uint.TryParse(value, out uint given):
                    idleMs = given;
                    i++;
                    break;
                default:
                    return Fail($"unknown argument '{args[i]}'", ExitUsage);
            }
        }
        if (string.IsNullOrEmpty(stateDir))
        {
            return Fail("--state-dir is missing", ExitUsage);
        }
        try
        {
            return Run(stateDir, idleMs);
        }
        catch (Exception e)
        {
            SupervisorLog.Write(e is IOException or UnauthorizedAccessException ? e.Message : e.ToString());
            return ExitFailed;
        }
    }

    private static int Run(string stateDir, long idleMs)
    {
        Directory.CreateDirectory(stateDir, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        string lockPath = stateDir + "/supervisor.lock";
        int lockFd = Libc.Open(lockPath, Consts.OpenReadWrite | Consts.OpenCreate | Consts.OpenCloseOnExec, 0x180);
        if (lockFd < 0 || Libc.FLock(lockFd, Consts.LockExclusiveNow) != 0)
        {
            // Not an error: several supervisors may be started at the same time, and one is enough.
            return ExitAlreadyRuns;
        }
        Detach(stateDir);
        string name = NodeName.Of(stateDir);
        var directories = NodeDirectories.Open(stateDir + "/processes", name);
        var layout = CgroupLayout.Parse(
            CgroupFiles.Read("/proc/self/mountinfo"), CgroupFiles.Read("/proc/self/cgroup"));
        var cgroups = CgroupTree.Open(layout, name);
        cgroups.JoinSupervisor();
        using var loop = new EventLoop();
        using var tasks = new TaskTable(loop, cgroups, directories, NodeName.HashOf(stateDir));
        tasks.Recover();
        var server = new ControlServer(loop, tasks, cgroups, stateDir + "/supervisor.sock");
        SupervisorLog.Write($"pid {Environment.ProcessId}: cgroups {cgroups.Text}; found {tasks.Live} running tasks");
        WatchIdle(loop, tasks, server, idleMs);
        loop.Run();
        if (Libc.LinksOf(lockFd) == 0 && File.Exists(lockPath))
        {
            // The state directory was deleted and created again, so the socket, cgroups and directories with these names belong to another
            // supervisor.
            return 0;
        }
        // The lock is released afterwards, when the process exits. So a late client finds no socket, and not one without a listener.
        _ = Libc.Unlink(stateDir + "/supervisor.sock");
        cgroups.Leave();
        directories.Leave();
        SupervisorLog.Write("idle; exiting");
        return 0;
    }

    private static void Detach(string stateDir)
    {
        CloseInherited();
        // Fails for the leader of a process group. Then the supervisor was started from a shell, and stays in its session.
        _ = Libc.SetSid();
        _ = Libc.UMask(0x3F);
        Directory.SetCurrentDirectory("/");
        int nothing = Libc.Open("/dev/null", Consts.OpenReadOnly | Consts.OpenCloseOnExec);
        _ = Libc.Dup2(nothing, 0);
        _ = Libc.Close(nothing);
        SupervisorLog.Open(stateDir + "/supervisor.log");
        _ = Libc.PrCtl(Consts.PrSetChildSubreaper, 1, 0, 0, 0);
        // Each task needs five file descriptors.
        RLimit files;
        if (Libc.GetRLimit(Consts.RLimitNoFile, &files) == 0)
        {
            files.Soft = files.Hard;
            _ = Libc.SetRLimit(Consts.RLimitNoFile, &files);
        }
    }

    /// <summary>
    /// Closes descriptors that were inherited from the parent process, because a lock or pipe of the parent would otherwise stay open for
    /// as long as the supervisor runs. This process opens its own descriptors with close-on-exec; inherited ones do not have that flag.
    /// </summary>
    private static void CloseInherited()
    {
        const int GetFlags = 1;
        if (!Child.IsCompiledAhead)
        {
            // Without ahead-of-time compilation, the runtime has descriptors of its own without that flag.
            return;
        }
        foreach (string path in Directory.GetFileSystemEntries("/proc/self/fd"))
        {
            if (int.TryParse(Path.GetFileName(path), out int fd) && fd > 2 && Libc.FCntl(fd, GetFlags, 0) == 0)
            {
                _ = Libc.Close(fd);
            }
        }
    }

    private static void WatchIdle(EventLoop loop, TaskTable tasks, ControlServer server, long idleMs)
    {
        long sinceMs = EventLoop.NowMs;
        void CheckIdle()
        {
            if (tasks.Live > 0 || server.Count > 0)
            {
                sinceMs = EventLoop.NowMs;
            }
            else if (EventLoop.NowMs - sinceMs >= idleMs)
            {
                loop.Stop();
                return;
            }
            loop.After(Math.Clamp(idleMs / 4, 50, 5_000), CheckIdle);
        }
        CheckIdle();
    }

    private static int Fail(string what, int exitCode)
    {
        SupervisorLog.Write($"swarmd-supervisor: {what}. It is started by swarmd: swarmd-supervisor --state-dir /DIR [--idle-ms N]");
        return exitCode;
    }
}
