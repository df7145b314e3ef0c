using System.Buffers.Binary;
using Skep.Supervisor.Native;
using Skep.Supervisor.Protocol;

namespace Skep.Supervisor.Files;

/// <summary>The stored state of a started task, with which another supervisor can continue.</summary>
/// <param name="BootId">The boot in which it was started. After another boot, none of its processes can be alive.</param>
/// <param name="Pid">Its main process; 0 while it is unknown.</param>
/// <param name="StartTicks">When that process started, in clock ticks since boot; together with the pid it identifies the process.</param>
/// <param name="OwnUid">The user id that was reserved for this task, or <see cref="StartRequest.TaskOwnId"/>.</param>
/// <param name="StopSignal">The signal that asks it to stop.</param>
/// <param name="StopGraceMs">Its grace period.</param>
/// <param name="LogMaxBytes">The size limit of its log.</param>
/// <param name="StartedAtMs">The Unix time of its start.</param>
/// <param name="CgroupDirectories">Its cgroups; the first one tracks its processes.</param>
internal sealed record TaskRecord(
    string TaskId, string BootId, int Pid, ulong StartTicks, uint OwnUid, int StopSignal, long StopGraceMs,
    long LogMaxBytes, bool MemoryLimited, long StartedAtMs, IReadOnlyList<string> CgroupDirectories);

/// <summary>
/// The files of a task. Temporary: `state` (its stored state), `out` and `err` (the named pipes that it writes to, so that it can survive
/// the supervisor that reads them). Permanent: `exit` (its exit status) and its log. The files are not synced. They survive the end of any
/// process, and after a power failure the agent has the exit status in its own synced file.
/// </summary>
internal static unsafe class TaskDirectory
{
    private const uint StateVersion = 0x3150_4B53; // "SKP1"
    private const uint ExitVersion = 0x3145_4B53; // "SKE1"
    private const int PidAt = 4;

    public static void WriteState(string directory, TaskRecord record)
    {
        var w = new WireWriter();
        w.U32(StateVersion);
        w.I32(record.Pid);
        w.U64(record.StartTicks);
        w.Text(record.TaskId);
        w.Text(record.BootId);
        w.U32(record.OwnUid);
        w.I32(record.StopSignal);
        w.I64(record.StopGraceMs);
        w.I64(record.LogMaxBytes);
        w.Flag(record.MemoryLimited);
        w.I64(record.StartedAtMs);
        w.Texts(record.CgroupDirectories);
        WriteFile(directory + "/state", w.Written);
    }

    /// <summary>Adds the process to a state that was written before the start.</summary>
    public static void WritePid(string directory, int pid, ulong startTicks)
    {
        int fd = Libc.Open(directory + "/state", Consts.OpenWriteOnly | Consts.OpenCloseOnExec);
        if (fd < 0)
        {
            throw new IOException($"{directory}/state: {Libc.Describe(Libc.LastError)}");
        }
        byte* bytes = stackalloc byte[12];
        BinaryPrimitives.WriteInt32LittleEndian(new Span<byte>(bytes, 4), pid);
        BinaryPrimitives.WriteUInt64LittleEndian(new Span<byte>(bytes + 4, 8), startTicks);
        nint written = Libc.PWrite(fd, bytes, 12, PidAt);
        _ = Libc.Close(fd);
        if (written != 12)
        {
            throw new IOException($"{directory}/state: cannot be written");
        }
    }

    /// <summary>Reads the state of a task; null if the file is missing or invalid.</summary>
    public static TaskRecord? ReadState(string directory)
    {
        try
        {
            var r = new WireReader(File.ReadAllBytes(directory + "/state"));
            if (r.U32() != StateVersion)
            {
                return null;
            }
            (int pid, ulong ticks, string? id, string? boot) = (r.I32(), r.U64(), r.Text(), r.Text());
            return new TaskRecord(id, boot, pid, ticks, r.U32(), r.I32(), r.I64(), r.I64(), r.Flag(), r.I64(), r.Texts());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or WireException)
        {
            return null;
        }
    }

    public static void WriteExit(string directory, TaskReport report)
    {
        NodeDirectories.Make(directory);
        var w = new WireWriter();
        w.U32(ExitVersion);
        report.Write(w);
        WriteFile(directory + "/exit.new", w.Written);
        if (Libc.Rename(directory + "/exit.new", directory + "/exit") != 0)
        {
            throw new IOException($"{directory}/exit: {Libc.Describe(Libc.LastError)}");
        }
    }

    public static TaskReport? ReadExit(string directory)
    {
        try
        {
            var r = new WireReader(File.ReadAllBytes(directory + "/exit"));
            return r.U32() == ExitVersion ? TaskReport.Read(ref r) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or WireException)
        {
            return null;
        }
    }

    public static void Delete(string directory)
    {
        try
        {
            Directory.Delete(directory, recursive: true);
        }
        catch (DirectoryNotFoundException)
        {
        }
    }

    private static void WriteFile(string path, ReadOnlySpan<byte> bytes)
    {
        int fd = Libc.Open(path,
            Consts.OpenWriteOnly | Consts.OpenCreate | Consts.OpenTruncate | Consts.OpenCloseOnExec, 0x180);
        if (fd < 0)
        {
            throw new IOException($"{path}: {Libc.Describe(Libc.LastError)}");
        }
        nint written;
        fixed (byte* at = bytes)
        {
            written = Libc.Write(fd, at, bytes.Length);
        }
        _ = Libc.Close(fd);
        if (written != bytes.Length)
        {
            throw new IOException($"{path}: cannot be written: {Libc.Describe(Libc.LastError)}");
        }
    }
}
