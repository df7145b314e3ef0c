namespace Skep.Acceptance.Routing;

/// <summary>
/// The manager node-1 and the worker node-2 are routers, and the worker node-3 runs the one task of shop.test. No node has a data path, so
/// tasks share the loopback, and a service can have only one.
/// </summary>
public sealed class RouterCluster : ClusterFixture
{
    internal const string Host = "shop.test";

    // The stop signal ends its requests at once.
    private const string Backend =
        """
        cd && mkdir cgi-bin && echo "$VERSION" >index.html && echo $$ >pid
        printf '#!/bin/sh\nsleep 2\necho Content-Length: 4\necho\nprintf slow\n' >cgi-bin/slow && chmod +x cgi-bin/slow
        printf '#!/bin/sh\necho\nwhile echo more; do sleep 1; done\n' >cgi-bin/endless && chmod +x cgi-bin/endless
        exec /bin/busybox httpd -f -p "127.0.0.1:$PORT"
        """;

    /// <summary>The body of a response; its status and body if that is not 200; or curl's error.</summary>
    internal static async Task<string> GetAsync(
        SkepCluster cluster, Daemon router, string path = "/", string scheme = "https", int timeoutSeconds = 30)
    {
        Said said = await Shell.RunAsync(
            "curl",
            [
                "-sS", "--noproxy", "*", "-m", $"{timeoutSeconds}", "-w", "%{http_code}", "--cacert", CaFile(cluster),
                "--connect-to", $"::{router.Flag($"--router-{scheme}")}", $"{scheme}://{Host}{path}",
            ],
            timeout: TimeSpan.FromSeconds(timeoutSeconds + 30));
        return said.Exit != 0 ? said.Errors.Trim()
            : said.Output.EndsWith("200", StringComparison.Ordinal) ? said.Output[..^3].Trim()
            : $"{said.Output[^3..]} {said.Output[..^3]}";
    }

    internal static Task UntilServedAsync(SkepCluster cluster, Daemon router, string body = "v") => Wait.Until(
        $"{router.Name} serves {body}",
        async () => (await GetAsync(cluster, router)).StartsWith(body, StringComparison.Ordinal),
        async () => await GetAsync(cluster, router) + "\n" + await cluster.LogsAsync());

    internal override async Task<SkepCluster> StartAsync()
    {
        Assert.SkipUnless(File.Exists("/bin/busybox") && File.Exists("/usr/bin/curl"), "needs busybox-static and curl");
        var cluster = new SkepCluster();
        await cluster.FoundAsync(RouterFlags());
        try
        {
            // A frozen node stays ready for the length of a test.
            await cluster.OkAsync("cluster", "update", "default", "--heartbeatperiod", "30s");
            string token = await cluster.WorkerTokenAsync();
            cluster.Join("node-2", token, RouterFlags());
            cluster.Join("node-3", token);
            await cluster.ReadyAsync(3);
            int port = Ports.Free();
            await cluster.CreateAsync(
                "shop",
                Backend,
                ["--route", $"{Host}:{port}", "--env", $"PORT={port}", "--env", "VERSION=v1", "--constraint", "node.hostname==node-3"]);
            await Wait.Until("the private CA exists", async () => (await cluster.CtlAsync("route", "ca")).Exit == 0, cluster.LogsAsync);
            await File.WriteAllTextAsync(CaFile(cluster), await cluster.OkAsync("route", "ca"));
            await UntilServedAsync(cluster, cluster.Manager);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private static string CaFile(SkepCluster cluster) => Path.Combine(cluster.Directory, "site-ca.pem");

    private static string[] RouterFlags() =>
    [
        .. ((string[])["--router-http", "--router-https", "--listen-metrics"])
            .SelectMany(static flag => (string[])[flag, $"127.0.0.1:{Ports.Free()}"]),
    ];
}
