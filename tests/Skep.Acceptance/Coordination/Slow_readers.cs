using Skep.Coordination.Client;

namespace Skep.Acceptance.Coordination;

/// <summary>A client that asks for much and reads it later.</summary>
public sealed class Slow_readers
{
    private const int Large = 1_000_000;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task Are_served_on_once_they_have_read_and_cost_no_more_than_is_on_its_way_to_them()
    {
        await using SkepServers servers = await SkepServers.StartAsync(1);
        string server = servers.Connect;
        await using CoordinationClient writer = await CoordinationClient.ConnectAsync(server, TestContext.Current.CancellationToken);
        await writer.CreateAsync("/large", new byte[Large]);

        using var timeout = new CancellationTokenSource(Timeout);
        using RawClient client = await RawClient.ConnectAsync(server, timeout.Token);

        // First one by one, so that the server starts the next before the last is read; then many concurrently.
        const int Single = 30, AtOnce = 300;
        for (int i = 1; i <= Single; i++)
        {
            await client.SendAsync(RawClient.Get(i, "/large"), timeout.Token);
            await writer.SyncAsync("/large");
        }
        await client.SendAsync(
            Enumerable.Range(Single + 1, AtOnce).SelectMany(static i => RawClient.Get(i, "/large")).ToArray(), timeout.Token);
        await writer.SyncAsync("/large");

        for (int i = 1; i <= Single + AtOnce; i++)
        {
            Assert.Equal(i, await client.ReadAsync(timeout.Token));
        }
        await client.SendAsync(RawClient.Get(1_000, "/large"), timeout.Token);
        Assert.Equal(1_000, await client.ReadAsync(timeout.Token));
        Assert.InRange(Posix.PeakMiB(servers.Daemons[0].Pid), 0, 250);
    }
}
