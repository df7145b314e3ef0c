using System.Runtime.InteropServices;
using Skep.DataPlane.Native;
using Skep.DataPlane.Ports;
using Skep.Linux;

namespace Skep.DataPlane.Workers;

/// <summary>
/// Receives frames from the other workers. There is a ring for each of them, and an eventfd that wakes the worker if it sleeps. A worker
/// that is awake needs no system call.
/// </summary>
internal sealed unsafe class Mailbox : IDisposable
{
    private const int RingFrames = 256;
    private readonly FrameRing[] _rings;
    private readonly int _bell;
    private Sleeping _sleeping;

    // Changed when the worker falls asleep or is woken, so it has its own cache line.
    [StructLayout(LayoutKind.Explicit, Size = 192)]
    private struct Sleeping
    {
        [FieldOffset(64)] public int Value;
    }

    /// <param name="senders">The number of other workers.</param>
    /// <param name="frameBytes">The maximum length of a frame.</param>
    /// <exception cref="IOException">The kernel refuses to create a file descriptor.</exception>
    public Mailbox(int senders, int frameBytes)
    {
        const int nonBlockingCloseOnExec = 0x800 | 0x80000;
        _bell = Libc.EventFd(0, nonBlockingCloseOnExec);
        if (_bell < 0)
        {
            throw Libc.Failed("cannot create an eventfd to wake a worker");
        }
        _rings = [.. Enumerable.Range(0, senders).Select(_ => new FrameRing(RingFrames, frameBytes))];
    }

    /// <summary>The descriptor of the eventfd.</summary>
    public int WaitDescriptor => _bell;

    /// <summary>The rings with frames from the other workers.</summary>
    public IReadOnlyList<FrameRing> Rings => _rings;

    /// <summary>Called by the owner: sleeps until a descriptor is readable; returns immediately if a frame is waiting.</summary>
    /// <param name="descriptors">The descriptors, including that of the eventfd.</param>
    /// <param name="timeoutMs">The maximum time; -1 for no limit.</param>
    public void Sleep(ReadOnlySpan<int> descriptors, int timeoutMs)
    {
        Volatile.Write(ref _sleeping.Value, 1);
        // Each side writes first and then reads. So either the sender sees that this worker sleeps, or this worker sees the frame.
        Interlocked.MemoryBarrier();
        if (IsEmpty())
        {
            Poller.Wait(descriptors, timeoutMs);
        }
        Volatile.Write(ref _sleeping.Value, 0);
        ulong rung;
        _ = Libc.Read(_bell, &rung, sizeof(ulong));
    }

    /// <summary>Called by a sender after it has written to its ring: wakes the owner if it sleeps.</summary>
    public void Ring()
    {
        Interlocked.MemoryBarrier();
        if (Volatile.Read(ref _sleeping.Value) != 0 && Interlocked.Exchange(ref _sleeping.Value, 0) != 0)
        {
            ulong one = 1;
            _ = Libc.Write(_bell, &one, sizeof(ulong));
        }
    }

    private bool IsEmpty()
    {
        foreach (FrameRing ring in _rings)
        {
            if (!ring.IsEmpty)
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>Frees the rings. All workers must have stopped.</summary>
    public void Dispose()
    {
        Array.ForEach(_rings, static r => r.Dispose());
        _ = Libc.Close(_bell);
    }
}
