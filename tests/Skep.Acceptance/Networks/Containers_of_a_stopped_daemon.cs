using System.Net;
using System.Net.Sockets;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

[Collection(SharedLan.Name)]
public sealed class Containers_of_a_stopped_daemon(SharedLan.Fixture shared)
{
    private const string Ruok = "printf ruok | nc coordination.skep.internal 2181";

    private static readonly IPEndPoint Coordination = IPEndPoint.Parse("169.254.64.3:2181");

    [Fact]
    public async Task Resolve_names_keep_their_coordination_sessions_and_open_new_connections()
    {
        Assert.SkipUnless(File.Exists(ImageTar.KcatPath), "kcat is not installed");
        LanCluster c = await shared.GetAsync();
        Daemon daemon = c[3].Daemon;
        await c[3].Machine.Engine.ImportAsync("kcat", "latest", ImageTar.Kcat);
        await c.CreateNetworkAsync("orphans");
        await c.Skep.OkAsync(
            "service", "create", "--name", "orphan", "--image", "kcat", "--command", "sleep,600", "--stop-grace-period", "0s", c[3].Only,
            "--network", "orphans", "--label", "skep.uses=streams,coordination");
        LanTask task = (await c.TasksAsync("orphan", 1))[0];
        IPAddress own = task.AddressOn("orphans");
        using Socket session = await task.Network.ConnectAsync(Coordination, SocketType.Stream, TestContext.Current.CancellationToken);
        await OpenSessionAsync(session);
        async Task ResolvesAsync() =>
            Assert.Contains(
                $"Address: {own}\n", (await task.RunAsync("busybox nslookup -type=a tasks.orphan.")).Output, StringComparison.Ordinal);
        async Task WorksAsync()
        {
            await PingAsync(session);
            await ResolvesAsync();
            Assert.Equal("imok", (await task.RunAsync(Ruok)).Ok);
            Assert.Contains(" brokers:", (await task.RunAsync("kcat -b streams.skep.internal:9092 -L -m 15")).Ok, StringComparison.Ordinal);
        }

        // A task enters the endpoint table a moment after it is RUNNING.
        await c.UntilAsync("the task has its name", async () =>
            (await task.RunAsync("busybox nslookup -type=a tasks.orphan.")).Output.Contains($"Address: {own}\n", StringComparison.Ordinal));
        await WorksAsync();
        _ = (await task.RunAsync($"(while [ ! -e /done ] && busybox usleep 20000; do echo \"$({Ruok})\"; done) >/responses 2>&1 &")).Ok;
        try
        {
            daemon.Signal(Posix.Stop);
            await WorksAsync();
            daemon.Signal(Posix.Continue);
            daemon.Signal(Posix.Terminate);
            await daemon.EndedAsync();
            await WorksAsync();
        }
        finally
        {
            (daemon.Runs ? daemon : daemon.Start()).Signal(Posix.Continue);
        }

        await c.UntilAsync(
            "the daemon has found the process", () => Task.FromResult(daemon.Log.Contains("serving since before this start")));
        await c.Skep.ReadyAsync(3);
        await WorksAsync();
        Assert.Equal("imok\n", (await task.RunAsync(": >/done; busybox sort -u /responses")).Ok);
        Posix.Signal(Assert.Single(daemon.TrafficProcesses), Posix.Kill);
        await ResolvesAsync();
        await c.UntilAsync("the relay is back", async () => (await task.RunAsync(Ruok)).Output == "imok");
        await c.RemoveAsync("orphan");
        await c.Skep.OkAsync("network", "remove", "orphans");
        await c.HasNoProblemAsync(c[3]);
    }

    // ZooKeeper's ConnectRequest for a new session with a timeout of 40 s.
    private static Task OpenSessionAsync(Socket session) =>
        CallAsync(session, [.. new byte[12], 0, 0, 0x9c, 0x40, .. new byte[8], 0, 0, 0, 16, .. new byte[16], 0]);

    // A session that has expired has no connection.
    private static Task PingAsync(Socket session) => CallAsync(session, [0xff, 0xff, 0xff, 0xfe, 0, 0, 0, 11]);

    private static async Task CallAsync(Socket session, byte[] request)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        await using var stream = new NetworkStream(session);
        await stream.WriteAsync((byte[])[0, 0, 0, (byte)request.Length, .. request], timeout.Token);
        byte[] length = new byte[4];
        await stream.ReadExactlyAsync(length, timeout.Token);
        await stream.ReadExactlyAsync(new byte[length[^1]], timeout.Token);
    }
}
