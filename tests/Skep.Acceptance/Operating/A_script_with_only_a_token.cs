using Docker.Swarmkit.V1;

namespace Skep.Acceptance.Operating;

public sealed class A_script_with_only_a_token
{
    private const string OfShop = "com.docker.stack.namespace=shop";

    [Fact]
    public async Task Deploys_its_stack_over_TLS_gets_the_right_exit_codes_and_reaches_nothing_else()
    {
        await using var c = new SkepCluster();
        string address = $"127.0.0.1:{Ports.Free()}";
        string In(string name) => Path.Combine(c.Directory, name);
        string[] selfSigned = ["req", "-x509", "-nodes", "-subj", "/CN=skep", "-addext", "subjectAltName=IP:127.0.0.1"];
        _ = (await Shell.RunAsync("openssl", [.. selfSigned, "-keyout", In("key"), "-out", In("crt")])).Ok;
        await c.FoundAsync("--console", address, "--console-tls-cert", In("crt"), "--console-tls-key", In("key"));
        await c.ReadyAsync(1);
        await c.OkAsync("user", "openid", "deployer");
        await c.OkAsync("user", "role", "deployer", "operator", "--label", OfShop);
        await c.CreateAsync("payroll", "exec sleep 1000", "--replicas", "0");
        var variables = new Dictionary<string, string> { ["SWARM_TOKEN"] = await c.OkAsync("token", "create", "ci", "--user", "deployer") };
        Task<Said> RunAsync(string line, string? input = null) =>
            Shell.RunAsync(Programs.Swarmctl, ["--socket", $"https://{address}", .. line.Split(' ')], input, variables);

        Fails("SWARM_CA_FILE", await RunAsync("service ls"));
        variables["SWARM_CA_FILE"] = In("crt");

        // The node has no engine, so only a service without replicas becomes ready.
        const string Deploy = "stack deploy -c - --resolve-image never --timeout";
        _ = (await RunAsync($"{Deploy} 1m shop", Compose(replicas: 0))).Ok;
        Fails("not ready after 1s", await RunAsync($"{Deploy} 1s shop", Compose(replicas: 1)));
        Fails("needs the operator role", await RunAsync($"{Deploy} 1m bank", Compose(replicas: 0)));
        Assert.Matches(@"(?s)2 .*deployer \(token ci\) +failed.*replicas.*\n1 .*succeeded", (await RunAsync("stack history shop")).Ok);

        const string Job = "--mode replicated-job --runtime process --command /bin/echo --args hello --detach=false";
        _ = (await RunAsync($"service create --name greet --label {OfShop} {Job}")).Ok;
        Assert.Contains("hello", (await RunAsync("service logs greet")).Ok);
        _ = (await RunAsync("service update greet --args bye --detach=false")).Ok;
        Assert.Contains("bye -> hello", (await RunAsync("service rollback greet --to 1 --dry-run")).Ok);
        _ = (await RunAsync("service rollback greet --to 1")).Ok;
        Assert.Contains("restores revision 1", (await RunAsync("service revisions greet")).Ok);
        Fails("not found", await RunAsync("service rm payroll"));

        Assert.Contains("deployer (token ci)", await c.OkAsync("audit"));
        await c.OkAsync("token", "rm", "ci");
        Fails("revoked", await RunAsync("service ls"));
    }

    private static string Compose(int replicas) => $"services:\n  web:\n    image: absent:1\n    deploy:\n      replicas: {replicas}\n";

    private static void Fails(string why, Said said)
    {
        Assert.Contains(why, said.Errors + said.Output);
        Assert.Equal(255, said.Exit);
    }
}
