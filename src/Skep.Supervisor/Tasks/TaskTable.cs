using Skep.Supervisor.Cgroups;
using Skep.Supervisor.Files;
using Skep.Supervisor.Loop;
using Skep.Supervisor.Native;
using Skep.Supervisor.Protocol;
using Skep.Supervisor.Spawning;

namespace Skep.Supervisor.Tasks;

/// <summary>Sends the response to a request.</summary>
internal delegate void Respond(ReplyCode code, string message);

/// <summary>All tasks of the node that have not been removed.</summary>
internal sealed unsafe class TaskTable : IDisposable
{
    /// <summary>The maximum number of tasks, including ended ones that have not been removed.</summary>
    public const int MaxTasks = 16_384;

    private const long OrphanSweepMs = 5_000;

    private readonly EventLoop _loop;
    private readonly CgroupTree _cgroups;
    private readonly NodeDirectories _directories;
    private readonly string _bootId;
    private readonly UidPool _uids;
    private readonly Spawner _spawner;
    private readonly Dictionary<string, SupervisedTask> _tasks = new(StringComparer.Ordinal);
    private readonly Dictionary<int, SupervisedTask> _byPid = [];
    private readonly Dictionary<int, int> _earlyEnds = [];
    private readonly Dictionary<string, List<Respond>> _starting = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<Respond>> _removing = new(StringComparer.Ordinal);
    private bool _sweeping;

    /// <param name="nodeHash">The number that distinguishes this node from others on the machine.</param>
    public TaskTable(EventLoop loop, CgroupTree cgroups, NodeDirectories directories, ulong nodeHash)
    {
        (_loop, _cgroups, _directories) = (loop, cgroups, directories);
        _bootId = CgroupFiles.Read("/proc/sys/kernel/random/boot_id").Trim();
        _uids = new UidPool(nodeHash);
        _spawner = new Spawner(loop, cgroups, _bootId, MaxTasks, OnSpawned);
    }

    /// <summary>The number of tasks that have not ended.</summary>
    public int Live { get; private set; }

    public IEnumerable<TaskReport> Reports
    {
        get
        {
            foreach (SupervisedTask task in _tasks.Values)
            {
                yield return task.Report;
            }
        }
    }

    /// <summary>Raised after each change of a task.</summary>
    public event Action<TaskReport>? Changed;

    public SupervisedTask? Find(string taskId) => _tasks.GetValueOrDefault(taskId);

    /// <summary>Finds the tasks of an earlier supervisor.</summary>
    public void Recover()
    {
        foreach (string id in _directories.TaskIds())
        {
            if (TaskDirectory.ReadExit(_directories.DiskOf(id)) is { } exit)
            {
                _tasks[id] = NewTask(exit);
                continue;
            }
            string directory = _directories.RunOf(id);
            TaskRecord? record = TaskDirectory.ReadState(directory);
            SupervisedTask task = _tasks[id] = NewTask(new TaskReport(id, TaskPhase.Starting));
            Live++;
            int pidFd = record is not null && record.Pid > 0 && record.BootId == _bootId ? Libc.PidFdOpen(record.Pid) : -1;
            // Another process may have the same pid now, which the start time shows. While the pidfd is open, the pid cannot be reused.
            if (pidFd >= 0 && record!.StartTicks != 0 && ProcessTable.StartTicks(record.Pid) == record.StartTicks)
            {
                _uids.Claim(record.OwnUid);
                task.Watch(record, pidFd, Pipes.OpenToRead(directory + "/out"), Pipes.OpenToRead(directory + "/err"), adopted: true);
                continue;
            }
            Pipes.Close(pidFd);
            record ??= new TaskRecord(id, "", 0, 0, StartRequest.TaskOwnId, Consts.SigTerm, 0,
                StartRequest.MinLogBytes, false, 0, _cgroups.DirectoriesOf(id, memory: true, cpu: true, pids: true));
            task.Lose(record, record.BootId == _bootId
                ? "it exited while no supervisor was running; its exit status is unknown"
                : "the machine was restarted while it was running");
        }
    }

    public void Start(StartRequest request, Respond respond)
    {
        if (request.Fault() is { } fault)
        {
            respond(ReplyCode.BadRequest, fault);
        }
        else if (_starting.TryGetValue(request.TaskId, out List<Respond>? waiting))
        {
            // The same request is already in progress: both receive its result.
            waiting.Add(respond);
        }
        else if (_tasks.ContainsKey(request.TaskId))
        {
            respond(ReplyCode.AlreadyExists, $"task {request.TaskId} was already started");
        }
        else if (_tasks.Count >= MaxTasks)
        {
            respond(ReplyCode.StartFailed, $"this node already has {MaxTasks} process tasks, the maximum");
        }
        else if (TaskCgroup.Unsupported(_cgroups, request) is { } unsupported)
        {
            respond(ReplyCode.Unsupported, unsupported);
        }
        else if (Libc.GetEUid() != 0 && RootOnlyFeatures.Unsupported(request) is { } needsRoot)
        {
            respond(ReplyCode.Unsupported, needsRoot);
        }
        else
        {
            Post(request, respond);
        }
    }

