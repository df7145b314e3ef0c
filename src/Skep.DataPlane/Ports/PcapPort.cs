using Skep.DataPlane.Buffers;
using Skep.DataPlane.Packets;

namespace Skep.DataPlane.Ports;

/// <summary>A port that receives frames from one capture file and writes sent frames to another.</summary>
public sealed class PcapPort : IPort
{
    private readonly PacketPool _pool;
    private readonly PcapReader? _reader;
    private readonly PcapWriter? _writer;
    private readonly TimeProvider _time;

    /// <summary>Creates the port.</summary>
    /// <param name="name">The name for users.</param>
    /// <param name="mac">The port's Ethernet address.</param>
    /// <param name="pool">The pool for received frames.</param>
    /// <param name="reader">The frames to receive; null for none.</param>
    /// <param name="writer">Receives sent frames; null to discard them.</param>
    /// <param name="time">Provides the time of written frames.</param>
    public PcapPort(string name, MacAddress mac, PacketPool pool, PcapReader? reader, PcapWriter? writer, TimeProvider time)
    {
        (Name, Mac, _pool, _reader, _writer, _time) = (name, mac, pool, reader, writer, time);
    }

    public string Name { get; }

    public MacAddress Mac { get; }

    public int WaitDescriptor => -1;

    public PacketPool Pool => _pool;

    public PortCounters Counters { get; } = new();

    public int Receive(Span<Packet> burst)
    {
        int count = 0;
        while (_reader is not null && count < burst.Length && _pool.TryRent(_pool.BufferBytes, out Packet packet))
        {
            if (!_reader.TryRead(packet.Bytes, out int length, out _))
            {
                _pool.Return(packet);
                break;
            }
            packet.SetLength(length);
            burst[count++] = packet;
        }
        Counters.Received += count;
        return count;
    }

    public int Send(ReadOnlySpan<Packet> burst)
    {
        foreach (ref readonly Packet packet in burst)
        {
            _writer?.Write(packet.Bytes, _time.GetUtcNow());
            _pool.Return(packet);
        }
        Counters.Sent += burst.Length;
        return burst.Length;
    }

    public void Return(ReadOnlySpan<Packet> burst) => _pool.Return(burst);

    public void Dispose()
    {
        _reader?.Dispose();
        _writer?.Dispose();
    }
}
