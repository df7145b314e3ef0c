using Skep.DataPlane.Buffers;
using Skep.DataPlane.Packets;

namespace Skep.DataPlane.Ports;

/// <summary>
/// A port that consists of two rings in memory: injected frames are received, and sent frames can be taken out. One other thread may use
/// the other side.
/// </summary>
public sealed class MemoryPort : IPort
{
    private readonly PacketPool _pool;
    private readonly FrameRing _inbound;
    private readonly FrameRing _outbound;

    /// <summary>Creates the port.</summary>
    /// <param name="name">The name for users.</param>
    /// <param name="mac">Its address.</param>
    /// <param name="pool">The pool for received frames.</param>
    /// <param name="slots">The maximum number of waiting frames in each direction, rounded up to a power of two.</param>
    public MemoryPort(string name, MacAddress mac, PacketPool pool, int slots = 256)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(slots, 1);
        (Name, Mac, _pool) = (name, mac, pool);
        _inbound = new FrameRing(slots, pool.BufferBytes);
        _outbound = new FrameRing(slots, pool.BufferBytes);
    }

    public string Name { get; }

    public MacAddress Mac { get; }

    public int MtuBytes { get; init; } = int.MaxValue;

    public int WaitDescriptor => -1;

    public PacketPool Pool => _pool;

    public PortCounters Counters { get; } = new();

    /// <summary>Whether the worker has received all injected frames.</summary>
    public bool IsDrained => _inbound.IsEmpty;

    /// <summary>Sends a frame from the other side.</summary>
    /// <returns>False if the ring is full, or the frame is longer than a buffer.</returns>
    public bool Inject(ReadOnlySpan<byte> frame) => _inbound.TryWrite(frame);

    /// <summary>Returns the oldest sent frame at the other side without removing it; see <see cref="Advance"/>.</summary>
    public bool TryPeek(out ReadOnlySpan<byte> frame) => _outbound.TryPeek(out frame);

    /// <summary>Removes the oldest sent frame.</summary>
    public void Advance() => _outbound.Advance();

    /// <summary>Takes out a copy of the oldest sent frame.</summary>
    /// <returns>The frame; null if there is none.</returns>
    public byte[]? Take()
    {
        if (!_outbound.TryPeek(out ReadOnlySpan<byte> frame))
        {
            return null;
        }
        byte[] copy = frame.ToArray();
        _outbound.Advance();
        return copy;
    }

    public int Receive(Span<Packet> burst)
    {
        int count = 0;
        while (count < burst.Length && _inbound.TryPeek(out ReadOnlySpan<byte> frame) && _pool.TryCopy(frame, out burst[count]))
        {
            _inbound.Advance();
            count++;
        }
        Counters.Received += count;
        return count;
    }

    public int Send(ReadOnlySpan<Packet> burst)
    {
        int count = 0;
        while (count < burst.Length && _outbound.TryWrite(burst[count].Bytes))
        {
            _pool.Return(burst[count]);
            count++;
        }
        Counters.Sent += count;
        return count;
    }

    public void Return(ReadOnlySpan<Packet> burst) => _pool.Return(burst);

    public void Dispose()
    {
        _inbound.Dispose();
        _outbound.Dispose();
    }
}
