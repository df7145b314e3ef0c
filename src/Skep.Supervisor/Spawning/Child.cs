using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Skep.Supervisor.Native;

namespace Skep.Supervisor.Spawning;

/// <summary>
/// The code between clone and execve. A .NET process cannot fork, because only the calling thread would exist in the copy. So the child is
/// created like with vfork: it uses the parent's memory, and the parent's thread waits. The child only makes system calls, following a
/// prepared plan, until it executes the program or exits. Starting a helper program instead was measured at 2 ms of CPU time for each task.
/// </summary>
internal static unsafe class Child
{
    private const int NewMounts = 0x20000;
    private const int NewHostname = 0x4000000;
    private const int CapabilityVersion3 = 0x20080522;
    private const int SigSetMask = 2;

    private const int CloseRange = 436;
    private const int MountSetAttr = 442;

    /// <summary>
    /// Whether this binary was compiled ahead of time, as released ones are. Otherwise the runtime compiles methods when they are first
    /// used, and crashes if another thread starts a garbage collection while a child is being started. (In a test this happened within
    /// 2,000 starts; when compiled ahead of time, 40,000 starts during 420,000 collections succeeded.) So without ahead-of-time
    /// compilation, no other thread may allocate memory during a start.
    /// </summary>
    public static bool IsCompiledAhead => JitInfo.GetCompiledMethodCount() == 0;

