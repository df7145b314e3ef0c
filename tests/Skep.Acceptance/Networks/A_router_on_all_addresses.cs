using System.Net;

namespace Skep.Acceptance.Networks;

public sealed class A_router_on_all_addresses
{
    [Fact]
    public async Task Moves_to_one_of_them_although_its_previous_process_has_the_port()
    {
        await using LanCluster c = await LanCluster.StartAsync(1, static _ => ["--router-http", ":80"]);
        Daemon daemon = c[1].Daemon;
        using HttpClient outside = c.Outside.Network.CreateHttpClient(), local = c[1].Machine.Network.CreateHttpClient();
        Assert.Equal(HttpStatusCode.NotFound, await GetAsync(local, IPAddress.Loopback));
        await daemon.DisposeAsync();
        int previous = Assert.Single(daemon.TrafficProcesses);

        daemon.Set("--router-http", $"{c[1].Address}:80");
        daemon.Start();

        await c.UntilAsync("a new process runs", () => Task.FromResult(daemon.TrafficProcesses is [int next] && next != previous));
        Assert.Equal(HttpStatusCode.NotFound, await GetAsync(outside, c[1].Address));
        await Assert.ThrowsAsync<HttpRequestException>(() => GetAsync(local, IPAddress.Loopback));
    }

    private static async Task<HttpStatusCode> GetAsync(HttpClient http, IPAddress address)
    {
        using HttpResponseMessage response = await http.GetAsync(new Uri($"http://{address}/"), TestContext.Current.CancellationToken);
        return response.StatusCode;
    }
}
