using System.Text;
using Microsoft.Playwright;
using Skep.Acceptance.Browser;
using Skep.TestEngine;

namespace Skep.Acceptance.ConsoleAccess;

public sealed class Ways_into_the_console
{
    [Fact]
    public async Task Swarmctl_brings_it_over_ssh_from_a_manager_that_serves_none()
    {
        ConsoleTab.Need();
        Assert.SkipWhen(SshServer.WhyNot is not null, SshServer.WhyNot ?? "");
        await using SkepCluster c = await SkepCluster.StartAsync(workers: 0);
        await using SshServer ssh = await SshServer.StartAsync(Programs.Directory);
        Assert.Contains("no manager runs with --console", (await c.CtlAsync("console", "--link")).Errors);

        using var console = new Following(
            Programs.Swarmctl, ssh.Variables, "--socket", $"ssh://root@127.0.0.1:{ssh.Port}{c.Socket}", "console");
        await Wait.Until("swarmctl prints a link", () => console.Text.Contains("#link=", StringComparison.Ordinal));
        await using ConsoleTab tab = await ConsoleTab.OpenAsync(console.Text.Trim());

        await tab.FollowAsync("Configs");
        _ = (await c.CtlWithInputAsync("hello", "config", "create", "greeting")).Ok;
        await tab.ShowsAsync("greeting");
    }

    [Fact]
    public async Task A_real_provider_of_OpenID_Connect_logs_in_users_who_have_a_role()
    {
        const string Secret = "s3cr:t+/=";
        string clients = Path.Combine(Repository.Root, "tests/Skep.Acceptance/ConsoleAccess/clients");
        ConsoleTab.Need();
        Assert.SkipUnless(Directory.Exists(Path.Combine(clients, "node_modules")), "./test installs oidc-provider");
        (int port, int issuer) = (Ports.Free(), Ports.Free());
        using var provider = new Following(
            "node", [], Path.Combine(clients, "provider.mjs"), $"{issuer}", $"http://127.0.0.1:{port}/login/openid/done", Secret);
        await using var c = new SkepCluster();
        string file = Path.Combine(c.Directory, "secret");
        await File.WriteAllTextAsync(file, Secret + "\r\n", Encoding.Unicode);
        await c.FoundAsync(
            "--console", $"{port}", "--console-openid-issuer", $"http://127.0.0.1:{issuer}",
            "--console-openid-client", "skep", "--console-openid-secret-file", file);
        await Wait.Until("the provider listens", () => provider.Text.Contains("listening", StringComparison.Ordinal));
        await using ConsoleTab tab = await ConsoleTab.OpenAsync($"http://localhost:{port}");
        ILocator logIn = tab.Page.Locator("a[href$='/login/openid']");

        await logIn.ClickAsync();
        await tab.ShowsAsync("ann@example.com has no role");

        await c.OkAsync("user", "add", "ann@example.com", "--for", "console");
        await c.OkAsync("user", "role", "ann@example.com", "viewer");
        await logIn.ClickAsync();
        await tab.Heading("Cluster").WaitForAsync();
        Assert.Matches(@"ann@example.com +Logins/LogIn", await c.OkAsync("audit"));
    }

    [Fact]
    public async Task Beyond_the_loopback_it_has_TLS_that_the_clusters_root_verifies()
    {
        await using var c = new SkepCluster();
        Daemon manager = c.AddIn(
            ["unshare", "--net", "sh", "-c", "ip link set lo up && ip address add 192.0.2.1/32 dev lo && exec \"$@\"", "sh"],
            "node-1", "--listen-control-api", c.Socket, "--listen-remote-api", c.Address, "--console", "192.0.2.1:8443").Start();
        await Wait.Until("it logs its link", () => manager.Log.Contains("https://192.0.2.1:8443/#setup=", StringComparison.Ordinal));
        string[] curl = ["--net", "--target", $"{manager.Pid}", "curl", "--fail", "--noproxy", "*"];
        string root = Path.Combine(manager.StateDirectory, "certificates", "swarm-root-ca.crt");

        Said secured = await Shell.RunAsync("nsenter", [.. curl, "--cacert", root, "https://192.0.2.1:8443/api/v1/methods"]);
        Said plain = await Shell.RunAsync("nsenter", [.. curl, "http://192.0.2.1:8443/api/v1/methods"]);

        Assert.Contains("Control/CreateService", secured.Ok);
        Assert.NotEqual(0, plain.Exit);
    }
}
