using System.Net;
using Microsoft.Extensions.Time.Testing;
using Skep.Node.Traffic.Serving;
using Skep.V1;

namespace Skep.Node.Tests.Traffic;

public sealed class A_relay_without_its_daemon
{
    private static readonly IPAddress Address = IPAddress.Parse("172.17.0.2");
    private static readonly RelayClient Known = new() { TaskId = "t1", Addresses = { $"{Address}" }, ProcessId = 7 };

    private readonly FakeTimeProvider _time = new();
    private readonly KnownClients _clients;
    private Func<CancellationToken, Task<RelayClient?>> _daemon = static _ => throw new IOException("swarmd is stopped");
    private bool _isRunning = true;

    public A_relay_without_its_daemon()
    {
        _clients = new((_, ct) => _daemon(ct), _ => _isRunning, _time);
        _clients.Set(new() { Clients = { Known } });
    }

    [Fact]
    public async Task Serves_the_containers_that_it_knows_and_no_others()
    {
        Assert.Equal(Known, await FindAsync(Address));
        await Assert.ThrowsAsync<IOException>(() => FindAsync(IPAddress.Parse("172.17.0.3")));
    }

    [Fact]
    public async Task Serves_a_container_that_the_daemon_has_confirmed_but_not_yet_listed()
    {
        _clients.Set(new());
        _daemon = static _ => Task.FromResult<RelayClient?>(Known);
        await FindAsync(Address);

        _daemon = static _ => throw new IOException("swarmd is stopped");

        Assert.Equal(Known, await FindAsync(Address));
    }

    [Fact]
    public async Task Does_not_serve_the_next_container_at_the_address_of_one_that_has_ended()
    {
        _isRunning = false;

        await Assert.ThrowsAsync<IOException>(() => FindAsync(Address));
    }

    [Fact]
    public async Task Waits_only_briefly_for_a_frozen_daemon()
    {
        _daemon = static ct => new TaskCompletionSource<RelayClient?>().Task.WaitAsync(ct);

        Task<RelayClient?> finding = FindAsync(Address);
        _time.Advance(KnownClients.DaemonTimeout);

        Assert.Equal(Known, await finding);
    }

    [Fact]
    public async Task Believes_the_daemon_as_soon_as_it_responds()
    {
        _daemon = static _ => Task.FromResult<RelayClient?>(null);

        Assert.Null(await FindAsync(Address));
    }

    private Task<RelayClient?> FindAsync(IPAddress address) => _clients.FindAsync(address, TestContext.Current.CancellationToken);
}
