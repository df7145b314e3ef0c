using System.Net;
using System.Net.Sockets;

namespace Skep.Architecture.Tests;

public sealed class PortsTests
{
    [Fact]
    public void A_free_port_can_be_bound_and_is_given_only_once()
    {
        // Among so many, chance alone would repeat a port.
        int[] ports = [.. Enumerable.Range(0, 400).AsParallel().Select(static _ => Ports.Free())];

        Assert.Distinct(ports);
        using var listener = new TcpListener(IPAddress.Loopback, ports[0]);
        listener.Start();
    }
}
