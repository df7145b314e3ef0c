using System.Net.Sockets;

namespace Skep.Acceptance.Refusals;

public sealed class Ports_of_another_cluster
{
    private static readonly string[] Listeners =
        ["--streams", "--streams-peers", "--coordination", "--offers", "--console", "--listen-metrics"];

    [Fact]
    public async Task Are_refused_by_name_and_a_restart_takes_its_own_immediately()
    {
        await using SkepCluster c = await SkepCluster.StartAsync(workers: 0, flags: [.. Listeners.SelectMany(f => new[] { f, Free() })]);
        string[] all = [.. Listeners, "--listen-remote-api"];
        foreach (string taken in all)
        {
            IEnumerable<string> flags = all.SelectMany(f => new[] { f, f == taken ? c.Manager.Flag(f) : Free() });
            Daemon second = c.Add($"second{taken}", ["--listen-control-api", Path.Combine(c.Directory, "second.sock"), .. flags]).Start();

            Assert.Equal(1, await second.EndedAsync());
            Assert.Matches($"(?i)Error: .*{taken} {c.Manager.Flag(taken)}.*in use", second.Log);
        }

        // The daemon's ends of these connections outlive it in the kernel.
        TcpClient[] clients = [.. Listeners.Select(f => new TcpClient("127.0.0.1", new Uri($"tcp://{c.Manager.Flag(f)}").Port))];
        await c.Manager.KillAsync();
        c.Manager.Start();
        await c.AnswersAsync();
        await c.WrittenAsync(() => c.OkAsync("streams", "create", "orders", "--server", c.Manager.Flag("--streams")));
        Array.ForEach(clients, client => client.Dispose());
    }

    [Fact]
    public async Task Are_refused_before_a_node_joins()
    {
        await using SkepCluster c = await SkepCluster.StartAsync(workers: 0);
        string token = await c.WorkerTokenAsync();

        Daemon worker = c.Add("worker", "--join-addr", c.Address, "--join-token", token, "--listen-metrics", c.Address).Start();

        Assert.Equal(1, await worker.EndedAsync());
        Assert.Contains($"Error: port {c.Address.Split(':')[1]} is in use by ", worker.Log, StringComparison.Ordinal);
        Assert.Single((await c.OkAsync("node", "ls", "-q")).Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    private static string Free() => $"127.0.0.1:{Ports.Free()}";
}
