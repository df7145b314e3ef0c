using Skep.Acceptance.Networks;
using Skep.TestEngine;

namespace Skep.Acceptance.Sites;

[CollectionDefinition(SiteLan.Name)]
public sealed class SharedSiteLan : ICollectionFixture<SiteLan>;

/// <summary>
/// Three managers without a registry, of which node-2 and node-3 are routers. The user's engine and pebble are on the outside machine.
/// The tests share the stack shop, one at a time, and leave it working.
/// </summary>
public sealed class SiteLan : LanFixture, IAsyncDisposable
{
    public const string Name = "A site on three machines";

    internal const string Host = "shop.example.com";

    private const string Compose = $$"""
        services:
          web:
            build: .
            stop_signal: SIGKILL
            labels:
              - traefik.enable=true
              - traefik.http.routers.shop.rule=Host(`{{Host}}`)
              - traefik.http.routers.shop.entrypoints=websecure
              - traefik.http.routers.plain.rule=Host(`{{Host}}`)
              - traefik.http.routers.plain.entrypoints=web
              - traefik.http.routers.plain.middlewares=secure
              - traefik.http.middlewares.secure.redirectscheme.scheme=https
              - traefik.http.services.shop.loadbalancer.server.port=80
            deploy:
              replicas: 3
              placement: { max_replicas_per_node: 1 }
              update_config: { monitor: 500ms }
        """;

    private const string Dockerfile = """
        FROM busybox
        COPY page /www/cgi-bin/page
        CMD ["httpd", "-f", "-p", "0.0.0.0:80", "-h", "/www"]
        """;

    private LanCluster? _cluster;

    /// <summary>The number on the page of the latest deployment.</summary>
    internal int Version { get; private set; }

    internal Authority? Authority { get; private set; }

    /// <summary>The serial numbers that the authority had issued after the first deployment.</summary>
    internal string[] FirstIssued { get; private set; } = [];

    /// <summary>Those that the routers served then.</summary>
    internal List<string> FirstServed { get; } = [];

    private protected override int Managers => 3;

    private string Source => Directory.CreateDirectory(Path.Combine(_cluster!.Skep.Directory, "shop")).FullName;

    async ValueTask IAsyncDisposable.DisposeAsync()
    {
        await (Authority?.DisposeAsync() ?? ValueTask.CompletedTask);
        await DisposeAsync();
    }

    internal static LanNode[] RoutersOf(LanCluster c) => [c[2], c[3]];

    internal Task<LanCluster> ShopAsync()
    {
        Assert.SkipWhen(Authority.WhyNot is not null, Authority.WhyNot ?? "");
        return GetAsync();
    }

    internal async Task<Said> DeployAsync(int version)
    {
        string page = Path.Combine(Source, "page");
        await File.WriteAllTextAsync(page, $$"""
            #!/bin/sh
            head -c "${CONTENT_LENGTH:-0}" >/dev/null
            printf 'Content-Type: text/plain\r\n\r\nversion {{version}}'
            """);
        File.SetUnixFileMode(page, (UnixFileMode)0b111_101_101);
        Version = version;
        return await AsUserAsync(Source, Programs.Swarmctl, "stack", "deploy");
    }

    /// <summary>Runs a command on the outside machine, with its engine.</summary>
    internal Task<Said> AsUserAsync(string directory, params string[] command)
    {
        LanMachine user = _cluster!.Outside;
        return Shell.RunAsync(
            user.Wrapper[0],
            [
                .. user.Wrapper[1..], "env", "-C", directory, $"SWARM_SOCKET={_cluster.Skep.Socket}",
                $"DOCKER_HOST=unix://{user.Engine.Socket}", .. command,
            ],
            timeout: TimeSpan.FromMinutes(3));
    }

    private protected override string[] FlagsOf(LanMachine machine) =>
        machine.Name == "node-1" ? [] : ["--router-http", "0.0.0.0:80", "--router-https", "0.0.0.0:443"];

    private protected override async Task PrepareAsync(LanCluster cluster)
    {
        _cluster = cluster;
        await cluster.Outside.StartEngineAsync();
        Authority = await Authority.StartAsync(cluster.Outside, Path.Combine(cluster.Skep.Directory, "pebble"));
        await Authority.PointAsync(Host, cluster[2].Address);
        await cluster.Skep.OkAsync(
            "cluster", "update", "default",
            "--acme-directory", Authority.DirectoryUrl, "--acme-email", "admin@example.com", "--acme-ca", Authority.CaFile);
        await File.WriteAllTextAsync(Path.Combine(Source, "compose.yaml"), Compose);
        await File.WriteAllTextAsync(Path.Combine(Source, "Dockerfile"), Dockerfile);
        _ = (await DeployAsync(1)).Ok;
        foreach (LanNode router in RoutersOf(cluster))
        {
            await using var visitor = new Visitor(
                cluster.Outside.Network, router.Address, new($"https://{Host}/cgi-bin/page"), Authority.RootFile);
            await Wait.Until(
                $"{router.Name} serves the site",
                () => Task.FromResult(visitor.Responses > 0),
                async () => visitor.Failures.LastOrDefault() + (await cluster.Skep.CtlAsync("route", "why", Host)).Output
                    + await cluster.Skep.LogsAsync());
            FirstServed.Add(visitor.Serial);
        }
        FirstIssued = Authority.Issued;
    }
}
