using System.Numerics;
using Skep.DataPlane.Buffers;

namespace Skep.DataPlane.Ports.AfXdp;

/// <summary>The settings for an <see cref="AfXdpPort"/>.</summary>
public sealed record AfXdpOptions
{
    private const int MaxFrames = 65_536;

    /// <summary>The receive queue, counted from 0. Frames from other queues go to the kernel.</summary>
    public int Queue { get; init; }

    /// <summary>
    /// Requests that the device itself reads and writes the pool's buffers. If the driver does not support this, frames are copied, and a
    /// note says so. The pool's buffers must not cross page boundaries.
    /// </summary>
    public bool ZeroCopy { get; init; }

    /// <summary>Runs the program in the kernel's general receive path, even if the driver could run it.</summary>
    public bool Generic { get; init; }

    /// <summary>
    /// The maximum number of free buffers that wait for frames, and of waiting frames, together: a power of two up to 65,536.
    /// </summary>
    public int ReceiveFrames { get; init; } = 512;

    /// <summary>The maximum number of frames being sent: a power of two up to 65,536.</summary>
    public int SendFrames { get; init; } = 512;

    /// <summary>Checks the settings for a pool.</summary>
    /// <exception cref="ArgumentException">A setting is invalid; the message says what is possible.</exception>
    internal void Check(PacketPool pool)
    {
        foreach (int frames in (int[])[ReceiveFrames, SendFrames])
        {
            if (frames is < 1 or > MaxFrames || !BitOperations.IsPow2(frames))
            {
                throw new ArgumentException($"a ring cannot have {frames} frames: expected a power of two from 1 to {MaxFrames}");
            }
        }
        ArgumentOutOfRangeException.ThrowIfNegative(Queue);
        if (pool.StrideBytes == 0)
        {
            throw new ArgumentException(
                "afxdp and dpdk cannot be used in one data plane, because they need different buffer layouts; run a "
                + "separate process for each", nameof(pool));
        }
        if (pool.StrideBytes is < XdpSocket.MinStrideBytes or > XdpSocket.MaxStrideBytes)
        {
            throw new ArgumentException(
                $"AF_XDP needs buffers of 2048 to 4032 bytes, or of 2048 or 4096 bytes if they must not cross pages; the pool's "
                + $"have {pool.BufferBytes}",
                nameof(pool));
        }
        if (pool.Available < ReceiveFrames)
        {
            throw new ArgumentException(
                $"the pool has {pool.Available} free buffers, but the port needs {ReceiveFrames}: use more buffers (--buffers), "
                + "or fewer receive frames",
                nameof(pool));
        }
    }
}
