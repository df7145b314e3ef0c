using System.Net;
using Skep.Networking.Model;
using Skep.Networking.Wanted;
using static Skep.Networking.Tests.Wanted.Sample;

namespace Skep.Networking.Tests.Wanted;

/// <summary>Task 5 on node 1 is serving, 6 is stopping, and 7 has ended. The local task 2 is serving, and 3 is stopping.</summary>
public sealed class StaleFlowsTests
{
    private const string Vip = "10.0.1.200:80", Published = "192.0.2.10:8080", Outside = "198.51.100.1", Routed = "250.1.2.3:65000";

    [Theory]
    [InlineData("udp", Marks.Allowed, "10.0.1.2", Vip, "10.0.1.5:80", false)]
    [InlineData("udp", Marks.Allowed, "10.0.1.2", Vip, "10.0.1.6:80", true)]
    [InlineData("tcp", Marks.Allowed, "10.0.1.2", Vip, "10.0.1.6:80", false)]
    [InlineData("syn", Marks.Allowed, "10.0.1.2", Vip, "10.0.1.6:80", true)]
    [InlineData("tcp", Marks.Allowed, "10.0.1.2", Vip, "10.0.1.7:80", true)]
    [InlineData("udp", Marks.Allowed, "10.0.1.2", "10.0.1.6:80", "10.0.1.6:80", false)]
    [InlineData("udp", Marks.Allowed, "10.0.1.2", "10.0.1.1:53", "169.254.64.1:653", false)]
    [InlineData("tcp", Marks.Egress, "10.0.1.2", "198.51.100.1:443", "198.51.100.1:443", false)]
    [InlineData("tcp", Marks.Egress, "10.0.1.7", "198.51.100.1:443", "198.51.100.1:443", true)]
    [InlineData("udp", Marks.Published, Outside, Published, "10.0.1.2:80", false)]
    [InlineData("udp", Marks.Published, Outside, Published, "10.0.1.3:80", true)]
    [InlineData("tcp", Marks.Published, Outside, Published, "10.0.1.3:80", false)]
    [InlineData("tcp", Marks.Published, Outside, Published, "172.17.0.9:80", true)]
    [InlineData("udp", Marks.Published, Outside, Published, "169.254.64.101:8080", false)]
    [InlineData("udp", Marks.Published, Outside, Published, "169.254.64.102:8080", true)]
    [InlineData("tcp", Marks.Published, Outside, Published, "169.254.64.102:8080", false)]
    [InlineData("tcp", Marks.ViaPeer + 101, "169.254.64.1", Routed, Routed, false)]
    [InlineData("syn", Marks.ViaPeer + 101, "169.254.64.200", Routed, "10.0.1.3:80", false)]
    [InlineData("tcp", Marks.ViaPeer + 101, "169.254.64.200", Routed, "127.0.0.1:80", false)]
    [InlineData("tcp", Marks.ViaPeer + 101, "169.254.64.200", Routed, "172.17.0.9:80", true)]
    [InlineData("one-way", 0u, "10.0.1.2", Vip, Vip, true)]
    [InlineData("one-way", Marks.Egress, "10.0.1.2", "198.51.100.1:514", "198.51.100.1:514", false)]
    [InlineData("udp", 0u, Outside, Published, Published, true)]
    [InlineData("udp", 0u, Outside, "192.0.2.10:53", "192.0.2.10:53", false)]
    [InlineData("udp", 0u, "192.0.2.10", "198.51.100.1:8080", "198.51.100.1:8080", false)]
    [InlineData("tcp", 0u, Outside, Published, Published, false)]
    public void A_connection_is_deleted_if_it_leads_to_a_task_that_must_not_get_it(
        string kind, uint mark, string client, string destination, string target, bool isStale)
    {
        PortKey udp = Web with { IsUdp = true };
        WantedState state = State(
            Node(1), Node(2), Service(1, 0), Task(1, 0, 5, node: 1), Task(1, 0, 6, node: 1, serving: false),
            Port(Web), Port(udp), PortNode(Web, 1, 1), PortNode(udp, 1, 1))
            .With(Container(1, 2, Web, udp), Container(1, 3, Web, udp) with { IsWithdrawn = true });
        HostFacts host = Host() with { Addresses = [.. Host().Addresses, (Network(1).Bridge, Network(1).IPv4.Gateway)] };
        var from = new IPEndPoint(IPAddress.Parse(client), 40_000);
        var flow = new Flow(
            kind is "udp" or "one-way", kind is "udp" or "tcp", mark, from, IPEndPoint.Parse(destination), from, IPEndPoint.Parse(target));

        Assert.Equal(isStale, new StaleFlows(state.Objects, host).IsStale(flow));
    }
}
