using System.Buffers.Binary;
using Skep.DataPlane.Balancing.Configuration;
using Skep.DataPlane.Balancing.Pipeline;
using Skep.DataPlane.Packets;

namespace Skep.DataPlane.Tests.Balancing;

/// <summary>Clients of a service whose backends are all down hear so at once.</summary>
public sealed class Services_without_a_backend
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_connection_is_refused_as_by_a_host_without_a_listener(bool v6)
    {
        using Rig rig = Down(IpProtocol.Tcp, v6);
        byte[] syn = Frames.Tcp(v6 ? Rig.Client6 : Rig.Client4, 1000, v6 ? Rig.Vip6 : Rig.Vip4, 80, TcpFlags.Syn);
        BinaryPrimitives.WriteUInt32BigEndian(syn.AsSpan((v6 ? 40 : 20) + 4), 0xFFFF_FFFF);
        byte[] refused = rig.Through(rig.Front, Frames.Frame(syn), rig.Front)!;
        PacketHeaders h = Rig.Headers(refused);
        Assert.Equal(
            (v6 ? Rig.Vip6 : Rig.Vip4, v6 ? Rig.Client6 : Rig.Client4, 80, 1000),
            (h.Source, h.Destination, h.SourcePort, h.DestinationPort));
        Assert.Equal(TcpFlags.Rst | TcpFlags.Ack, h.Flags);
        Assert.Equal((0U, 0U), (Sequence(refused, h), Acknowledged(refused, h)));
        Assert.Equal(
            0,
            Checksum.Finish(
                Checksum.Add(
                    Checksum.PseudoHeader(h.Source, h.Destination, IpProtocol.Tcp, h.End - h.TransportOffset),
                    refused.AsSpan(h.TransportOffset, h.End - h.TransportOffset))));
        Assert.True(v6 || Checksum.Of(refused.AsSpan(h.NetworkOffset, 20)) == 0);
        Assert.Equal((Frames.Client, Rig.FrontMac), (MacAddress.Read(refused), MacAddress.Read(refused.AsSpan(6))));
        Assert.Equal(1, rig.Worker.Counters.Dropped(DropReason.NoBackend));
    }

    [Theory]
    [InlineData(TcpFlags.Ack)]
    [InlineData(TcpFlags.Rst)]
    [InlineData(TcpFlags.Syn | TcpFlags.Ack)]
    public void A_connection_in_progress_is_left_alone(TcpFlags flags)
    {
        using Rig rig = Down(IpProtocol.Tcp, v6: false);
        Assert.Null(rig.Through(rig.Front, Frames.Frame(Frames.Tcp(Rig.Client4, 1000, Rig.Vip4, 80, flags)), rig.Front));
        Assert.Equal(1, rig.Worker.Counters.Dropped(DropReason.NoBackend));
    }

    [Theory]
    [InlineData(false, 3, 3)]
    [InlineData(true, 1, 4)]
    public void A_datagram_however_short_gets_port_unreachable(bool v6, byte type, byte code)
    {
        using Rig rig = Down(IpProtocol.Udp, v6);
        (IpAddr client, IpAddr service) = v6 ? (Rig.Client6, Rig.Vip6) : (Rig.Client4, Rig.Vip4);
        byte[] sent = Frames.Ip(client, service, IpProtocol.Udp, Frames.UdpSegment(client, 1000, service, 80, [7]));
        byte[] told = rig.Through(rig.Front, Frames.Frame(sent), rig.Front)!;
        PacketHeaders h = Rig.Headers(told);
        Assert.Equal((service, client, type, code), (h.Source, h.Destination, h.MessageType, h.MessageCode));
        Assert.True(Rewriter.IsIcmpIntact(told, h));
        Assert.Equal(sent, told[(h.TransportOffset + 8)..h.End]);
    }

    private static uint Sequence(byte[] frame, PacketHeaders h) =>
        BinaryPrimitives.ReadUInt32BigEndian(frame.AsSpan(h.TransportOffset + 4));

    private static uint Acknowledged(byte[] frame, PacketHeaders h) =>
        BinaryPrimitives.ReadUInt32BigEndian(frame.AsSpan(h.TransportOffset + 8));

    private static Rig Down(byte protocol, bool v6)
    {
        ServiceConfig service = Rig.Service(BalanceMode.Nat, 2, protocol, v6);
        return new(Rig.Config(service with { Backends = [.. service.Backends.Select(static b => b with { State = BackendState.Down })] }));
    }
}