    public void Stop(string taskId, int signal, long graceMs, Respond respond)
    {
        if (!_tasks.TryGetValue(taskId, out SupervisedTask? task))
        {
            respond(ReplyCode.NotFound, $"task {taskId} does not exist");
            return;
        }
        if (_starting.TryGetValue(taskId, out List<Respond>? waiting))
        {
            // The task is still being started: stop it afterwards.
            waiting.Add((_, _) => Stop(taskId, signal, graceMs, respond));
            return;
        }
        task.Stop(signal, graceMs);
        respond(ReplyCode.Ok, "");
    }

    /// <summary>Removes a task; kills it first if it is running. Responds when nothing is left of it.</summary>
    public void Remove(string taskId, Respond respond)
    {
        if (!_tasks.TryGetValue(taskId, out SupervisedTask? task))
        {
            respond(ReplyCode.Ok, "");
        }
        else if (task.Report.Phase == TaskPhase.Exited)
        {
            Forget(taskId, task);
            respond(ReplyCode.Ok, "");
        }
        else if (_removing.TryGetValue(taskId, out List<Respond>? waiting))
        {
            waiting.Add(respond);
        }
        else
        {
            _removing[taskId] = [respond];
            task.Forgotten = true;
            task.Kill();
        }
    }

    public void Dispose() => _spawner.Dispose();

    private void Post(StartRequest request, Respond respond)
    {
        (uint uid, uint own) = (request.Uid, StartRequest.TaskOwnId);
        if (Libc.GetEUid() != 0)
        {
            uid = Libc.GetEUid();
        }
        else if (uid == StartRequest.TaskOwnId)
        {
            if (_uids.Take() is not { } taken)
            {
                respond(ReplyCode.StartFailed, "no user id is free for the task: set a user in its spec");
                return;
            }
            uid = own = taken;
        }
        uint gid = Libc.GetEUid() != 0 ? Libc.GetEGid() : request.Gid == StartRequest.TaskOwnId ? uid : request.Gid;
        _tasks[request.TaskId] = NewTask(new TaskReport(request.TaskId, TaskPhase.Starting));
        _starting[request.TaskId] = [respond];
        Live++;
        if (!_spawner.TryPost(new SpawnJob(request, _directories.RunOf(request.TaskId), uid, gid, own)))
        {
            Failed(request.TaskId, own, "too many tasks are waiting to start");
        }
    }

    private void OnSpawned(Spawned spawned)
    {
        string id = spawned.Job.Request.TaskId;
        if (spawned.Error is not null)
        {
            Failed(id, spawned.Job.OwnUid, spawned.Error);
        }
        else
        {
            (SupervisedTask? task, TaskRecord? record) = (_tasks[id], spawned.Record!);
            _byPid[record.Pid] = task;
            task.Watch(record, spawned.PidFd, spawned.OutFd, spawned.ErrFd, adopted: false);
            if (_starting.Remove(id, out List<Respond>? waiting))
            {
                foreach (Respond respond in waiting)
                {
                    respond(ReplyCode.Ok, "");
                }
            }
            if (_earlyEnds.Remove(record.Pid, out int status))
            {
                _byPid.Remove(record.Pid);
                task.OnEnd(status);
            }
            if (_removing.ContainsKey(id))
            {
                task.Kill();
            }
            Sweep();
        }
        if (_spawner.InFlight == 0)
        {
            _earlyEnds.Clear();
        }
    }

    private void Failed(string id, uint ownUid, string error)
    {
        _tasks.Remove(id);
        _uids.Release(ownUid);
        Live--;
        _starting.Remove(id, out List<Respond>? starting);
        _removing.Remove(id, out List<Respond>? removing);
        foreach (Respond respond in starting ?? [])
        {
            respond(ReplyCode.StartFailed, error);
        }
        foreach (Respond respond in removing ?? [])
        {
            respond(ReplyCode.Ok, "");
        }
    }

    private void OnChange(SupervisedTask task)
    {
        string id = task.Report.TaskId;
        if (task.Report.Phase == TaskPhase.Exited)
        {
            Live--;
            _uids.Release(task.OwnUid);
        }
        Changed?.Invoke(task.Report);
        if (task.Report.Phase == TaskPhase.Exited && _removing.Remove(id, out List<Respond>? waiting))
        {
            Forget(id, task);
            foreach (Respond respond in waiting)
            {
                respond(ReplyCode.Ok, "");
            }
        }
    }

    private void Forget(string id, SupervisedTask task)
    {
        _tasks.Remove(id);
        TaskDirectory.Delete(task.Directory);
    }

    private SupervisedTask NewTask(TaskReport report) =>
        new(_loop, _directories.DiskOf(report.TaskId), _directories.RunOf(report.TaskId), report, OnChange, Reap);

    /// <summary>
    /// Waits for ended child processes: the tasks, and orphans of tasks, which the kernel assigns to this process as their subreaper.
    /// </summary>
    private void Reap()
    {
        int status, pid;
        while ((pid = Libc.WaitPid(-1, &status, Consts.WaitNoHang)) > 0)
        {
            if (_byPid.Remove(pid, out SupervisedTask? task))
            {
                task.OnEnd(status);
            }
            else if (_spawner.InFlight > 0)
            {
                // This may be a task that ended before the result of its start was processed.
                _earlyEnds[pid] = status;
            }
        }
    }

    private void Sweep()
    {
        if (!_sweeping)
        {
            _sweeping = true;
            _loop.After(OrphanSweepMs, () =>
            {
                _sweeping = false;
                Reap();
                if (Live > 0)
                {
                    Sweep();
                }
            });
        }
    }
}
