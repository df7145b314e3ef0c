using System.Collections.Concurrent;
using System.Globalization;
using Skep.Supervisor.Cgroups;
using Skep.Supervisor.Files;
using Skep.Supervisor.Loop;
using Skep.Supervisor.Native;
using Skep.Supervisor.Protocol;

namespace Skep.Supervisor.Spawning;

/// <summary>A task to start.</summary>
/// <param name="Request">The start request.</param>
/// <param name="Directory">The directory for its state and its pipes, which does not exist yet.</param>
/// <param name="Uid">The user id of the task.</param>
/// <param name="Gid">The group id of the task.</param>
/// <param name="OwnUid">The user id that was reserved for this task, or <see cref="StartRequest.TaskOwnId"/>.</param>
internal sealed record SpawnJob(StartRequest Request, string Directory, uint Uid, uint Gid, uint OwnUid);

/// <summary>The result of a start. If there is an error, nothing is left of the task.</summary>
internal sealed record Spawned(
    SpawnJob Job, string? Error, TaskRecord? Record = null, int PidFd = -1, int OutFd = -1, int ErrFd = -1);

/// <summary>
/// Starts processes on separate threads. Executing a program may have to wait for a slow file system, and the event loop, which reads logs
/// and responds to the agent, must not wait. If the runtime does not allow other threads (<see cref="Child.IsCompiledAhead"/>), the event
/// loop starts the processes itself.
/// </summary>
internal sealed unsafe class Spawner : IEventSource, IDisposable
{
    private const int MaxThreads = 4;

    private readonly CgroupTree _cgroups;
    private readonly string _bootId;
    private readonly Action<Spawned> _onSpawned;
    private readonly BlockingCollection<SpawnJob> _jobs;
    private readonly ConcurrentQueue<Spawned> _done = new();
    private readonly int _event = Libc.EventFd(0, Consts.OpenNonBlock | Consts.OpenCloseOnExec);
    private readonly int _null = Libc.Open("/dev/null", Consts.OpenReadOnly | Consts.OpenCloseOnExec);
    private readonly int _lastCapability;
    private readonly int _threads;

    /// <param name="loop">The event loop, on which <paramref name="onSpawned"/> is called.</param>
    /// <param name="cgroups">The cgroups for the tasks.</param>
    /// <param name="bootId">The id of the current boot.</param>
    /// <param name="maxJobs">The maximum number of waiting jobs.</param>
    /// <param name="onSpawned">Receives the result of each job.</param>
    public Spawner(EventLoop loop, CgroupTree cgroups, string bootId, int maxJobs, Action<Spawned> onSpawned)
    {
        _cgroups = cgroups;
        _bootId = bootId;
        _onSpawned = onSpawned;
        _jobs = new BlockingCollection<SpawnJob>(maxJobs);
        _lastCapability = int.TryParse(
            CgroupFiles.Read("/proc/sys/kernel/cap_last_cap").AsSpan().Trim(), NumberStyles.None,
            CultureInfo.InvariantCulture, out int last) ? last : 40;
        loop.Watch(_event, Consts.EPollIn, this);
        Child.WarmUp();
        _threads = Child.IsCompiledAhead ? Math.Clamp(Environment.ProcessorCount, 1, MaxThreads) : 0;
        for (int i = 0; i < _threads; i++)
        {
            new Thread(Work) { IsBackground = true, Name = "spawner" }.Start();
        }
    }

    /// <summary>The number of jobs without a result yet.</summary>
    public int InFlight { get; private set; }

    /// <summary>Adds a job; returns false if too many are waiting.</summary>
    public bool TryPost(SpawnJob job)
    {
        if (_threads == 0)
        {
            InFlight++;
            Do(job);
            return true;
        }
        if (!_jobs.TryAdd(job))
        {
            return false;
        }
        InFlight++;
        return true;
    }

    public void OnReady(uint events)
    {
        ulong count;
        _ = Libc.Read(_event, (byte*)&count, 8);
        while (_done.TryDequeue(out Spawned? spawned))
        {
            InFlight--;
            _onSpawned(spawned);
        }
    }

    public void Dispose() => _jobs.CompleteAdding();

    private void Work()
    {
        foreach (SpawnJob job in _jobs.GetConsumingEnumerable())
        {
            Do(job);
        }
    }

