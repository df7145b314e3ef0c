namespace Skep.Supervisor.Protocol;

/// <summary>The phases of a task.</summary>
internal enum TaskPhase : byte
{
    Starting = 0,
    Running = 1,
    Exited = 2,
}

/// <summary>The state of a task. It is sent after each change, and for all tasks after a Hello that requests it.</summary>
/// <param name="Pid">Its main process; 0 before the start.</param>
/// <param name="ExitCode">0-255 if the process exited by itself, 128 + signal if a signal ended it, -1 if it is unknown.</param>
/// <param name="Signal">The signal that ended it, or 0.</param>
/// <param name="OomKilled">Whether the kernel has killed a process of the task because of its memory limit.</param>
/// <param name="Error">Why the task ended, if the exit status does not explain it; otherwise empty.</param>
/// <param name="StartedAtMs">The Unix time of the start; 0 before it.</param>
/// <param name="FinishedAtMs">The Unix time of the end; 0 before it.</param>
internal sealed record TaskReport(
    string TaskId,
    TaskPhase Phase,
    int Pid = 0,
    int ExitCode = 0,
    int Signal = 0,
    bool OomKilled = false,
    string Error = "",
    long StartedAtMs = 0,
    long FinishedAtMs = 0)
{
    public const int UnknownExitCode = -1;

    public void Write(WireWriter w)
    {
        w.Text(TaskId);
        w.U8((byte)Phase);
        w.I32(Pid);
        w.I32(ExitCode);
        w.I32(Signal);
        w.Flag(OomKilled);
        w.Text(Error);
        w.I64(StartedAtMs);
        w.I64(FinishedAtMs);
    }

    public static TaskReport Read(ref WireReader r)
    {
        string id = r.Text();
        var phase = (TaskPhase)r.U8();
        if (phase > TaskPhase.Exited)
        {
            throw new WireException($"the phase {(byte)phase} is unknown");
        }
        return new TaskReport(id, phase, r.I32(), r.I32(), r.I32(), r.Flag(), r.Text(), r.I64(), r.I64());
    }
}

/// <summary>A request for a task's log.</summary>
/// <param name="Stdout">Whether to send its stdout.</param>
/// <param name="Stderr">Whether to send its stderr.</param>
/// <param name="SinceUnixNs">Send only records since this time.</param>
/// <param name="Tail">Send only this many of the last existing records; a negative number for all.</param>
/// <param name="Follow">Whether to send new records until the task has ended.</param>
internal sealed record LogRequest(
    string TaskId, bool Stdout = true, bool Stderr = true, long SinceUnixNs = 0, long Tail = -1, bool Follow = false)
{
    public void Write(WireWriter w)
    {
        w.Text(TaskId);
        w.Flag(Stdout);
        w.Flag(Stderr);
        w.I64(SinceUnixNs);
        w.I64(Tail);
        w.Flag(Follow);
    }

    public static LogRequest Read(ref WireReader r) =>
        new(r.Text(), r.Flag(), r.Flag(), r.I64(), r.I64(), r.Flag());
}

/// <summary>The supervisor's response to a Hello.</summary>
/// <param name="Version">The version of its protocol.</param>
/// <param name="Pid">Its process id.</param>
/// <param name="MemoryLimits">Whether it supports memory limits.</param>
/// <param name="CpuLimits">Whether it supports CPU limits.</param>
/// <param name="PidLimits">Whether it supports limits on the number of processes.</param>
/// <param name="CgroupText">Describes the cgroups that it uses.</param>
internal sealed record Welcome(
    ushort Version, int Pid, bool MemoryLimits, bool CpuLimits, bool PidLimits, string CgroupText)
{
    /// <summary>Whether it knows <see cref="StartRequest.LimitsSwap"/>. Earlier releases neither write nor read this field.</summary>
    public bool SwapLimits { get; init; } = true;

    public void Write(WireWriter w)
    {
        w.U32(Wire.Magic);
        w.U16(Version);
        w.I32(Pid);
        w.Flag(MemoryLimits);
        w.Flag(CpuLimits);
        w.Flag(PidLimits);
        w.Text(CgroupText);
        w.Flag(SwapLimits);
    }

    public static Welcome Read(ref WireReader r)
    {
        if (r.U32() != Wire.Magic)
        {
            throw new WireException("the server at this socket is not a supervisor");
        }
        return new Welcome(r.U16(), r.I32(), r.Flag(), r.Flag(), r.Flag(), r.Text()) { SwapLimits = !r.AtEnd && r.Flag() };
    }
}
