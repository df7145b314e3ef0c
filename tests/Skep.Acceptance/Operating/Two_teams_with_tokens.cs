namespace Skep.Acceptance.Operating;

public sealed class Two_teams_with_tokens
{
    private const string InBank = "com.docker.stack.namespace=bank";
    private const string Deploy = "stack deploy -c - --resolve-image never bank";
    private const string Refused = "stack bank belongs to another team: choose another name";

    [Fact]
    public async Task Cannot_enter_read_or_block_each_others_stack()
    {
        await using var c = new SkepCluster();
        string address = $"127.0.0.1:{Ports.Free()}";
        await c.FoundAsync("--console", address);
        await c.ReadyAsync(1);
        Func<string, string?, Task<Said>> bob = await OperatorAsync(c, address, "bob", "team=bank");
        Func<string, string?, Task<Said>> vic = await OperatorAsync(c, address, "vic", "team=web");
        _ = (await bob(Deploy, Compose("bank", note: "hash-1"))).Ok;
        _ = (await bob(Deploy, Compose("bank", note: "hash-2"))).Ok;

        Fails(Refused, await vic("stack plan -c - --resolve-image never bank", Compose("web")));
        Fails(Refused, await vic(Deploy, Compose("web")));
        Fails(Refused, await vic($"service create --name own --image absent:1 --label team=web --label {InBank}", null));
        Fails(Refused, await vic("stack rm bank", null));
        Fails("no recorded deployments", await vic("stack history bank", null));

        // With a service in the stack, as 0.3.0 let anyone have, Vic starts a deployment that never ends.
        await c.CreateAsync("guest", "exec sleep 1000", "--replicas", "0", "--label", "team=web", "--label", InBank);
        _ = (await vic($"{Deploy} --detach", Compose("web", replicas: 1))).Ok;
        Assert.DoesNotContain("hash", (await vic("stack history bank --format json", null)).Ok);
        Assert.Contains("hash-1 -> hash-2", (await bob("stack history bank", null)).Ok);
        await Wait.Until("Vic's service exists", async () => (await c.CtlAsync("service", "inspect", "bank_web")).Exit == 0);
        _ = (await bob(Deploy, Compose("bank", note: "hash-3"))).Ok;
        Fails("ask an administrator", await bob("stack rm bank", null));

        await c.OkAsync("service", "rm", "guest", "bank_web");
        await Wait.Until("Vic's network is removed", async () => (await c.CtlAsync("network", "rm", "bank_web")).Exit == 0);
        Fails(Refused, await vic(Deploy, Compose("web")));
        _ = (await bob("stack rm bank", null)).Ok;
    }

    // Returns a function that runs a command line of swarmctl, with an input, as a new user.
    private static async Task<Func<string, string?, Task<Said>>> OperatorAsync(SkepCluster c, string address, string user, string label)
    {
        await c.OkAsync("user", "openid", user);
        await c.OkAsync("user", "role", user, "operator", "--label", label);
        var variables = new Dictionary<string, string> { ["SWARM_TOKEN"] = await c.OkAsync("token", "create", user, "--user", user) };
        return (line, input) => Shell.RunAsync(Programs.Swarmctl, ["--socket", $"http://{address}", .. line.Split(' ')], input, variables);
    }

    // The node has no engine, so only a service without replicas becomes ready.
    private static string Compose(string team, string note = "none", int replicas = 0) => $$"""
        services:
          {{team}}:
            image: absent:1
            networks: [{{team}}]
            deploy:
              replicas: {{replicas}}
              labels: { team: {{team}}, note: {{note}} }
        networks:
          {{team}}:
            labels: { team: {{team}} }
        """;

    private static void Fails(string why, Said said)
    {
        Assert.Contains(why, said.Errors + said.Output);
        Assert.Equal(255, said.Exit);
    }
}
