using System.Net;
using System.Net.Sockets;

namespace Skep.Linux.Tests;

public sealed class ListeningSocketTests
{
    [Fact]
    public void A_port_that_is_listened_on_is_refused()
    {
        using Socket first = ListeningSocket.Open(new(IPAddress.Loopback, 0));

        SocketException refusal = Assert.Throws<SocketException>(() => ListeningSocket.Open((IPEndPoint)first.LocalEndPoint!));

        Assert.Equal(SocketError.AddressAlreadyInUse, refusal.SocketErrorCode);
    }

    [Fact]
    public void A_port_can_be_taken_again_while_its_old_connections_linger()
    {
        using var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        IPEndPoint address;
        using (Socket first = ListeningSocket.Open(new(IPAddress.Loopback, 0)))
        {
            address = (IPEndPoint)first.LocalEndPoint!;
            client.Connect(address);
            first.Accept().Dispose();
        }

        using Socket second = ListeningSocket.Open(address);

        Assert.Equal(address, second.LocalEndPoint);
    }
}
