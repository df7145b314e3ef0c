using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Skep.Acceptance.Streams;
using Skep.V1;

namespace Skep.Acceptance.ConsoleAccess;

/// <summary>A released manager with a broker, and a manager of this build. Each has a console, and they take turns as the leader.</summary>
public sealed class Users_of_two_releases
{
    private const string Password = "correct horse";

    private readonly int _oldPort = Ports.Free(), _newPort = Ports.Free();

    [Fact]
    public async Task Keep_their_passwords_and_each_call_is_checked_and_audited_once()
    {
        await using var c = new SkepCluster { Program = Release.V0_2.Swarmd };
        await c.FoundAsync(["--console", $"{_oldPort}", .. Brokers.Flags()]);
        await Wait.Until("the audit log starts", () => c.Manager.Log.Contains("#setup=", StringComparison.Ordinal));
        await Wait.Until("streams has a leader", async () => (await AddAsync(c, "ann")).Exit == 0, c.LogsAsync);
        _ = (await AddAsync(c, "bob")).Ok;
        await c.OkAsync("user", "role", "ann", "administrator");
        await c.OkAsync("streams", "allow", "bob", "read", "orders");
        c.Program = Programs.Swarmd;
        Daemon old = c.Manager, current = c.JoinManager("node-2", await c.ManagerTokenAsync(), "--console", $"{_newPort}");
        await c.ReachableAsync(2);

        await CallsAreAdmittedOnceAsync(c, _newPort, current, "alpha");
        await StacksAreUnimplementedAsync();
        await LeadAsync(c, current, old);
        await CallsAreAdmittedOnceAsync(c, _oldPort, current, "beta");

        await c.OkAsync("user", "rm", "bob");
        _ = (await AddAsync(c, "eve")).Ok;
        await LogsInToStreamsAsync(c, "ann");
        await LeadAsync(c, old, current);
        Assert.Matches(@"ann +administrator *\neve +no role *\n$", await c.OkAsync("user", "ls"));
        await LogsInToStreamsAsync(c, "eve");
        await c.OkAsync("user", "rm", "eve");

        await LeadAsync(c, current, old);
        _ = (await AddAsync(c, "bob")).Ok;
        Assert.Matches(@"ann +administrator *\nbob +no role *\n$", await c.OkAsync("user", "ls"));
        Assert.DoesNotContain("orders", await c.OkAsync("streams", "rights"), StringComparison.Ordinal);
    }

    private static Task<Said> AddAsync(SkepCluster c, string name) =>
        c.CtlWithInputAsync(Password, "user", "add", name, "--password-file", "-");

    private static Task LogsInToStreamsAsync(SkepCluster c, string name) => Wait.Until(
        $"{name} logs in to the released broker",
        async () => (await c.CtlWithInputAsync(
            Password, "streams", "ls", "--server", Brokers.AddressOf(c.Manager), "--user", name, "--password-file", "-")).Exit == 0,
        c.LogsAsync);

    // A leader that stops hands over to the other manager.
    private static async Task LeadAsync(SkepCluster c, Daemon next, Daemon other)
    {
        while (await c.LeaderAsync() != next)
        {
            other.Signal(Posix.Terminate);
            await other.EndedAsync();
            await c.ReturnAsync(other, managers: 2);
        }
        await Wait.Until("it leads streams too", async () => (await c.CtlAsync("user", "rm", "nobody")).Errors.Contains("no user"));
    }

    // The pages recognize a released leader by this code.
    private async Task StacksAreUnimplementedAsync()
    {
        string token = await LogInAsync(_newPort);
        Assert.Equal("Unimplemented", (string?)(await CallAsync(_newPort, token, "Stacks/List", "{}"))["code"]);
    }

    private static async Task CallsAreAdmittedOnceAsync(SkepCluster c, int port, Daemon current, string config)
    {
        string token = await LogInAsync(port);
        await CallAsync(port, token, "Control/CreateConfig", $$"""{"spec": {"annotations": {"name": "{{config}}"}, "data": "aGk="} }""");
        JsonNode demoted = await CallAsync(port, token, "People/SetRole", """{"name": "ann", "grant": {"role": "VIEWER"}}""");

        // The headers of a console mean nothing from other clients of the control socket.
        using GrpcChannel socket = SkepCluster.ChannelTo(current.Socket);
        await new Docker.Swarmkit.V1.Control.ControlClient(socket).CreateConfigAsync(
            new() { Spec = new() { Annotations = new() { Name = $"{config}-direct" }, Data = ByteString.CopyFromUtf8("hi") } },
            new Metadata { { "skep-audited", "yes" }, { "skep-session", token } });

        Assert.Equal("FailedPrecondition", (string?)demoted["code"]);
        Assert.Equal(
            [$"(control socket) {config}-direct", $"ann {config}"],
            (await new Audit.AuditClient(socket).ListAsync(new() { Search = config })).Entries.Select(static e => $"{e.Who} {e.Target}"));
    }

    // A manager that has just returned may not know the leader yet.
    private static async Task<string> LogInAsync(int port)
    {
        JsonNode login = null!;
        await Wait.Until("the console reaches the leader", async () =>
        {
            login = await CallAsync(port, "none", "Logins/LogIn", $$"""{"name": "ann", "password": "{{Password}}"}""");
            return (string?)login["code"] != "Unavailable";
        });
        Assert.True(login["token"] is not null, login.ToJsonString());
        return (string)login["token"]!;
    }

    private static async Task<JsonNode> CallAsync(int port, string token, string method, string request) => JsonNode.Parse(
        (await Shell.RunAsync(
            "curl", ["--noproxy", "*", $"http://127.0.0.1:{port}/api/v1/{method}", "--oauth2-bearer", token, "--json", request])).Ok)!;
}
