using Skep.Acceptance.Managers.Storms;

namespace Skep.Acceptance.Streams;

/// <summary>Clusters whose nodes are brokers, and what is asked of them.</summary>
internal static class Brokers
{
    /// <summary>Where a daemon serves Kafka's clients.</summary>
    public static string AddressOf(Daemon daemon) => daemon.Flag("--streams");

    /// <summary>The addresses of all brokers, as clients take them.</summary>
    public static string AllOf(SkepCluster cluster) => string.Join(',', cluster.Daemons.Select(AddressOf));

    /// <summary>The flags of a broker with ports of its own.</summary>
    public static string[] Flags() =>
    [
        "--streams", $"127.0.0.1:{Ports.Free()}", "--streams-peers", $"127.0.0.1:{Ports.Free()}",
        "--listen-metrics", $"127.0.0.1:{Ports.Free()}",
    ];

    /// <summary>Starts managers that are brokers, and waits until all of them serve.</summary>
    /// <param name="managers">How many.</param>
    /// <param name="flags">What all of them are started with besides.</param>
    /// <param name="program">The swarmd to start them with; null for the one that is tested.</param>
    public static async Task<SkepCluster> StartAsync(int managers, string[]? flags = null, string? program = null)
    {
        Programs.Need();
        flags ??= [];
        SkepCluster cluster = await SkepCluster.StartManagersAsync(managers, 0, () => [.. Flags(), .. flags], program ?? Programs.Swarmd);
        await ServeAsync(cluster, managers);
        return cluster;
    }

    /// <summary>Starts three managers that are brokers, each in a network namespace of its own.</summary>
    /// <param name="c">A cluster at the first address of the network.</param>
    /// <param name="network">The namespaces.</param>
    /// <param name="more">Further flags for the node with an index.</param>
    public static async Task StartInAsync(SkepCluster c, StormNetwork network, Func<int, string[]> more)
    {
        string[] Flags(int i) =>
            ["--streams", $"{network.AddressOf(i)}:9092", "--streams-insecure", "--listen-metrics", "127.0.0.1:9100", .. more(i)];
        c.AddIn(network.WrapperOf(0), "node-1", ["--listen-control-api", c.Socket, "--listen-remote-api", c.Address, .. Flags(0)]).Start();
        await c.AnswersAsync();
        string token = await c.ManagerTokenAsync();
        for (int i = 1; i < 3; i++)
        {
            c.AddIn(network.WrapperOf(i), $"node-{i + 1}",
            [
                "--join-addr", c.Address, "--join-token", token, "--listen-control-api", Path.Combine(c.Directory, $"node-{i + 1}.sock"),
                "--listen-remote-api", $"{network.AddressOf(i)}:4242", .. Flags(i),
            ]).Start();
        }

        await c.ReachableAsync(3);
    }

    /// <summary>Creates a topic with three replicas, as soon as the brokers in the namespaces serve.</summary>
    public static Task CreateInAsync(SkepCluster cluster, StormNetwork network, string topic, params string[] flags) => Wait.Until(
        "three brokers take replicas",
        async () => (await CtlInAsync(network, ["create", topic, "--replicas", "3", .. flags])).Exit == 0
            || (await CtlInAsync(network, "describe", topic)).Exit == 0, // the response was lost
        cluster.LogsAsync);

    /// <summary>Runs <c>swarmctl streams</c> at the broker in the first namespace.</summary>
    public static Task<Said> CtlInAsync(StormNetwork network, params string[] arguments)
    {
        string[] all = [.. network.WrapperOf(0), Programs.Swarmctl, "streams", .. arguments, "--server", $"{network.AddressOf(0)}:9092"];
        return Shell.RunAsync(all[0], all[1..]);
    }

    /// <summary>Waits until so many brokers accept replicas.</summary>
    public static async Task ServeAsync(SkepCluster cluster, int brokers)
    {
        string name = $"probe-{Guid.NewGuid():n}";
        await Wait.Until(
            $"{brokers} brokers accept replicas",
            async () => (await CtlAsync(cluster, null, "create", name, "--replicas", $"{brokers}")).Exit == 0
                || (await OkAsync(cluster, "ls")).Contains(name, StringComparison.Ordinal), // its response was lost
            cluster.LogsAsync);
        await Wait.Until(
            $"{brokers} brokers have replicas",
            async () => (await OkAsync(cluster, "why", name)).Contains("all replicas are in sync", StringComparison.Ordinal),
            cluster.LogsAsync);
        await Wait.Until(
            "the probe topic is deleted",
            async () => (await CtlAsync(cluster, null, "delete", name)).Exit == 0
                || !(await OkAsync(cluster, "ls")).Contains(name, StringComparison.Ordinal),
            cluster.LogsAsync);
    }

    /// <summary>Runs <c>swarmctl streams</c> at any broker that runs.</summary>
    public static Task<Said> CtlAsync(SkepCluster cluster, string? input, params string[] arguments) => cluster.CtlWithInputAsync(
        input, ["streams", .. arguments, "--server", string.Join(',', cluster.Daemons.Where(static d => d.Runs).Select(AddressOf))]);

    /// <summary>Runs <c>swarmctl streams</c>, which must succeed, and returns its output.</summary>
    public static async Task<string> OkAsync(SkepCluster cluster, params string[] arguments) =>
        (await CtlAsync(cluster, null, arguments)).Ok;

    /// <summary>The broker IDs of daemons, as <c>--to</c> takes them.</summary>
    public static async Task<string> IdsOfAsync(SkepCluster cluster, params Daemon[] replicas)
    {
        string[] brokers = (await OkAsync(cluster, "brokers")).Split('\n');
        List<string> ids = [];
        foreach (Daemon replica in replicas)
        {
            string node = (await cluster.NodeAsync(replica.Name)).Id;
            ids.Add(brokers.Single(line => line.Contains(node, StringComparison.Ordinal)).Split(' ')[0]);
        }
        return string.Join(',', ids);
    }

    /// <summary>Writes lines to a topic.</summary>
    public static async Task ProduceAsync(SkepCluster cluster, string topic, IEnumerable<string> lines) =>
        _ = (await CtlAsync(cluster, string.Join('\n', lines), "produce", topic)).Ok;

    /// <summary>All records of a topic with one partition.</summary>
    public static async Task<string[]> ConsumeAsync(SkepCluster cluster, string topic) =>
        (await OkAsync(cluster, "consume", topic)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
