using System.Net;
using Skep.Networking.Dns;
using static Skep.Networking.Tests.Dns.Entries;

namespace Skep.Networking.Tests.Dns;

public sealed class DnsClientsTests
{
    private readonly DnsClients _clients = new();

    [Fact]
    public void Finds_a_task_by_each_of_its_addresses_until_it_is_removed()
    {
        _clients.Put(Client("a", On("front", "10.0.1.9"), On("back", "10.0.2.9", vni: 2)));
        Assert.Equal(("a", "a", null), (Find("10.0.1.9"), Find("10.0.2.9"), Find("10.0.1.8")));

        _clients.Remove("a");
        Assert.Equal((null, null), (Find("10.0.1.9"), Find("10.0.2.9")));
    }

    [Fact]
    public void Takes_the_attachments_of_one_container_for_one_client()
    {
        foreach (SwarmTask task in (SwarmTask[])[Client("a", On("front", "10.0.1.9")), Client("b", On("back", "10.0.2.9", vni: 2))])
        {
            task.Spec.Attachment = new() { ContainerId = "c" };
            _clients.Put(task);
        }
        Assert.Equal(("container/c", "container/c"), (Find("10.0.1.9"), Find("10.0.2.9")));

        _clients.Remove("a");
        Assert.Equal((null, "container/c"), (Find("10.0.1.9"), Find("10.0.2.9")));
    }

    [Fact]
    public void Gives_a_reused_address_to_the_newer_task()
    {
        _clients.Put(Client("old", On("front", "10.0.1.9")));
        _clients.Put(Client("new", On("front", "10.0.1.9")));
        _clients.Put(Client("old", On("front", "10.0.1.9")));
        Assert.Equal("new", Find("10.0.1.9"));

        _clients.Remove("old");
        Assert.Equal("new", Find("10.0.1.9"));
    }

    [Fact]
    public void Does_not_let_a_task_on_an_overlapping_network_take_an_address()
    {
        _clients.Put(Client("running", On("front", "10.0.1.9")));
        _clients.Put(Client("overlapping", On("other", "10.0.1.9", vni: 2)));

        Assert.Equal("running", Find("10.0.1.9"));
    }

    [Fact]
    public void Skips_a_task_with_an_unsupported_network()
    {
        _clients.Put(Client("a", On("front", "10.0.1.9", vni: 0)));

        Assert.Null(Find("10.0.1.9"));
    }

    private string? Find(string address) => _clients.Find(AddressBits.Of(IPAddress.Parse(address)))?.TaskId;
}
