using Skep.Supervisor.Cgroups;
using Skep.Supervisor.Files;
using Skep.Supervisor.Logs;
using Skep.Supervisor.Loop;
using Skep.Supervisor.Native;
using Skep.Supervisor.Protocol;

namespace Skep.Supervisor.Tasks;

/// <summary>A task with its process and its output, up to its end.</summary>
internal sealed class SupervisedTask : IDisposable
{
    /// <summary>How long to wait for a task's remaining processes to die before its end is reported nevertheless.</summary>
    private const long MaxDyingMs = 10_000;

    private readonly EventLoop _loop;
    private readonly Action<SupervisedTask> _onChange;
    private readonly Action _onChildEnd;
    private readonly string _runDirectory;
    private TaskRecord? _record;
    private TaskCgroup _cgroup = new([], StartRequest.TaskOwnId);
    private LogAppender? _log;
    private OutputReader? _out;
    private OutputReader? _err;
    private PidWatch? _process;
    private bool _ending;
    private bool _stopRequested;
    private bool _adopted;

    /// <param name="directory">The directory with its log and its exit status.</param>
    /// <param name="runDirectory">The directory with its state and its pipes.</param>
    /// <param name="report">Its initial state.</param>
    /// <param name="onChange">Called when <see cref="Report"/> has changed.</param>
    /// <param name="onChildEnd">
    /// Called when its process has ended and is a child of this process; <see cref="OnEnd"/> must be called afterwards.
    /// </param>
    public SupervisedTask(
        EventLoop loop, string directory, string runDirectory, TaskReport report, Action<SupervisedTask> onChange, Action onChildEnd)
    {
        (_loop, Directory, _runDirectory, Report, _onChange, _onChildEnd) = (loop, directory, runDirectory, report, onChange, onChildEnd);
    }

    /// <summary>The directory with its log and its exit status.</summary>
    public string Directory { get; }

    public TaskReport Report { get; private set; }

    /// <summary>The user id that only this task has, and that becomes free at its end.</summary>
    public uint OwnUid => _record?.OwnUid ?? StartRequest.TaskOwnId;

    /// <summary>Whether its end need not be reported any more.</summary>
    public bool Forgotten { get; set; }

    /// <summary>Raised when its log has grown, or the task has ended.</summary>
    public event Action? LogMoved;

    /// <summary>
    /// Starts watching a process: one that was just started, or (<paramref name="adopted"/>) one that an earlier supervisor has started.
    /// </summary>
    public void Watch(TaskRecord record, int pidFd, int outFd, int errFd, bool adopted)
    {
        _record = record;
        _adopted = adopted;
        _cgroup = new TaskCgroup(record.CgroupDirectories, record.OwnUid);
        _log = new LogAppender(Directory, record.LogMaxBytes);
        _out = outFd >= 0 ? new OutputReader(_loop, outFd, _log, LogFormat.Stdout, () => LogMoved?.Invoke()) : null;
        _err = errFd >= 0 ? new OutputReader(_loop, errFd, _log, LogFormat.Stderr, () => LogMoved?.Invoke()) : null;
        _process = new PidWatch(_loop, pidFd, OnProcessEnd);
        Report = new TaskReport(record.TaskId, TaskPhase.Running, record.Pid, StartedAtMs: record.StartedAtMs);
        _onChange(this);
    }

    /// <summary>
    /// Handles a task whose main process has ended, or was already gone: kills the other processes, and reports the end when none is left.
    /// </summary>
    /// <param name="record">The stored state of the task.</param>
    /// <param name="error">Why the exit status is unknown.</param>
    public void Lose(TaskRecord record, string error)
    {
        _record = record;
        _cgroup = new TaskCgroup(record.CgroupDirectories, record.OwnUid);
        LogAppender log = _log = new LogAppender(Directory, Math.Max(record.LogMaxBytes, StartRequest.MinLogBytes));
        OutputReader? Left(string name, byte stream) => Spawning.Pipes.OpenToRead(_runDirectory + "/" + name) is var fd and >= 0
            ? new OutputReader(_loop, fd, log, stream, () => LogMoved?.Invoke())
            : null;
        _out = Left("out", LogFormat.Stdout);
        _err = Left("err", LogFormat.Stderr);
        End(Report with
        {
            Pid = record.Pid,
            StartedAtMs = record.StartedAtMs,
            ExitCode = TaskReport.UnknownExitCode,
            Error = error,
        });
    }

