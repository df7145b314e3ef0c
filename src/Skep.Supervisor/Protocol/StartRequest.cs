namespace Skep.Supervisor.Protocol;

/// <summary>A file in the task's private /run/secrets.</summary>
/// <param name="Path">The path below /run/secrets, without "." and "..".</param>
/// <param name="Data">Its content.</param>
/// <param name="Uid">The owner; <see cref="StartRequest.TaskOwnId"/> for the task's own user.</param>
/// <param name="Gid">The group; <see cref="StartRequest.TaskOwnId"/> for the task's own group.</param>
/// <param name="Mode">The permission bits.</param>
internal sealed record PrivateFile(string Path, byte[] Data, uint Uid, uint Gid, uint Mode);

/// <summary>A resource limit.</summary>
/// <param name="Resource">The number of Linux's RLIMIT constant.</param>
/// <param name="Soft">The soft limit; <see cref="ulong.MaxValue"/> for none.</param>
/// <param name="Hard">The hard limit; <see cref="ulong.MaxValue"/> for none.</param>
internal sealed record ResourceLimit(int Resource, ulong Soft, ulong Hard);

/// <summary>A mount in the task's mount namespace: a bind mount of <paramref name="Source"/>, or a tmpfs if that is empty.</summary>
/// <param name="Source">The source of a bind mount; empty for a tmpfs.</param>
/// <param name="Target">The mount point, which must exist.</param>
/// <param name="ReadOnly">Whether the task may not write to it.</param>
/// <param name="Recursive">Whether to include mounts below the source.</param>
/// <param name="SizeBytes">The size of a tmpfs; 0 for the kernel's default.</param>
/// <param name="Mode">
/// The mode of a tmpfs's root directory. For a bind mount it is 0, or the mode with which the source is handed over to the task's user.
/// </param>
internal sealed record TaskMount(string Source, string Target, bool ReadOnly, bool Recursive, long SizeBytes, uint Mode);

/// <summary>A request to start a task. Users and groups are given as numbers.</summary>
internal sealed record StartRequest
{
    /// <summary>Means a separate user id for the task, which the supervisor chooses.</summary>
    public const uint TaskOwnId = uint.MaxValue;

    public required string TaskId { get; init; }

    /// <summary>The executable and its arguments. A name without a slash is searched in the PATH of <see cref="Env"/>.</summary>
    public required IReadOnlyList<string> Argv { get; init; }

    public IReadOnlyList<string> Env { get; init; } = [];

    public string Directory { get; init; } = "/";

    public uint Uid { get; init; } = TaskOwnId;

    public uint Gid { get; init; } = TaskOwnId;

    public IReadOnlyList<uint> Groups { get; init; } = [];

    /// <summary>Bit n is set if the task has capability n.</summary>
    public ulong Capabilities { get; init; }

    public int StopSignal { get; init; } = 15;

    public long StopGraceMs { get; init; } = 10_000;

    public IReadOnlyList<ResourceLimit> ResourceLimits { get; init; } = [];

    public bool ReadOnlyRoot { get; init; }

    public string Hostname { get; init; } = "";

    public int OomScoreAdj { get; init; }

    public IReadOnlyList<TaskMount> Mounts { get; init; } = [];

    public IReadOnlyList<PrivateFile> Files { get; init; } = [];

    /// <summary>The memory limit; 0 for none.</summary>
    public long MemoryBytes { get; init; }

    /// <summary>Whether the task gets only as much swap as its memory limit. The field is last, and is written only if it is set.</summary>
    public bool LimitsSwap { get; init; }

    /// <summary>The CPU limit in 10^-9 cores; 0 for none.</summary>
    public long NanoCpus { get; init; }

    /// <summary>The maximum number of processes and threads; 0 for no limit.</summary>
    public long Pids { get; init; }

    /// <summary>The minimum size limit for a log: two files with space for the longest record.</summary>
    public const long MinLogBytes = 64 * 1024;

    /// <summary>The size limit of the log.</summary>
    public long LogMaxBytes { get; init; } = 10 * 1024 * 1024;

