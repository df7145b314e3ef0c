using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.DataPlane.Balancing.Configuration;
using Skep.DataPlane.Control;
using Skep.DataPlane.Engine;
using Skep.V1;

namespace Skep.DataPlane.Tests.Control;

public sealed class Tables_of_the_contracts
{
    private const string Full = """
        { "version": "4", "denied": ["203.0.113.9", "198.18.0.0/15"], "hash_seed": "77", "services": [
          { "name": "dns", "address": "2001:db8:f::1", "port": 53, "protocol": "UDP", "mode": "DSR",
            "backends": [ { "address": "2001:db8:b::2", "port": 53, "weight": 3, "drain": true } ],
            "health_check": { "kind": "HTTP", "port": 8053, "path": "/ready", "host": "dns.example.com", "interval": "0.500s", "timeout": "0.200s", "fall": 4, "rise": 5 } } ] }
        """;

    [Fact]
    public void What_is_read_is_written_again()
    {
        DataPlaneTable table = JsonParser.Default.Parse<DataPlaneTable>(Full);
        Assert.Equal(table, TableToApi.Of(TableFromApi.Of(table)));
    }

    [Fact]
    public void A_table_is_read_as_users_type_it()
    {
        DataPlaneTable table = TableText.Parse("""
            // The shop, and who may not enter it.
            { "services": [ { "name": "shop", "address": "198.51.100.1", "port": 80, "protocol": "tcp", "mode": "dsr",
                "health_check": { "kind": "http", "interval": "500ms", "timeout": "0.2s", "host": "shop.example.com" }, } ],
              "denied": [ "203.0.113.0/24", /* one more */ "203.0.113.9" ] }
            """);
        VirtualService shop = table.Services.Single();
        Assert.Equal((VirtualService.Types.Mode.Dsr, HealthCheck.Types.Kind.Http), (shop.Mode, shop.HealthCheck.Kind));
        Assert.Equal(
            (500, 200),
            (shop.HealthCheck.Interval.ToTimeSpan().TotalMilliseconds, shop.HealthCheck.Timeout.ToTimeSpan().TotalMilliseconds));
        Assert.Equal(2, table.Denied.Count);
    }

    [Theory]
    [InlineData(
        """{ "services": [ { "name": "shop", "health_check": { "interval": "soon" } } ] }""",
        "service \"shop\" has interval \"soon\": expected a time such as \"500ms\"")]
    [InlineData("""{ "services": [ { "name": "shop", "health_check": { "timeout": 5 } } ] }""", "has timeout 5: expected a time")]
    [InlineData("""{ "servces": [] }""", "servces")]
    [InlineData("""[ ]""", "expected an object")]
    [InlineData("""{ "services": [ { "mode": "bridge" } ] }""", "BRIDGE")]
    [InlineData("", "JSON")]
    public void A_text_that_is_no_table_is_refused_by_name(string text, string expected) =>
        Assert.Contains(expected, Assert.Throws<FormatException>(() => TableText.Parse(text)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("203.0.113.9/24", "203.0.113.0/24")]
    [InlineData("203.0.113.9/32", "203.0.113.9")]
    [InlineData("0.0.0.0/0", "0.0.0.0/0")]
    [InlineData("2001:db8:1:2::3/48", "2001:db8:1::/48")]
    [InlineData("::/0", "::/0")]
    public void A_denied_network_is_written_by_its_first_address(string typed, string written) =>
        Assert.Equal([written], TableToApi.Of(TableFromApi.Of(new DataPlaneTable { Denied = { typed } })).Denied);

    [Theory]
    [InlineData("203.0.113.0/33")]
    [InlineData("203.0.113.0/")]
    [InlineData("203.0.113.0/8/8")]
    public void A_network_that_cannot_be_is_refused(string typed) =>
        Assert.Contains(
            $"'{typed}' is not a network",
            Assert.Throws<BalancerConfigException>(() => TableFromApi.Of(new DataPlaneTable { Denied = { typed } })).Message,
            StringComparison.Ordinal);

    [Fact]
    public void What_is_left_out_is_what_one_would_expect()
    {
        (ServiceConfig? service, DataPlane.Health.HealthCheckConfig? check) =
            TableFromApi.Of(new DataPlaneTable { Services = { Web(s => s.HealthCheck = new HealthCheck()) } }).Services.Single();
        Assert.Equal(
            (BalanceMode.Nat, 80, 1, BackendState.Active),
            (service.Mode, service.Backends[0].Port, service.Backends[0].Weight, service.Backends[0].State));
        Assert.Equal((TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(1), 3, 2), (check!.Interval, check.Timeout, check.Fall, check.Rise));
    }

    public static TheoryData<string, VirtualService> Wrong => new()
    {
        { "has no name", Web(static s => s.Name = "") },
        { "port 70000: expected 1 to 65535", Web(static s => s.Port = 70_000) },
        { "'nowhere' is not an IP address", Web(static s => s.Address = "nowhere") },
        { "backend 'nobody' of service 'web'", Web(static s => s.Backends[0].Address = "nobody") },
        { "interval 0.01 s: expected 0.1 to 3600 s", Web(
            static s => s.HealthCheck = new() { Interval = Duration.FromTimeSpan(TimeSpan.FromMilliseconds(10)) }) },
        { "fall 1000: expected 1 to 100", Web(static s => s.HealthCheck = new() { Fall = 1_000 }) },
        { "host 'shop\r\nX: 1'", Web(static s => s.HealthCheck = new() { Kind = HealthCheck.Types.Kind.Http, Host = "shop\r\nX: 1" }) },
        { "path 'ready'", Web(static s => s.HealthCheck = new() { Kind = HealthCheck.Types.Kind.Http, Path = "ready" }) },
        { "set a port for the health check", Web(static s => (s.Protocol, s.HealthCheck) = (VirtualService.Types.Protocol.Udp, new())) },
    };

    [Theory]
    [MemberData(nameof(Wrong))]
    public void What_cannot_be_is_refused_by_name(string expected, VirtualService service) =>
        Assert.Contains(
            expected,
            Assert.Throws<BalancerConfigException>(() => TableFromApi.Of(new DataPlaneTable { Services = { service } })).Message,
            StringComparison.Ordinal);

    [Fact]
    public void A_reason_for_a_drop_is_told_in_words() =>
        Assert.Equal("next-hop-unknown", StatsToApi.WordOf(Skep.DataPlane.Balancing.Pipeline.DropReason.NextHopUnknown));

    private static VirtualService Web(Action<VirtualService> change)
    {
        var service = new VirtualService
        {
            Name = "web",
            Address = "198.51.100.1",
            Port = 80,
            Backends = { new VirtualBackend { Address = "10.0.1.1" } },
        };
        change(service);
        return service;
    }
}