    /// <summary>
    /// Asks the task to stop, and kills all its processes after the grace period. The stop signal is sent only once, however often this is
    /// called: many applications quit immediately at a second signal.
    /// </summary>
    /// <param name="signal">0 for the task's own stop signal.</param>
    /// <param name="graceMs">A negative number for the task's own grace period.</param>
    public void Stop(int signal, long graceMs)
    {
        if (_record is null || Report.Phase != TaskPhase.Running || _ending)
        {
            return;
        }
        if (signal != 0)
        {
            _process?.Signal(signal);
        }
        else if (!_stopRequested)
        {
            _stopRequested = true;
            _process?.Signal(_record.StopSignal);
        }
        graceMs = graceMs < 0 ? _record.StopGraceMs : graceMs;
        if (graceMs == 0)
        {
            Kill();
        }
        else
        {
            _loop.After(graceMs, Kill);
        }
    }

    /// <summary>Kills the task with all its processes.</summary>
    public void Kill()
    {
        if (Report.Phase == TaskPhase.Running && !_ending)
        {
            _process?.Signal(Consts.SigKill);
            _cgroup.KillAll(Report.Pid);
        }
    }

    /// <summary>Handles the end of the main process, given its wait status.</summary>
    public void OnEnd(int status)
    {
        if (!_ending)
        {
            int signal = status & 0x7F;
            End(Report with { Signal = signal, ExitCode = signal == 0 ? (status >> 8) & 0xFF : 128 + signal });
        }
    }

    /// <summary>Closes its file descriptors.</summary>
    public void Dispose()
    {
        _process?.Dispose();
        _out?.Drain();
        _err?.Drain();
        _log?.Dispose();
    }

    private void OnProcessEnd()
    {
        if (_adopted)
        {
            // The process is not a child of this one, but the kernel may still report its exit status.
            QueryForeignStatus(5);
        }
        else
        {
            _onChildEnd();
        }
    }

    private void QueryForeignStatus(int triesLeft)
    {
        if (_process?.ForeignStatus() is { } status)
        {
            OnEnd(status);
        }
        else if (triesLeft > 0)
        {
            // Its parent, init, has not waited for it yet.
            _loop.After(20, () => QueryForeignStatus(triesLeft - 1));
        }
        else
        {
            End(Report with
            {
                ExitCode = TaskReport.UnknownExitCode,
                Error = "it exited; its exit status is unknown, because the supervisor was restarted while it was running",
            });
        }
    }

    private void End(TaskReport final)
    {
        if (_ending)
        {
            return;
        }
        _ending = true;
        _process?.Dispose();
        if (_record!.MemoryLimited && _cgroup.KilledForMemory())
        {
            final = final with { OomKilled = true };
        }
        Finish(final, EventLoop.NowMs + MaxDyingMs, 1);
    }

    private void Finish(TaskReport final, long untilMs, long delayMs)
    {
        // No process of a task survives its main process, and the end is reported only when all are gone.
        bool gone = _cgroup.TryRemove(Report.Pid);
        if (!gone && EventLoop.NowMs < untilMs)
        {
            _cgroup.KillAll(Report.Pid);
            _loop.After(delayMs, () => Finish(final, untilMs, Math.Min(delayMs * 2, 100)));
            return;
        }
        if (!gone)
        {
            final = final with { Error = "some of its processes cannot be killed, because they are blocked in the kernel" };
        }
        Dispose();
        Report = final with { Phase = TaskPhase.Exited, FinishedAtMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() };
        try
        {
            if (!Forgotten)
            {
                TaskDirectory.WriteExit(Directory, Report);
            }
        }
        catch (IOException e)
        {
            SupervisorLog.Write($"task {Report.TaskId}: {e.Message}");
        }
        if (_runDirectory == Directory)
        {
            _ = Libc.Unlink(Directory + "/out");
            _ = Libc.Unlink(Directory + "/err");
        }
        else
        {
            TaskDirectory.Delete(_runDirectory);
        }
        _onChange(this);
        LogMoved?.Invoke();
    }
}
