using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Text.RegularExpressions;
using Skep.Acceptance.Faults.Silence;

namespace Skep.Acceptance.Routing;

public sealed class A_router_and_its_daemon(RouterCluster fixture) : IClassFixture<RouterCluster>, IAsyncLifetime
{
    private SkepCluster _c = null!;

    private Daemon Router => _c.Daemons[1];

    private int TrafficProcess => Assert.Single(Router.TrafficProcesses);

    public async ValueTask InitializeAsync()
    {
        _c = await fixture.GetAsync();
        await _c.OkAsync("node", "update", Router.Name, "--allow-router");
        await RouterCluster.UntilServedAsync(_c, Router);
        await UntilConnectedAsync();
        await Wait.Until("one process is left", () => Router.TrafficProcesses.Count == 1);
    }

    public async ValueTask DisposeAsync() => await fixture.TellAsync();

    [Fact]
    public async Task Fails_no_request_while_the_daemon_is_frozen_killed_stopped_and_restarted()
    {
        int process = TrafficProcess;
        await UnderLoadAsync(async untilServed =>
        {
            Router.Signal(Posix.Stop);
            await untilServed();
            await Router.KillAsync();
            await untilServed();
            Router.Start();
            await UntilConnectedAsync();
            await StopDaemonAsync();
            await untilServed();
            Router.Start();
            await UntilConnectedAsync();
        });

        Assert.Equal(process, TrafficProcess);
    }

    [Fact]
    public async Task Fails_no_request_while_a_new_process_takes_over_the_listeners()
    {
        int previous = TrafficProcess;
        string log = Path.Combine(_c.Directory, "access.log");
        await UnderLoadAsync(async _ =>
        {
            Task<string> slow = GetAsync("/cgi-bin/slow");
            await StopDaemonAsync();
            Router.Set("--router-access-log", log);
            Router.Start();
            await Wait.Until("the previous process has drained", () => !Posix.Runs(previous));
            Assert.Equal("slow", await slow);

            File.Move(log, log + ".1");
            await Wait.Until("the rotated log is replaced", () => Posix.Read(log).Contains("\"POST / HTTP/1.1\" 404"));
        });

        Assert.NotEqual(previous, TrafficProcess);
        Assert.InRange(await SmallCluster.MetricAsync(Router, "skep_router_request_duration_seconds_count"), 1, double.MaxValue);
    }

    [Fact]
    public async Task Ends_the_previous_process_although_a_download_never_ends()
    {
        int previous = TrafficProcess;
        Task<string> endless = RouterCluster.GetAsync(_c, Router, "/cgi-bin/endless", timeoutSeconds: 120);
        await Wait.Until("the download has begun", () => Posix.WithCommandLine("/bin/sh\0endless\0").Count > 0);

        await StopDaemonAsync();
        Router.Set("--router-health-path", "/drained");
        Router.Start();
        await Wait.Until("the next process serves", () => Router.Log.Contains($"pid {previous}, is ending"));
        Assert.Equal(("v1", false), (await GetAsync(), endless.IsCompleted));

        // Anything but curl's own timeout.
        Assert.Matches(@"^curl: \((?!28\))", await endless);
        await Wait.Until("the previous process ends", () => !Posix.Runs(previous));
    }

    [Theory]
    [InlineData(Posix.Kill)]
    [InlineData(Posix.Stop)]
    public async Task Is_restarted_after_a_fault_and_refuses_no_connection_meanwhile(int signal)
    {
        int previous = TrafficProcess;
        double failures = await SmallCluster.MetricAsync(Router, "skep_network_traffic_process_failures_total");

        Posix.Signal(previous, signal);
        await Wait.Until("it accepts no more", () => !Posix.Runs(previous) || Posix.Read($"/proc/{previous}/stat").Contains(") T "));
        Task<string> waiting = GetAsync();

        await Wait.Until(
            "the status names a frozen process",
            async () => signal == Posix.Kill || (await _c.OkAsync("cluster", "status")).Contains("the traffic process"));
        Assert.Equal("v1", await waiting);
        Assert.Equal(failures + 1, await SmallCluster.MetricAsync(Router, "skep_network_traffic_process_failures_total"));
        await Wait.Until("the problem is gone", async () => !(await _c.OkAsync("cluster", "status")).Contains("the traffic process"));
    }

    [Fact]
    public async Task Is_a_critical_problem_while_no_router_can_start_its_process()
    {
        Daemon[] routers = [_c.Manager, Router];
        static string Obstacle(Daemon router) => Path.Combine(router.StateDirectory, "traffic.next.sock");
        try
        {
            foreach (Daemon router in routers)
            {
                Directory.CreateDirectory(Obstacle(router));
                Posix.Signal(Assert.Single(router.TrafficProcesses), Posix.Kill);
            }
            await Wait.Until(
                "the route is reported as not served",
                async () => (await _c.CtlAsync("route", "why", RouterCluster.Host)).Output.Contains("shop.test is not served"));

            // The cause is known only after the next start has failed.
            await Wait.Until(
                "the status is critical and names the cause",
                async () => Regex.IsMatch(await _c.OkAsync("cluster", "status"), "(?s)[1-9] critical.*traffic.next.sock"),
                () => _c.OkAsync("cluster", "status"));
        }
        finally
        {
            Array.ForEach(routers, static router => Directory.Delete(Obstacle(router)));
        }
        await Task.WhenAll(routers.Select(router => RouterCluster.UntilServedAsync(_c, router)));
        await Wait.Until("the problem is gone", async () => !(await _c.OkAsync("cluster", "status")).Contains("the traffic process"));
    }