    /// <summary>
    /// Call this once before the first start. Without ahead-of-time compilation, it makes the runtime compile everything that the child
    /// executes. In the child, that would need locks that another thread may hold, and more stack than the child has.
    /// </summary>
    public static void WarmUp()
    {
        if (!IsCompiledAhead)
        {
            PrepareAll();
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Not reached where code is AOT-compiled and trimmed.")]
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Not reached where code is AOT-compiled and trimmed.")]
    private static void PrepareAll()
    {
        const BindingFlags All = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
        foreach (MethodInfo call in typeof(ChildCalls).GetMethods(All))
        {
            Marshal.Prelink(call);
        }
        foreach (MethodInfo method in typeof(Child).GetMethods(All))
        {
            RuntimeHelpers.PrepareMethod(method.MethodHandle);
        }
    }

    /// <summary>
    /// Executes a plan in a new process. Returns its pid, or a negative errno if no process was created. If <see
    /// cref="ChildPlan.FailedStep"/> is set, the child has exited, and the caller must only wait for it.
    /// </summary>
    [SkipLocalsInit]
    public static int Start(ChildPlan* plan, int* pidFd)
    {
        // Far more than the child needs; pages that are not used cost nothing.
        const int StackBytes = 256 * 1024;
        // Part of this thread's own stack, where the runtime expects a thread's frames.
        byte* stack = stackalloc byte[StackBytes];
        byte* top = (byte*)((nint)(stack + StackBytes - 256) & ~0xF);
        // Constants that depend on the processor are passed in the plan, because a static field might need to be initialized first.
        bool arm = RuntimeInformation.ProcessArchitecture == Architecture.Arm64;
        plan->SetGroupsCall = arm ? 159 : 116;
        plan->SetResUidCall = arm ? 147 : 117;
        plan->SetResGidCall = arm ? 149 : 119;
        plan->CapSetCall = arm ? 91 : 126;
        // No signal handler may run in the child, because it would believe to be in this thread.
        ulong all = ulong.MaxValue, old = 0;
        Libc.SigMask(SigSetMask, &all, &old);
        int pid = Libc.Clone(
            &Run, top, Consts.CloneVm | Consts.CloneVfork | Consts.ClonePidFd | Consts.SigChild, plan, pidFd, null, null);
        int error = Libc.LastError;
        Libc.SigMask(SigSetMask, &old, null);
        return pid < 0 ? -error : pid;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)]), MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static int Run(void* argument)
    {
        var plan = (ChildPlan*)argument;
        Execute(plan);
        // This is reached only after a failure.
        ChildCalls.Exit(127);
        return 127;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Execute(ChildPlan* plan)
    {
        for (int item = 0; plan->CgroupProcs[item] != null; item++)
        {
            if (!WriteWhole(plan->CgroupProcs[item], "0"u8, Consts.OpenWriteOnly))
            {
                Fail(plan, ChildStep.Cgroup, item);
                return;
            }
        }
        if (ChildCalls.SetSid() < 0)
        {
            Fail(plan, ChildStep.Session, 0);
            return;
        }
        ChildCalls.UMask(0x12);
        if (!Streams(plan) || !Mounts(plan) || !Hostname(plan) || !Limits(plan) || !Privileges(plan))
        {
            return;
        }
        if (ChildCalls.ChDir(plan->Directory) != 0)
        {
            Fail(plan, ChildStep.Directory, 0);
            return;
        }
        // An ignored signal stays ignored after execve, and .NET ignores SIGPIPE.
        for (int signal = 1; signal <= 64; signal++)
        {
            ChildCalls.Signal(signal, 0);
        }
        ulong none = 0;
        ChildCalls.SigProcMask(SigSetMask, &none, null);
        int error = Consts.ErrNoEntry;
        for (int item = 0; plan->Candidates[item] != null; item++)
        {
            ChildCalls.ExecVe(plan->Candidates[item], plan->Argv, plan->Env);
            int now = *ChildCalls.ErrnoAt();
            if (now != Consts.ErrNoEntry && now != Consts.ErrNotDirectory)
            {
                error = now;
                if (now != Consts.ErrAccess)
                {
                    break;
                }
            }
        }
        plan->FailedErrno = error;
        plan->FailedStep = ChildStep.Execute;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool Streams(ChildPlan* plan)
    {
        // The descriptors of the streams are above 2, because the supervisor always has 0, 1 and 2 open.
        if (ChildCalls.Dup2(plan->Stdin, 0) < 0 || ChildCalls.Dup2(plan->Stdout, 1) < 0
            || ChildCalls.Dup2(plan->Stderr, 2) < 0)
        {
            return Fail(plan, ChildStep.StandardStreams, 0);
        }
        // All descriptors are opened with close-on-exec; this also covers those that a library may have opened without it.
        ChildCalls.Syscall(CloseRange, 3, unchecked((nint)uint.MaxValue), 4, 0, 0);
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool Mounts(ChildPlan* plan)
    {
        if (plan->OwnMounts == 0)
        {
            return true;
        }
        byte nothing = 0;
        byte* root = stackalloc byte[2];
        root[0] = (byte)'/';
        root[1] = 0;
        if (ChildCalls.Unshare(NewMounts) != 0
            || ChildCalls.Mount(&nothing, root, null, Consts.MountSlave | Consts.MountRecursive, null) != 0)
        {
            return Fail(plan, ChildStep.Namespace, 0);
        }
        if (plan->ReadOnlyRoot != 0)
        {
            if (!SetReadOnly(root, recursive: true, readOnly: true))
            {
                return Fail(plan, ChildStep.ReadOnlyRoot, 0);
            }
            fixed (byte* dev = "/dev\0"u8, proc = "/proc\0"u8, sys = "/sys\0"u8)
            {
                // If /dev does not exist or is not a separate mount, it stays read-only like the rest.
                SetReadOnly(dev, recursive: true, readOnly: false);
                SetReadOnly(proc, recursive: true, readOnly: false);
                SetReadOnly(sys, recursive: true, readOnly: false);
            }
        }
        for (int item = 0; item < plan->MountCount; item++)
        {
            MountStep* step = plan->Mounts + item;
            if (ChildCalls.Mount(step->Source, step->Target, step->Type, step->Flags, step->Data) != 0
                || (step->ReadOnlyAfter != 0 && !SetReadOnly(step->Target, step->Recursive != 0, readOnly: true)))
            {
                return Fail(plan, ChildStep.Mount, item);
            }
        }
        return plan->FileCount == 0 || Secrets(plan);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool Secrets(ChildPlan* plan)
    {
        fixed (byte* tmpfs = "tmpfs\0"u8)
        {
            if (ChildCalls.Mount(tmpfs, plan->SecretsDirectory, tmpfs,
                Consts.MountNoSuid | Consts.MountNoDev | Consts.MountNoExec, plan->SecretsData) != 0)
            {
                return Fail(plan, ChildStep.Secrets, -1);
            }
        }
        for (int item = 0; item < plan->FileCount; item++)
        {
            FileStep* file = plan->Files + item;
            if (file->Data == null)
            {
                if (ChildCalls.MkDir(file->Path, 0x1ED) != 0 && *ChildCalls.ErrnoAt() != Consts.ErrExists)
                {
                    return Fail(plan, ChildStep.Secrets, item);
                }
                continue;
            }
            int fd = ChildCalls.Open(file->Path,
                Consts.OpenWriteOnly | Consts.OpenCreate | Consts.OpenExclusive | Consts.OpenCloseOnExec, 0x180);
            if (fd < 0
                || !WriteAll(fd, file->Data, file->Length)
                || ChildCalls.FChOwn(fd, file->Uid, file->Gid) != 0
                || ChildCalls.FChMod(fd, file->Mode) != 0)
            {
                return Fail(plan, ChildStep.Secrets, item);
            }
            ChildCalls.Close(fd);
        }
        return SetReadOnly(plan->SecretsDirectory, recursive: false, readOnly: true)
            || Fail(plan, ChildStep.Secrets, -1);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool Hostname(ChildPlan* plan) =>
        plan->Hostname == null
        || (ChildCalls.Unshare(NewHostname) == 0
            && ChildCalls.SetHostName(plan->Hostname, plan->HostnameLength) == 0)
        || Fail(plan, ChildStep.Hostname, 0);

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool Limits(ChildPlan* plan)
    {
        for (int item = 0; item < plan->LimitCount; item++)
        {
            if (ChildCalls.SetRLimit(plan->Limits[item].Resource, &plan->Limits[item].Limit) != 0)
            {
                return Fail(plan, ChildStep.Limits, item);
            }
        }
        if (plan->OomScoreAdj == null)
        {
            return true;
        }
        fixed (byte* path = "/proc/self/oom_score_adj\0"u8)
        {
            return WriteWhole(path, new ReadOnlySpan<byte>(plan->OomScoreAdj, plan->OomScoreAdjLength), Consts.OpenWriteOnly)
                || Fail(plan, ChildStep.OomScore, 0);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool Privileges(ChildPlan* plan)
    {
        if (plan->SetIds != 0)
        {
            // Limit the bounding set first, while this is still allowed. Then keep the capabilities when the user id changes.
            for (int capability = 0; capability <= plan->LastCapability; capability++)
            {
                if ((plan->Capabilities & (1UL << capability)) == 0
                    && ChildCalls.PrCtl(24, (nuint)capability, 0, 0, 0) != 0)
                {
                    return Fail(plan, ChildStep.Capabilities, capability);
                }
            }
            if (plan->Capabilities != 0 && ChildCalls.PrCtl(8, 1, 0, 0, 0) != 0)
            {
                return Fail(plan, ChildStep.Capabilities, -1);
            }
            if (ChildCalls.Syscall(plan->SetGroupsCall, plan->GroupCount, (nint)plan->Groups, 0, 0, 0) != 0)
            {
                return Fail(plan, ChildStep.Groups, 0);
            }
            if (ChildCalls.Syscall(plan->SetResGidCall, (nint)plan->Gid, (nint)plan->Gid, (nint)plan->Gid, 0, 0) != 0)
            {
                return Fail(plan, ChildStep.Group, 0);
            }
            if (ChildCalls.Syscall(plan->SetResUidCall, (nint)plan->Uid, (nint)plan->Uid, (nint)plan->Uid, 0, 0) != 0)
            {
                return Fail(plan, ChildStep.User, 0);
            }
            if (!Capabilities(plan))
            {
                return Fail(plan, ChildStep.Capabilities, -1);
            }
        }
        return ChildCalls.PrCtl(38, 1, 0, 0, 0) == 0 || Fail(plan, ChildStep.NoNewPrivileges, 0);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool Capabilities(ChildPlan* plan)
    {
        int* header = stackalloc int[2];
        header[0] = CapabilityVersion3;
        header[1] = 0;
        // effective, permitted, inheritable; first the low halves, then the high ones
        uint* sets = stackalloc uint[6];
        sets[0] = sets[1] = sets[2] = (uint)plan->Capabilities;
        sets[3] = sets[4] = sets[5] = (uint)(plan->Capabilities >> 32);
        if (ChildCalls.Syscall(plan->CapSetCall, (nint)header, (nint)sets, 0, 0, 0) != 0)
        {
            return false;
        }
        // Ambient capabilities, which a user other than root needs to keep them after execve.
        for (int capability = 0; capability <= plan->LastCapability; capability++)
        {
            if ((plan->Capabilities & (1UL << capability)) != 0
                && ChildCalls.PrCtl(47, 2, (nuint)capability, 0, 0) != 0)
            {
                return false;
            }
        }
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool SetReadOnly(byte* path, bool recursive, bool readOnly)
    {
        // struct mount_attr: set, clear, propagation, user namespace
        ulong* attributes = stackalloc ulong[4];
        attributes[0] = readOnly ? 1UL : 0;
        attributes[1] = readOnly ? 0 : 1UL;
        attributes[2] = 0;
        attributes[3] = 0;
        return ChildCalls.Syscall(MountSetAttr, -100, (nint)path, recursive ? 0x8000 : 0, (nint)attributes, 32) == 0;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool WriteWhole(byte* path, ReadOnlySpan<byte> data, int flags)
    {
        int fd = ChildCalls.Open(path, flags | Consts.OpenCloseOnExec, 0);
        if (fd < 0)
        {
            return false;
        }
        fixed (byte* at = data)
        {
            bool done = ChildCalls.Write(fd, at, data.Length) == data.Length;
            int error = *ChildCalls.ErrnoAt();
            ChildCalls.Close(fd);
            *ChildCalls.ErrnoAt() = error;
            return done;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool WriteAll(int fd, byte* data, int length)
    {
        while (length > 0)
        {
            nint written = ChildCalls.Write(fd, data, length);
            if (written <= 0)
            {
                return false;
            }
            data += written;
            length -= (int)written;
        }
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool Fail(ChildPlan* plan, ChildStep step, int item)
    {
        plan->FailedErrno = *ChildCalls.ErrnoAt();
        plan->FailedItem = item;
        plan->FailedStep = step;
        return false;
    }
}
