using Skep.Api;
using Skep.Node.Agents;
using Skep.Node.Services;
using Skep.Node.Services.Router;

namespace Skep.Node.Tests.Router;

public sealed class Flags_of_the_router
{
    [Fact]
    public void Declare_public_ports_on_workers_too_and_an_engine_label()
    {
        string[] flags = ["--router-http", "81", "--router-https", ":443"];
        NodeOptions node = new() { StateDirectory = "", ServiceFlags = NodeServices.Parse(flags) };

        NodeServices.Check(node.ServiceFlags);

        Assert.Equal(
            [("--router-http", "127.0.0.1:81", false), ("--router-https", "[::]:443", false)],
            NodeServices.Ports(node.ServiceFlags).Select(static port => (port.Flag, $"{port.Address}", port.IsForManagersOnly)));
        Assert.Contains(new(RouterLabel.OfNode, "127.0.0.1:81,[::]:443"), NodeServices.Labels(node));
        Assert.Equal("--router-https", OwnPorts.Of(node)[new(443, IsUdp: false)]);
    }

    [Fact]
    public void Take_networks_and_single_addresses_of_proxies() => Assert.Equal(
        ["10.0.0.0/8", "192.0.2.7/32", "2001:db8::/32"],
        RouterFlags.TrustedProxies(
            NodeServices.Parse("--router-trusted-proxy", "10.0.0.0/8,192.0.2.7", "--router-trusted-proxy", "2001:db8::/32"))
            .Select(static network => $"{network}"));

    [Theory]
    [InlineData("--router-http http://x", "--router-http http://x: expected a port or host:port")]
    [InlineData("--router-http :80 --router-https 127.0.0.1:80", "both use port 80")]
    [InlineData("--router-trusted-proxy 10.0.0.0/8", "--router-trusted-proxy needs --router-http or --router-https")]
    [InlineData("--router-http :80 --router-trusted-proxy 10.1", "--router-trusted-proxy 10.1: expected")]
    [InlineData("--router-http :80 --router-trusted-proxy 10.1.2.3/8", "--router-trusted-proxy 10.1.2.3/8: expected")]
    [InlineData("--router-http :80 --router-trusted-proxy 10.0.0.0/33", "--router-trusted-proxy 10.0.0.0/33: expected")]
    public void Are_rejected_with_a_reason(string flags, string reason) => Assert.Contains(
        reason,
        Assert.Throws<NodeStartException>(() => NodeServices.Check(NodeServices.Parse(flags.Split(' ')))).Message,
        StringComparison.Ordinal);
}
