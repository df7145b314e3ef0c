using System.Runtime.InteropServices;

namespace Skep.Linux;

/// <summary>
/// Wakes a single sleeping worker thread. With a monitor, the woken thread would block on the lock that is still held and need a second
/// wake-up, which on a busy CPU costs as much as the write itself. An eventfd(2) has no lock.
/// </summary>
public sealed class WakeSignal : IDisposable
{
    private const int CloseOnExec = 0x80000;

    private readonly int _fd;
    private int _sleeps;

    public WakeSignal()
    {
        _fd = Libc.EventFd(0, CloseOnExec);
        if (_fd < 0)
        {
            throw Libc.Error("eventfd", "the log thread's wake signal");
        }
    }

    /// <summary>Wakes the thread if it sleeps. Call it after publishing the work.</summary>
    public void Signal()
    {
        // The sleeper sets its flag and then checks for work; this publishes work and then checks the flag. So one sees the other.
        Interlocked.MemoryBarrier();
        if (Volatile.Read(ref _sleeps) != 0 && Interlocked.Exchange(ref _sleeps, 0) != 0)
        {
            Wake();
        }
    }

    /// <summary>Sleeps until signaled, unless there is already work. For one thread only.</summary>
    public void WaitUnless(Func<bool> isAwaited)
    {
        Interlocked.Exchange(ref _sleeps, 1);
        if (isAwaited() && Interlocked.Exchange(ref _sleeps, 0) != 0)
        {
            return;
        }

        Sleep();
    }

    public void Dispose() => Libc.Close(_fd);

    private unsafe void Wake()
    {
        ulong one = 1;
        _ = Libc.Write(_fd, &one, sizeof(ulong));
    }

    private unsafe void Sleep()
    {
        ulong count;
        while (Libc.Read(_fd, &count, sizeof(ulong)) < 0)
        {
            if (Marshal.GetLastPInvokeError() != Libc.EINTR)
            {
                throw Libc.Error("read", "the log thread's wake signal");
            }
        }
    }
}
