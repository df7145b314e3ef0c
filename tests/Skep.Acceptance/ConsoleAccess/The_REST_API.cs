using System.Text.Json.Nodes;

namespace Skep.Acceptance.ConsoleAccess;

/// <summary>curl at the console of a follower.</summary>
public sealed class The_REST_API
{
    private const string Service = """
        {"spec": {"annotations": {"name": "shop", "labels": {"team": "shop"}}, "replicated": {"replicas": 1}, "task": {"generic": {
          "kind": "process",
          "payload": {"@type": "type.skep.io/skep.v1.ProcessSpec", "command": ["/bin/sh", "-c", "echo hi; exec sleep 100000"]}}}}}
        """;

    private readonly int _port = Ports.Free();
    private string _token = "none";

    [Fact]
    public async Task Serves_a_team_its_own_services_and_audits_what_it_changes()
    {
        await using SkepCluster c = await SkepCluster.StartAsync(workers: 0);
        Daemon follower = c.JoinManager("node-2", await c.ManagerTokenAsync(), "--console", $"{_port}");
        await c.ReachableAsync(2);
        await Wait.Until("the audit log starts", () => follower.Log.Contains("#setup=", StringComparison.Ordinal));
        string password = (await c.OkAsync("user", "add", "ann", "--for", "console")).Trim();
        await c.OkAsync("user", "role", "ann", "Operator", "--label", "team=shop");
        await c.CreateAsync("other", "exec sleep 100000");
        Assert.Matches("ann +operator for team=shop", await c.OkAsync("user", "ls"));

        _token = (string)(await CallAsync("Logins/LogIn", $$"""{"name": "ann", "password": "{{password}}"}"""))["token"]!;
        string id = (string)(await CallAsync("Control/CreateService", Service))["service"]!["id"]!;
        await c.RunsAsync("shop", 1);

        Assert.Equal(id, (string?)Assert.Single((await CallAsync("Control/ListServices"))["services"]!.AsArray())!["id"]);
        Assert.Equal("PermissionDenied", (string?)(await CallAsync("Why/WhyService", """{"service": "other"}"""))["code"]);
        await Wait.Until("the task has written", async () => (await c.OkAsync("service", "logs", "--raw", "shop")).Length > 0);
        JsonNode log = await CallAsync("Logs/SubscribeLogs", $$"""{"selector": {"service_ids": ["{{id}}"]} }""");
        Assert.Equal("hi\n"u8.ToArray(), Convert.FromBase64String((string)log["message"]!["messages"]![0]!["data"]!));
        Assert.Matches(
            @"ann +Control/CreateService +shop *\n.*\(control socket\) +Control/CreateService +other *\n$",
            await c.OkAsync("audit", "CreateService"));

        Assert.Equal("hi\n", await c.OkAsync("exec", "shop", "--", "/bin/echo", "hi"));
        Assert.Matches(@"\(control socket\) +TaskConnections/Exec +shop.1 +runs /bin/echo", await c.OkAsync("audit", "Exec"));

        // Without a majority, the session still reads.
        await c.Manager.KillAsync();
        Assert.Equal(1, (int?)(await CallAsync("Lists/Services"))["total"]);
        await c.ReturnAsync(c.Manager, managers: 2);
    }

    private async Task<JsonNode> CallAsync(string method, string request = "{}") => JsonNode.Parse((await Shell.RunAsync(
        "curl", ["--noproxy", "*", $"http://127.0.0.1:{_port}/api/v1/{method}", "--oauth2-bearer", _token, "--json", request])).Ok)!;
}
