using System.Net;
using Skep.Networking;
using Skep.Node.Services.Router;
using Skep.Node.Traffic;
using Skep.V1;

namespace Skep.Node.Tests.Traffic;

public sealed class A_traffic_process_that_cannot_start : IDisposable
{
    private static readonly TrafficChanges Nothing = new([], new(), HasTable: true, NeedsDns: false, NeedsRelay: false);

    // Longer than the address of a socket may be.
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory($"skep-traffic-{new string('x', 110)}");
    private readonly KeptLog _log = new();

    public void Dispose()
    {
        _log.Dispose();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Is_a_problem_of_the_node_and_its_router_and_refuses_no_connection_meanwhile()
    {
        CancellationToken ct = TestContext.Current.CancellationToken;
        await using var traffic = new LocalTraffic(_directory.FullName, _log) { StartError = "out of memory" };
        await traffic.StartAsync();
        traffic.Process.StartRouter();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Task<HttpResponseMessage> waiting = http.GetAsync(new Uri($"http://{traffic.Address}/"), ct);

        await traffic.Process.ServeAsync(Nothing);
        await Poll.UntilAsync("it is a problem", () => traffic.Process.Problem is not null);

        Assert.Contains("keeps failing: out of memory", await traffic.Process.ServeAsync(Nothing), StringComparison.Ordinal);
        RouterReport report = await new RouterCalls(traffic.Process, TimeProvider.System).TakeReportAsync(ct);
        Assert.Equal((traffic.Process.Problem, true), (Assert.Single(report.Problems), report.IsDown));
        traffic.StartError = null;
        using HttpResponseMessage response = await waiting;
        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
    }

    [Fact]
    public async Task Does_not_end_the_daemon_if_its_socket_cannot_be_replaced()
    {
        _directory.CreateSubdirectory(TrafficSocket.NextFileName);
        await using var traffic = new LocalTraffic(_directory.FullName, _log);
        await traffic.StartAsync();
        traffic.Process.StartRouter();

        await traffic.Process.ServeAsync(Nothing);

        await Poll.UntilAsync("it is a problem", () => traffic.Process.Problem?.Contains(TrafficSocket.NextFileName) == true);
        Directory.Delete(Path.Combine(_directory.FullName, TrafficSocket.NextFileName));
        await traffic.Process.UntilAppliedAsync(TestContext.Current.CancellationToken);
    }
}
