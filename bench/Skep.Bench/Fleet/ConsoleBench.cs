using System.Diagnostics;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Grpc.Net.Client;
using Skep.Bench.Fleet.Browser;
using Skep.Bench.Fleet.Load;
using Skep.Bench.Shared;

namespace Skep.Bench.Fleet;

/// <summary>A busy fleet with the console on the first manager, for measurement or manual inspection.</summary>
internal static class ConsoleBench
{
    /// <summary>Replacements start after 5 s; from then on the change rate is steady.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(6);

    public static async Task MeasureAsync(Options options, CancellationToken ct)
    {
        await using LocalCluster group = await StartAsync(options, ct);
        var managers = Target.Of(group);
        string link = await LinkAsync(group);
        var console = new Uri(new Uri(link), "/");
        var rig = new Rig(managers, options.Replicas, ct);
        await rig.PhaseAsync("writes", () => LoginStorm.WritesAsync(managers.Control, options.Window, ct));
        int leader = await group.LeaderAsync();
        await rig.PhaseAsync("… during failed logins", async () =>
            await LoginStorm.WritesInStormAsync(managers.Control, console, options.Window, ct)
            + (await group.LeaderAsync() == leader ? "" : "; the leader changed"));

        await using var browser = new Chromium(ct);
        await browser.StartAsync();
        var pages = new PageBench(browser, console, managers, ct);
        await pages.LogInAsync(link);
        await rig.PhaseAsync("first paint, empty cluster", pages.FirstPictureAsync);
        await FillAsync(rig, options);
        await Task.Delay(WarmUp, ct);
        await rig.PhaseAsync($"{Rig.FailuresPerSecond} tasks fail per second", () => CountChangesAsync(group.SocketOf(0), ct));
        await rig.PhaseAsync("first paint", pages.FirstPictureAsync);
        (string Name, string? Route)[] tabs =
        [
            ("no page", null),
            ("page of the cluster", ""),
            ("page of the services", "services"),
            ("page of one service", $"services/{rig.Deployment.ServiceIds.First()}"),
            ("no page again", null),
        ];
        foreach ((string name, string? route) in tabs)
        {
            await rig.PhaseAsync(name, () => pages.KeepOpenAsync(route, options.Window));
        }
    }

    public static async Task KeepAsync(Options options, CancellationToken ct)
    {
        await using LocalCluster group = await StartAsync(options, ct);
        var rig = new Rig(Target.Of(group), options.Replicas, ct);
        await FillAsync(rig, options);
        Console.WriteLine($"\nThe fleet runs until Ctrl-C, and {Rig.FailuresPerSecond} tasks fail per second.");
        Console.WriteLine($"  export SWARM_SOCKET={group.SocketOf(0)}\n  {await LinkAsync(group)}");
        await Task.Delay(Timeout.Infinite, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static Task<LocalCluster> StartAsync(Options options, CancellationToken ct) =>
        LocalCluster.StartAsync(options.Managers, static i => i == 0 ? ["--console", $"{Loopback.FreePort()}"] : [], ct: ct);

    private static async Task<string> LinkAsync(LocalCluster group) =>
        (await Machine.RunAsync(Binaries.Swarmctl, ["--socket", group.SocketOf(0), "console", "--link"])).Trim();

    private static async Task FillAsync(Rig rig, Options options)
    {
        await rig.JoinAsync(options.Nodes);
        await rig.DeployAsync(options.Tasks);
        rig.Fleet.StartFailing(Rig.FailuresPerSecond);
    }

    private static async Task<string> CountChangesAsync(string socket, CancellationToken ct)
    {
        const WatchActionKind All =
            WatchActionKind.WatchActionCreate | WatchActionKind.WatchActionUpdate | WatchActionKind.WatchActionRemove;
        using GrpcChannel channel = ControlChannel.Open(socket);
        using AsyncServerStreamingCall<WatchMessage> watch = new Watch.WatchClient(channel).Watch(
            new() { Entries = { new WatchRequest.Types.WatchEntry { Kind = "task", Action = All } } }, cancellationToken: ct);
        var clock = Stopwatch.StartNew();
        int changes = 0;
        while (clock.Elapsed < WarmUp && await watch.ResponseStream.MoveNext(ct))
        {
            changes += watch.ResponseStream.Current.Events.Count;
        }
        return $"{changes / clock.Elapsed.TotalSeconds:0} changes per second in the store";
    }
}
