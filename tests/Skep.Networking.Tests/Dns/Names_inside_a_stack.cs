using Skep.Networking.Dns;
using Skep.Specs;
using Skep.V1;
using static Skep.Networking.Tests.Dns.Entries;
using static Skep.Networking.Tests.Dns.Messages;

namespace Skep.Networking.Tests.Dns;

/// <summary>The client is the first task of acme_web. It is on the shared network edge, and on its stack's internal network.</summary>
public sealed class Names_inside_a_stack
{
    private const string OwnAddress = "10.0.2.9", VirtualIP = "10.0.2.2";

    private readonly NameIndex _index = new(new Random(1));
    private readonly SwarmTask _client = Client("c", On("edge", "10.0.1.9"), On("back", OwnAddress, vni: 2, isInternal: true));

    public Names_inside_a_stack()
    {
        _client.ServiceId = "acme_web";
        _client.ServiceAnnotations = new() { Labels = { [StackLabels.Namespace] = "acme" } };
    }

    [Theory]
    [InlineData("back", "10.0.2.5")]
    [InlineData("edge", "10.0.1.5")]
    public void Mean_the_own_stack_first(string network, string address)
    {
        Put(InStack("edge", "staging", "api", "10.0.1.4"), InStack(network, "acme", "api", address));

        Assert.Equal([address], Resolve("api"));
        Assert.Equal(["10.0.1.4"], Resolve("staging_api"));
    }

    [Theory]
    [InlineData("edge", "10.0.1.4", false)]
    [InlineData("back", "10.0.2.4", false)]
    [InlineData("back", "10.0.2.4", true)]
    public void Mean_a_container_that_is_not_a_task_only_if_nothing_else_has_them(string network, string address, bool isHostname)
    {
        EndpointEntry container = Replica("edge", "", 0, ["10.0.1.7"]).With(static entry => entry.Task.Aliases.Add("api"));
        EndpointEntry owner = isHostname ? Host(network, "staging_web", "api", address) : InStack(network, "staging", "api", address);
        Put(owner, container);
        Assert.Equal([address], Resolve("api"));

        _index.Remove(owner);
        Assert.Equal(["10.0.1.7"], Resolve("api"));
    }

    [Fact]
    public void Mean_another_stack_if_the_own_one_lacks_them()
    {
        Put(InStack("edge", "staging", "api", "10.0.1.4"));

        Assert.Equal(["10.0.1.4"], Resolve("api"));
    }

    [Theory]
    [InlineData(true, true, OwnAddress)]
    [InlineData(true, false, OwnAddress)]
    [InlineData(false, false, OwnAddress)]
    [InlineData(false, true, VirtualIP)]
    public void Lead_a_task_to_itself_unless_other_replicas_serve(bool hasOneTask, bool isAnyHealthy, string expected)
    {
        Put(
            InStack("back", "acme", "web", VirtualIP).With(e => e.Service.HasOneTask = hasOneTask),
            Replica("back", "acme_web", 2, ["10.0.2.3"], isAnyHealthy));

        Assert.Equal([expected], Resolve("web"));
        Assert.Equal([expected], Resolve("acme_web"));
        Assert.Equal(isAnyHealthy ? ["10.0.2.3"] : [], Resolve("tasks.web"));
    }

    [Fact]
    public void Include_the_host_name_of_a_task_that_is_not_healthy_yet()
    {
        EndpointEntry member = Host("back", "acme_etcd", "N-2", "10.0.2.7", serving: false);
        Put(InStack("back", "acme", "etcd", "10.0.2.6"), member, Host("edge", "other_etcd", "n-2", "10.0.1.7"));
        Assert.Equal(["10.0.2.7"], Resolve("n-2"));
        Assert.Equal(["10.0.2.7"], Resolve("n-2.back"));

        _index.Remove(member);

        Assert.Equal(["10.0.1.7"], Resolve("n-2"));
    }

    [Theory]
    [InlineData("back")]
    [InlineData("edge")]
    public void Are_never_shadowed_by_a_host_name(string network)
    {
        Put(InStack("back", "acme", "db", "10.0.2.5"), Host(network, "acme_cache", "db", "10.0.1.7"));

        Assert.Equal(["10.0.2.5"], Resolve("db"));
    }

    [Theory]
    [InlineData(false, "10.0.2.7")]
    [InlineData(true, "10.0.2.5")]
    public void Lead_to_a_starting_task_that_has_its_services_name_as_its_host_name(bool isHealthy, string expected)
    {
        Put(InStack("back", "acme", "etcd1", "10.0.2.5"), Host("back", "acme_etcd1", "etcd1", "10.0.2.7", isHealthy));

        Assert.Equal([expected], Resolve("etcd1"));
    }

    private static EndpointEntry InStack(string network, string stack, string key, string virtualIP) =>
        Service(network, $"{stack}_{key}", [virtualIP], key).With(entry => entry.Service.Stack = stack);

    private static EndpointEntry Host(string network, string service, string hostname, string address, bool serving = true) =>
        Replica(network, service, 1, [address], serving).With(entry => entry.Task.Hostname = hostname);

    private void Put(params EndpointEntry[] entries) => Array.ForEach(entries, _index.Put);

    private string[] Resolve(string name)
    {
        byte[] message = Query(name), buffer = new byte[Wire.MaxMessageLength];
        Assert.True(DnsQuery.TryParse(message, out DnsQuery query));
        (Outcome outcome, int length) = LocalResolver.Resolve(_index, DnsClient.Of(_client), message, query, tcp: false, buffer);
        Assert.Equal(Outcome.Local, outcome);
        return [.. Response.Parse(buffer[..length]).Records];
    }
}
