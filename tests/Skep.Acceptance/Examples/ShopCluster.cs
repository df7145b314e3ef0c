using Skep.Acceptance.Networks;
using Skep.Acceptance.Sites;
using Skep.TestEngine;

namespace Skep.Acceptance.Examples;

/// <summary>The shop on three managers that are also brokers and routers. The user's engine and pebble are on a fourth machine.</summary>
internal sealed class ShopCluster(LanCluster cluster) : IAsyncDisposable
{
    public const string Host = "shop.example.com";

    private Authority? _authority;
    private string[] _client = [];

    /// <summary>A client of each router.</summary>
    public HttpClient[] Routers { get; private set; } = [];

    public string Source => Path.Combine(cluster.Skep.Directory, "shop");

    /// <summary>The user's swarmctl.</summary>
    public string Swarmctl { get; set; } = Programs.Swarmctl;

    public static Task<LanCluster> StartNodesAsync(int count = 3, string? swarmd = null)
    {
        Assert.SkipWhen(Authority.WhyNot is not null, Authority.WhyNot ?? "");
        ShopFiles.Need();
        Encrypted_traffic.NeedWireGuard();
        return LanCluster.StartAsync(
            count,
            static _ => ["--streams", "9092", "--coordination", "2181", "--router-http", ":80", "--router-https", ":443"],
            swarmd,
            managers: count);
    }

    public async Task PrepareAsync()
    {
        await ShopFiles.CopyAsync(Source);
        _client = await EngineBuild.ConfigureClientAsync(Path.Combine(cluster.Skep.Directory, "docker"));
        await ShopFiles.ImportBaseImagesAsync(await cluster.Outside.StartEngineAsync(), cluster.Nodes.Select(static n => n.Machine.Engine));
        _authority = await Authority.StartAsync(cluster.Outside, Path.Combine(cluster.Skep.Directory, "pebble"));
        await _authority.PointAsync(Host, cluster[1].Address);
        await CtlAsync(
            "cluster", "update", "default",
            "--acme-directory", _authority.DirectoryUrl, "--acme-email", "admin@example.com", "--acme-ca", _authority.CaFile);
        Routers =
        [
            .. cluster.Nodes.Select(node => new HttpClient(Visitor.HandlerFor(cluster.Outside.Network, node.Address, _authority.RootFile))
            {
                BaseAddress = new($"https://{Host}"),
                Timeout = TimeSpan.FromSeconds(30),
            }),
        ];
    }

    /// <summary>Deploys the shop for the first time, and waits until each router serves it over HTTPS.</summary>
    public async Task OpenAsync()
    {
        await CtlAsync("stack", "deploy");
        foreach (HttpClient router in Routers)
        {
            await Wait.Until("a router has the certificate", async () => (await ShopRound.PageAsync(router)).Contains("0 sold"));
        }
    }

    /// <summary>Runs swarmctl in the shop's directory on the user's machine. It must succeed.</summary>
    public async Task<string> CtlAsync(params string[] arguments)
    {
        LanMachine user = cluster.Outside;
        Said said = await Shell.RunAsync(
            user.Wrapper[0],
            [
                .. user.Wrapper[1..], "env", "-C", Source, $"SWARM_SOCKET={cluster.Skep.Socket}", $"SHOP_HOST={Host}",
                $"DOCKER_HOST=unix://{user.Engine.Socket}", .. _client, Swarmctl, .. arguments,
            ],
            timeout: TimeSpan.FromMinutes(5));
        return said.Ok;
    }

    /// <summary>The rows of a query, with | between the columns. It waits for the database.</summary>
    public async Task<string[]> QueryAsync(string sql)
    {
        string rows = "";
        await Wait.Until("the database responds", async () =>
        {
            rows = await cluster.Skep.OkAsync("exec", "shop_db.1", "psql", "-U", "postgres", "-XAtc", sql);
            return true;
        });
        return rows.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    public async Task<LanNode> DatabaseNodeAsync() => cluster.NodeOf((await cluster.Skep.RunsAsync("shop_db", 1))[0]);

    /// <summary>What explains a failure.</summary>
    public async Task<string> DescribeAsync()
    {
        string[] commands = ["cluster status", "stack ps shop", "stack why shop", "volume ls", "stack logs --timestamps --tail 15 shop"];
        Said[] outputs = await Task.WhenAll(commands.Select(command => cluster.Skep.CtlAsync(command.Split(' '))));
        return string.Concat(outputs.Select(static said => said.Output + said.Errors)) + await cluster.Skep.LogsAsync();
    }

    public ValueTask DisposeAsync()
    {
        Array.ForEach(Routers, static router => router.Dispose());
        return _authority?.DisposeAsync() ?? ValueTask.CompletedTask;
    }
}