    private void Do(SpawnJob job)
    {
        Spawned spawned;
        try
        {
            spawned = Spawn(job);
        }
        catch (Exception e)
        {
            TaskDirectory.Delete(job.Directory);
            spawned = new Spawned(job, e.Message);
        }
        _done.Enqueue(spawned);
        ulong one = 1;
        _ = Libc.Write(_event, (byte*)&one, 8);
    }

    private Spawned Spawn(SpawnJob job)
    {
        (StartRequest? request, string? directory) = (job.Request, job.Directory);
        TaskDirectory.Delete(directory);
        if (Libc.MkDir(directory, 0x1C0) != 0)
        {
            return new Spawned(job, $"cannot create {directory}: {Libc.Describe(Libc.LastError)}");
        }
        if (request.Files.Count > 0)
        {
            _ = Libc.MkDir(PlanBuilder.SecretsDirectory, 0x1ED);
        }
        string? error = TaskCgroup.Make(_cgroups, request, job.OwnUid, out TaskCgroup? cgroup);
        // Written before the task can run, so that the next supervisor finds the task if this one is killed.
        var record = new TaskRecord(
            request.TaskId, _bootId, 0, 0, job.OwnUid, request.StopSignal, request.StopGraceMs, request.LogMaxBytes,
            request.MemoryBytes > 0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), cgroup.Directories);
        int pid = 0, pidFd = -1, outRead = -1, errRead = -1;
        if (error is null)
        {
            error = ChownDirectories(job) ?? Try(() => TaskDirectory.WriteState(directory, record));
        }
        if (error is null)
        {
            error = Pipes.Make(directory, job.Uid, job.Gid, out outRead, out errRead, out int outWrite, out int errWrite)
                ?? Run(job, cgroup, outWrite, errWrite, out pid, out pidFd);
            Pipes.Close(outWrite, errWrite);
        }
        if (error is null)
        {
            record = record with { Pid = pid, StartTicks = ProcessTable.StartTicks(pid) };
            error = Try(() => TaskDirectory.WritePid(directory, record.Pid, record.StartTicks));
            if (error is not null)
            {
                cgroup.KillAll(pid);
                _ = Libc.Kill(pid, Consts.SigKill);
            }
        }
        if (error is not null)
        {
            Pipes.Close(outRead, errRead, pidFd);
            cgroup.TryRemove(pid);
            TaskDirectory.Delete(directory);
            return new Spawned(job, error);
        }
        return new Spawned(job, null, record, pidFd, outRead, errRead);
    }

    // Only the supervisor knows the user id of a task that names no user.
    private static string? ChownDirectories(SpawnJob job)
    {
        foreach (TaskMount mount in job.Request.Mounts)
        {
            if (mount.Source.Length == 0 || mount.Mode == 0)
            {
                continue;
            }
            int fd = Libc.Open(mount.Source, Consts.OpenReadOnly | Consts.OpenDirectory | Consts.OpenNoFollow | Consts.OpenCloseOnExec);
            bool given = fd >= 0 && Libc.FChMod(fd, mount.Mode & 0x1FF) == 0 && Libc.FChOwn(fd, job.Uid, job.Gid) == 0;
            int error = Libc.LastError;
            Pipes.Close(fd);
            if (!given)
            {
                return $"cannot change the owner of {mount.Source}: {Libc.Describe(error)}";
            }
        }
        return null;
    }

    private static string? Try(Action write)
    {
        try
        {
            write();
            return null;
        }
        catch (IOException e)
        {
            return e.Message;
        }
    }

    private string? Run(SpawnJob job, TaskCgroup cgroup, int outWrite, int errWrite, out int pid, out int pidFd)
    {
        using var arena = new Arena();
        ChildPlan* plan = PlanBuilder.Build(arena, job.Request, job.Uid, job.Gid, _lastCapability);
        var procs = new List<string>();
        foreach (string directory in cgroup.Directories)
        {
            procs.Add(directory + "/cgroup.procs");
        }
        plan->CgroupProcs = arena.Texts(procs);
        (plan->Stdin, plan->Stdout, plan->Stderr) = (_null, outWrite, errWrite);
        int fd = -1;
        pid = Child.Start(plan, &fd);
        pidFd = fd;
        if (pid < 0)
        {
            int error = -pid;
            pid = 0;
            pidFd = -1;
            return $"cannot create a process: {Libc.Describe(error)}";
        }
        if (plan->FailedStep == ChildStep.None)
        {
            return null;
        }
        int status;
        _ = Libc.WaitPid(pid, &status, 0);
        return ChildFailure.Describe(job.Request, plan->FailedStep, plan->FailedErrno, plan->FailedItem);
    }
}
