using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Streams;

namespace Skep.Acceptance.Managers;

/// <summary>Certificates are valid for 90 days. These clusters begin in the past, and return 100 days later.</summary>
public sealed class A_cluster_that_was_switched_off
{
    [Fact]
    public async Task Its_manager_renews_its_own_certificate_and_workers_return_with_a_token_and_their_key()
    {
        await using var c = new SkepCluster { ClockOffsetDays = -100 };
        await c.FoundAsync();
        string token = await c.WorkerTokenAsync(), managerToken = await c.ManagerTokenAsync();
        Daemon prepared = c.Join("prepared", token), removed = c.Join("removed", token);
        Daemon bare = c.Add("bare", ["--listen-control-api", Path.Combine(c.Directory, "bare.sock"), .. Brokers.Flags()])
            .Start("--join-addr", c.Address, "--join-token", token);
        await c.ReadyAsync(4);
        await c.OkAsync("node", "update", "bare", "--label", "disk=ssd");
        (string preparedId, string bareId) = ((await c.NodeAsync("prepared")).Id, (await c.NodeAsync("bare")).Id);
        await removed.KillAsync();
        await c.OkAsync("node", "remove", "--force", "removed");

        await SwitchOffAsync(c, daysAgo: 0);
        int logged = bare.Log.Length;
        Array.ForEach([bare, prepared, removed, c.Manager], static d => d.Start());
        await c.AnswersAsync();
        await RunsOnAsync(c, "first", $"node.id=={preparedId}");
        Assert.Contains("This manager's certificate expired at", c.Manager.Log, StringComparison.Ordinal);
        await LogsAsync(c, removed, "expired at .* was removed from swarm; to join again");

        await LogsAsync(c, bare, $"needs a join token. Restart swarmd with --join-addr {c.Address} --join-token TOKEN and the same state");
        Assert.Contains("its certificate expired at", await c.OkAsync("node", "inspect", "bare"), StringComparison.Ordinal);
        Assert.Contains("Expired certificates: bare\n", await c.OkAsync("cluster", "status"), StringComparison.Ordinal);
        using var http = new HttpClient();
        Assert.Matches(
            @"(?m)^skep_node_certificate_remaining_seconds\S* -\d",
            await http.GetStringAsync(new Uri($"http://{bare.Flag("--listen-metrics")}/metrics"), TestContext.Current.CancellationToken));
        Assert.DoesNotMatch("handshake|session with manager", bare.Log[logged..]);

        await bare.KillAsync();
        await c.OkAsync("cluster", "update", "default", "--rotate-join-token", "worker");
        bare.Start("--join-addr", c.Address, "--join-token", token);
        await LogsAsync(c, bare, "the join token is not valid; it may have been rotated. Restart swarmd with");

        await bare.KillAsync();
        bare.Start("--join-addr", c.Address, "--join-token", managerToken);
        Assert.Equal(bareId, await RunsOnAsync(c, "second", "node.labels.disk==ssd"));
        Node node = await c.NodeAsync("bare");
        Assert.Equal((NodeRole.Worker, NodeRole.Worker), (node.Role, node.Certificate.Role));
        Assert.Equal(3, (await c.NodesAsync()).Count);
    }

    [Fact]
    public async Task Its_nodes_return_after_one_start_with_clocks_that_were_ahead()
    {
        await using var c = new SkepCluster();
        await c.FoundAsync();
        Daemon worker = c.Join("worker", await c.WorkerTokenAsync());
        await c.ReadyAsync(2);
        string id = (await c.NodeAsync("worker")).Id;

        foreach ((int daysAgo, string service) in ((int, string)[])[(-400, "ahead"), (0, "corrected")])
        {
            await SwitchOffAsync(c, daysAgo);
            Array.ForEach([c.Manager, worker], static d => d.Start());
            await c.AnswersAsync();
            Assert.Equal(id, await RunsOnAsync(c, service, "node.hostname==worker"));
        }
    }

    [Fact]
    public async Task Three_locked_managers_return_together_one_returns_alone_and_a_demoted_one_becomes_a_worker()
    {
        await using var c = new SkepCluster { ClockOffsetDays = -300 };
        await c.FoundAsync("--autolock");
        string token = await c.ManagerTokenAsync();
        Daemon second = c.JoinManager("node-2", token), third = c.JoinManager("node-3", token);
        await c.ReachableAsync(3);
        await c.ReadyAsync(3);
        string[] ids = [.. (await c.NodesAsync()).Select(static n => n.Id).Order(StringComparer.Ordinal)];
        string[] unlock = ["--unlock-key", (await c.OkAsync("cluster", "unlock-key", "default")).Trim()];
        await Wait.Until("all keys are locked", () => c.Daemons.All(IsLocked));

        // Without the token of its first start, each has only its own log.
        await c.OkAsync("cluster", "update", "default", "--rotate-join-token", "manager");
        await c.CaughtUpAsync();
        await SwitchOffAsync(c, daysAgo: 200);
        Array.ForEach([c.Manager, second], d => d.Start(unlock));
        third.Start();
        await Wait.Until(
            "node-3 accepts its key",
            async () => (await Shell.RunAsync(Programs.Swarmctl, ["--socket", third.Socket, "cluster", "unlock"], unlock[1])).Exit == 0);
        await WritesAsync(c, third, "together");
        Assert.All(c.Daemons, static d => Assert.True(IsLocked(d)));

        await SwitchOffAsync(c, daysAgo: 100);
        Array.ForEach([c.Manager, second], d => d.Start(unlock));
        await WritesAsync(c, second, "two");
        third.Start(unlock);
        await WritesAsync(c, third, "alone");
        await c.ReachableAsync(3);

        await SwitchOffAsync(c, daysAgo: 0);
        Array.ForEach([c.Manager, second], d => d.Start(unlock));
        await c.WrittenAsync(() => c.OkAsync("node", "demote", "node-3"));
        await Wait.Until("node-3 is a worker", async () => (await c.NodeAsync("node-3")).Role == NodeRole.Worker, c.LogsAsync);
        third.Start(unlock);
        await LogsAsync(c, third, "This node was demoted to worker");
        await c.ReachableAsync(2);
        Assert.Equal(ids, (await c.NodesAsync()).Select(static n => n.Id).Order(StringComparer.Ordinal));
    }

    private static bool IsLocked(Daemon manager) =>
        Posix.Read(Path.Combine(manager.StateDirectory, "certificates", "swarm-node.key")).Contains("ENCRYPTED", StringComparison.Ordinal);

    // All together, so that no election makes a manager store its commit index.
    private static async Task SwitchOffAsync(SkepCluster c, int daysAgo)
    {
        await Task.WhenAll(c.Daemons.Where(static d => d.Runs).Select(static d => d.KillAsync()));
        foreach (Daemon daemon in c.Daemons)
        {
            daemon.ClockOffsetDays = -daysAgo;
        }
    }

    private static Task LogsAsync(SkepCluster c, Daemon daemon, string pattern) =>
        Wait.Until($"{daemon.Name} logs \"{pattern}\"", () => Task.FromResult(Regex.IsMatch(daemon.Log, pattern)), c.LogsAsync);

    private static Task<TimeSpan> WritesAsync(SkepCluster c, Daemon manager, string name) =>
        c.WrittenAsync(async () => _ = (await c.CtlAsync(manager, "network", "create", "--name", name)).Ok);

    private static async Task<string> RunsOnAsync(SkepCluster c, string service, string constraint)
    {
        await c.CreateAsync(service, "exec sleep 100000", "--constraint", constraint);
        return (await c.RunsAsync(service, 1)).Single().NodeId;
    }
}