    [Fact]
    public async Task Keeps_serving_while_the_daemon_cannot_start_because_of_a_mistyped_address()
    {
        string address = Router.Flag("--router-http");
        await StopDaemonAsync();

        Router.Set("--router-http", address.Replace("127.0.0.1", "192.0.2.99", StringComparison.Ordinal));
        int exitCode = await Router.Start().EndedAsync();
        string meanwhile = await GetAsync();
        Router.Set("--router-http", address);
        Router.Start();

        Assert.Equal((1, "v1"), (exitCode, meanwhile));
    }

    [Fact]
    public async Task Is_not_replaced_by_a_process_without_routes_if_the_saved_table_is_lost()
    {
        int previous = TrafficProcess;
        await StopDaemonAsync();
        File.Delete(Path.Combine(Router.StateDirectory, "worker", "endpoints"));
        Router.Set("--router-health-path", "/router-health");

        await UnderLoadAsync(_ =>
        {
            Router.Start();
            return Wait.Until("the previous process has drained", () => !Posix.Runs(previous));
        });
    }

    [Fact]
    public void Runs_only_where_it_is_needed_and_without_access_to_the_state_directory()
    {
        Assert.Empty(_c.Daemons[2].TrafficProcesses);
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        Assert.SkipWhen(Router.Log.Contains("other users cannot read"), "needs native binaries, or a directory that all users can read");

        string[] threads = Directory.GetDirectories($"/proc/{TrafficProcess}/task");
        Assert.All(threads.Select(static thread => Posix.Read($"{thread}/status"))
            .Where(static status => status.Length > 0), static status =>
        {
            Assert.Contains("Uid:\t65533\t65533\t65533\t65533", status, StringComparison.Ordinal);
            Assert.Matches("CapPrm:\t0{12}[023]000", status);
        });
        Assert.Equal(
            [Path.Combine(Router.StateDirectory, "traffic.sock")],
            Directory.GetFiles($"/proc/{TrafficProcess}/fd").Select(static file => new FileInfo(file).LinkTarget)
                .Where(target => target?.StartsWith(Router.StateDirectory + "/", StringComparison.Ordinal) == true));
    }

    [Theory]
    [InlineData("Ctrl+C")]
    [InlineData("stop-traffic")]
    [InlineData("a closed terminal")]
    public async Task Leaves_nothing_listening_after(string cause)
    {
        if (cause == "Ctrl+C")
        {
            Router.Signal(Posix.Interrupt);
            await Router.EndedAsync();
        }
        else if (cause == "stop-traffic")
        {
            string[] command = ["stop-traffic", "-d", Router.StateDirectory];
            Assert.Contains("stop it first", (await Shell.RunAsync(Programs.Swarmd, command)).Errors, StringComparison.Ordinal);
            await StopDaemonAsync();
            Assert.Equal("Stopped the traffic process.\n", (await Shell.RunAsync(Programs.Swarmd, command)).Ok);
        }
        else
        {
            await RunInTerminalAndCloseItAsync();
        }

        string afterwards = await GetAsync();
        Router.Start();

        Assert.StartsWith("curl: (7)", afterwards, StringComparison.Ordinal);
    }

    private async Task RunInTerminalAndCloseItAsync()
    {
        string command = Posix.Read($"/proc/{Router.Pid}/cmdline").Replace('\0', ' ');
        command = Regex.Replace(command, @"--join-token \S*", "");
        await StopDaemonAsync();
        var start = new ProcessStartInfo("script", ["-qec", $"exec {command}", "/dev/null"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        using Process terminal = Process.Start(start)!;
        await UntilConnectedAsync();
        terminal.Kill();
        await Wait.Until("both processes end", () => Posix.WithCommandLine(Router.StateDirectory + "\0").Count == 0);
    }

    private Task<string> GetAsync(string path = "/") => RouterCluster.GetAsync(_c, Router, path);

    private Task UntilConnectedAsync() => Wait.Until("the router is connected", async () =>
    {
        try
        {
            return await SmallCluster.MetricAsync(Router, "skep_router_connected") == 1;
        }
        catch (Exception e) when (e is HttpRequestException or Xunit.Sdk.XunitException)
        {
            // The daemon is still starting.
            return false;
        }
    }, _c.LogsAsync);

    private Task<int> StopDaemonAsync()
    {
        Router.Signal(Posix.Terminate);
        return Router.EndedAsync();
    }

    // Clients that keep their connections, and clients that do not. A POST with a body is never repeated, so it hides no failure.
    private async Task UnderLoadAsync(Func<Func<Task>, Task> act)
    {
        using var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false };
        using var http = new HttpClient(handler);
        using var ending = new CancellationTokenSource();
        ConcurrentQueue<string> failures = [];
        int served = 0;
        async Task PostAsync(bool closes)
        {
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(2));
            while (!ending.IsCancellationRequested && await pace.WaitForNextTickAsync())
            {
                using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{Router.Flag("--router-http")}/");
                (request.Headers.Host, request.Headers.ConnectionClose, request.Content) =
                    ("other.test", closes, new StringContent("x"));
                try
                {
                    using HttpResponseMessage response = await http.SendAsync(request);
                    Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
                }
                catch (HttpRequestException e)
                {
                    failures.Enqueue(e.GetBaseException().Message);
                }
            }
        }
        async Task ForwardedAsync()
        {
            while (!ending.IsCancellationRequested)
            {
                string body = await GetAsync();
                Assert.Equal("v1", body);
                Interlocked.Increment(ref served);
            }
        }
        var load = Task.WhenAll(PostAsync(closes: false), PostAsync(closes: true), ForwardedAsync());
        try
        {
            await act(() =>
            {
                int before = served;
                return Wait.Until("requests are served", () => served > before + 5 || load.IsFaulted);
            });
        }
        finally
        {
            await ending.CancelAsync();
            await load;
        }
        Assert.Empty(failures);
    }
}