    public void Write(WireWriter w)
    {
        w.Text(TaskId);
        w.Texts(Argv);
        w.Texts(Env);
        w.Text(Directory);
        w.U32(Uid);
        w.U32(Gid);
        w.List(Groups, static (o, group) => o.U32(group));
        w.U64(Capabilities);
        w.I32(StopSignal);
        w.I64(StopGraceMs);
        w.List(ResourceLimits, static (o, limit) =>
        {
            o.I32(limit.Resource);
            o.U64(limit.Soft);
            o.U64(limit.Hard);
        });
        w.Flag(ReadOnlyRoot);
        w.Text(Hostname);
        w.I32(OomScoreAdj);
        w.List(Mounts, static (o, mount) =>
        {
            o.Text(mount.Source);
            o.Text(mount.Target);
            o.Flag(mount.ReadOnly);
            o.Flag(mount.Recursive);
            o.I64(mount.SizeBytes);
            o.U32(mount.Mode);
        });
        w.List(Files, static (o, file) =>
        {
            o.Text(file.Path);
            o.Bytes(file.Data);
            o.U32(file.Uid);
            o.U32(file.Gid);
            o.U32(file.Mode);
        });
        w.I64(MemoryBytes);
        w.I64(NanoCpus);
        w.I64(Pids);
        w.I64(LogMaxBytes);
        if (LimitsSwap)
        {
            w.Flag(true);
        }
    }

    public static StartRequest Read(ref WireReader r) => new()
    {
        TaskId = r.Text(),
        Argv = r.Texts(),
        Env = r.Texts(),
        Directory = r.Text(),
        Uid = r.U32(),
        Gid = r.U32(),
        Groups = r.List(static (ref WireReader i) => i.U32()),
        Capabilities = r.U64(),
        StopSignal = r.I32(),
        StopGraceMs = r.I64(),
        ResourceLimits = r.List(static (ref WireReader i) => new ResourceLimit(i.I32(), i.U64(), i.U64())),
        ReadOnlyRoot = r.Flag(),
        Hostname = r.Text(),
        OomScoreAdj = r.I32(),
        Mounts = r.List(static (ref WireReader i) =>
            new TaskMount(i.Text(), i.Text(), i.Flag(), i.Flag(), i.I64(), i.U32())),
        Files = r.List(static (ref WireReader i) =>
            new PrivateFile(i.Text(), i.Bytes().ToArray(), i.U32(), i.U32(), i.U32())),
        MemoryBytes = r.I64(),
        NanoCpus = r.I64(),
        Pids = r.I64(),
        LogMaxBytes = r.I64(),
        LimitsSwap = !r.AtEnd && r.Flag(),
    };

    /// <summary>What is invalid in this request, or null.</summary>
    public string? Fault()
    {
        if (!IsTaskId(TaskId))
        {
            return $"task id '{TaskId}': expected 1 to 64 letters, digits, '-' or '_'";
        }
        if (Argv.Count == 0 || Argv[0].Length == 0)
        {
            return "command: empty";
        }
        foreach (IReadOnlyList<string> list in (IReadOnlyList<string>[])[Argv, Env, [Directory, Hostname]])
        {
            foreach (string text in list)
            {
                if (text.Contains('\0', StringComparison.Ordinal))
                {
                    return "a string contains a NUL byte";
                }
            }
        }
        if (StopSignal is < 1 or > 64)
        {
            return $"stop signal {StopSignal}: expected 1 to 64";
        }
        if (StopGraceMs < 0 || MemoryBytes < 0 || NanoCpus < 0 || Pids < 0 || LogMaxBytes < MinLogBytes)
        {
            return "a limit is below its minimum";
        }
        foreach (PrivateFile file in Files)
        {
            if (!IsPrivatePath(file.Path))
            {
                return $"file '{file.Path}': expected a path under /run/secrets without '.' or '..'";
            }
        }
        foreach (TaskMount mount in Mounts)
        {
            if (!mount.Target.StartsWith('/') || (mount.Source.Length > 0 && !mount.Source.StartsWith('/')))
            {
                return $"mount '{mount.Target}': expected absolute paths";
            }
        }
        return null;
    }

    /// <summary>Whether the id can safely be the name of a directory and a cgroup.</summary>
    public static bool IsTaskId(string id)
    {
        if (id.Length is 0 or > 64)
        {
            return false;
        }
        foreach (char c in id)
        {
            if (!char.IsAsciiLetterOrDigit(c) && c != '-' && c != '_')
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>Whether a relative path stays inside its directory.</summary>
    public static bool IsPrivatePath(string path)
    {
        if (path.Length == 0 || path.Contains('\0', StringComparison.Ordinal))
        {
            return false;
        }
        foreach (string part in path.Split('/'))
        {
            if (part.Length is 0 or > 255 || part is "." or "..")
            {
                return false;
            }
        }
        return true;
    }
}
