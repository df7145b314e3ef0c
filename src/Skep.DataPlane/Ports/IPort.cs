using Skep.DataPlane.Buffers;
using Skep.DataPlane.Packets;

namespace Skep.DataPlane.Ports;

/// <summary>
/// Receives and sends frames. A port belongs to one worker, and only that worker calls it. No method blocks or allocates.
/// </summary>
public interface IPort : IDisposable
{
    /// <summary>The name for users.</summary>
    string Name { get; }

    /// <summary>Its Ethernet address.</summary>
    MacAddress Mac { get; }

    /// <summary>
    /// The maximum size of an IP packet that can be sent, in bytes, as it was when the port was opened; a very large number if there is no
    /// limit.
    /// </summary>
    int MtuBytes => int.MaxValue;

    /// <summary>A descriptor that poll(2) reports as readable when frames wait; -1 if there is none.</summary>
    int WaitDescriptor { get; }

    /// <summary>The pool for its packets. All ports of a worker use the same pool.</summary>
    PacketPool Pool { get; }

    /// <summary>Counts frames, including lost ones by reason.</summary>
    PortCounters Counters { get; }

    /// <summary>
    /// Reads from the kernel how many received frames were lost because previous ones had not been read, or because they were too long. Any
    /// thread may call this while the port is open.
    /// </summary>
    long ReadMissed() => 0;

    /// <summary>Receives waiting frames. They belong to the caller, who must send them or return them to the pool.</summary>
    /// <returns>The number of frames; 0 if none is waiting.</returns>
    int Receive(Span<Packet> burst);

    /// <summary>Sends frames in order. Accepted frames belong to the port.</summary>
    /// <returns>How many frames were accepted, counted from the first; the others still belong to the caller.</returns>
    int Send(ReadOnlySpan<Packet> burst);

    /// <summary>Returns the buffers of frames that were received and will not be sent.</summary>
    void Return(ReadOnlySpan<Packet> burst);
}
