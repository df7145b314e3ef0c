using System.Text.Json;
using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Routes;

public sealed partial class Commands_for_routes : IAsyncLifetime
{
    private static readonly RouteRow Shop = new()
    {
        ServiceName = "web",
        Route = new() { Host = "shop.example.com", Path = "/api", Port = 80 },
        ServingTasks = 2,
        Certificate = new()
        {
            Host = "shop.example.com",
            Source = SiteCertificateStatus.Types.Source.Acme,
            Issuer = "Test\u001bCA",
            NotAfter = Timestamp.FromDateTimeOffset(RedisCluster.Start.AddDays(3)),
        },
        Traffic = new() { RequestsPerSecond = 120.4, ErrorsPerSecond = 0.05, P99Seconds = 0.0125 },
    };

    private readonly FakeManager _manager = new() { Routes = { Refusal = StatusCode.OK } };

    private RoutingSettings Settings => _manager.Routes.Settings;

    public async ValueTask InitializeAsync()
    {
        _manager.Control.AddNodes().AddCluster();
        await _manager.StartAsync();
    }

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Fact]
    public async Task List_each_route_on_one_line_and_warn_if_there_is_no_router()
    {
        _manager.Routes.Rows.Routes.Add(
            [Shop, new() { ServiceName = "old", Route = new() { Path = "/", Port = 81 }, Problem = "no\ntask" }]);

        CommandResult text = await RunAsync("route ls"), json = await RunAsync("route ls --format json");

        Assert.Equal(
            ["shop.example.com/api|web|80|2|ACME, expires 3 days from now|120|0.05|12.5 ms|", "*|old|81|0|-|0|0|-|no task", ""],
            Columns(text).Split('\n')[2..]);
        Assert.StartsWith("Warning: no router is connected", text.Errors, StringComparison.Ordinal);
        Assert.Equal("web", JsonElement.Parse(json.Succeeds().Output)[0].GetProperty("service_name").GetString());
    }

    [Theory]
    [InlineData("Shop.Example.COM.", "shop.example.com")]
    [InlineData("HTTPS://ann:secret@shop.example.com:8443/a@b?c", "shop.example.com")]
    [InlineData("shop.example.com/login?next=https://other.example.com", "shop.example.com")]
    [InlineData("*.example.com", "*.example.com")]
    [InlineData("*", "")]
    public async Task Explain_the_host_of_a_name_or_URL(string given, string host)
    {
        _manager.Routes.Explanation.Healthy = true;

        (await RunAsync($"route why {given}")).Succeeds();

        Assert.Equal(host, _manager.Routes.Explained);
    }

    [Fact]
    public async Task Explain_a_host_with_problems_in_printable_text_and_fail()
    {
        _manager.Routes.Explanation = new()
        {
            Summary = "shop.example.com is not served",
            Problems = { "the authority said\u001b[2J" },
            Routes = { Shop },
            Tasks = { new ExplainRouteResponse.Types.Task { Name = "web.1", Hostname = "node-2", Problem = "refused" } },
            Routers = { new ExplainRouteResponse.Types.Router { Hostname = "node-1", HttpAddress = ":80", HttpsAddress = ":443" } },
        };

        CommandResult text = await RunAsync("route why shop.example.com");
        CommandResult json = await RunAsync("route why shop.example.com --format json");

        Assert.StartsWith("shop.example.com is not served\n  → the authority said [2J\n", text.Output, StringComparison.Ordinal);
        Assert.Superset(
            new HashSet<string> { "Issuer|: Test CA", "web.1|node-2|no|refused", "node-1|:80|:443|" },
            Columns(text).Split('\n').ToHashSet());
        Assert.Equal(1, JsonElement.Parse(json.Output).GetProperty("problems").GetArrayLength());
        Assert.Equal((255, 255), (text.ExitCode, json.ExitCode));
    }

    [Fact]
    public async Task Renew_a_certificate_and_print_the_private_CA()
    {
        Assert.Equal("Host|: a.example\nCertificate|: pending\nProgress|: ordering\n", Columns(await RunAsync("route renew A.example")));
        Assert.Equal(FakeSiteCertificates.Pem, (await RunAsync("route ca")).Succeeds().Output);
        Assert.Equal(
            FakeSiteCertificates.Pem,
            JsonElement.Parse((await RunAsync("route ca --format json")).Output).GetProperty("certificate").GetString());

        _manager.SiteCertificates.Refusal = "rate\u001blimited";
        (await RunAsync("route renew a.example")).Fails("rate limited");
    }

    [Fact]
    public async Task Change_only_the_given_settings_even_if_another_change_comes_first_and_show_them()
    {
        await File.WriteAllTextAsync(
            Path.Combine(_manager.WorkingDirectory, "ca.pem"), FakeSiteCertificates.Pem, TestContext.Current.CancellationToken);
        _manager.Routes.Rival = static settings => settings.AcmeEmail = "ann@example.com";

        CommandResult result = await RunAsync(
            "cluster update default --acme-directory https://ca.test/dir --acme-ca ca.pem --console-host c.test --router-entry-points a,b");

        Assert.Equal(
            (0, "ACME is on: the cluster accepts the terms of service of ca.test on your behalf\n"), (result.ExitCode, result.Errors));
        Assert.Equal(FakeSiteCertificates.Pem, Settings.AcmeCa);
        Assert.EndsWith(
            """
            Routing settings:
              ACME directory: https://ca.test/dir
              ACME email: ann@example.com
              ACME server CA: custom
              Console host: c.test
              Entry points: a,b

            """,
            (await RunAsync("cluster inspect default")).Output,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("letsencrypt", "https://acme-v02.api.letsencrypt.org/directory", "")]
    [InlineData("letsencrypt-staging", "https://acme-staging-v02.api.letsencrypt.org/directory", "")]
    [InlineData("off", "", "private")]
    public async Task Know_directories_by_name_and_drop_a_CA_that_cannot_verify_them(string name, string url, string ca)
    {
        _manager.Routes.Settings = new() { AcmeDirectory = "https://ca.test/dir", AcmeCa = "private" };

        await RunAsync($"cluster update default --acme-directory {name}");

        Assert.Equal((url, ca), (Settings.AcmeDirectory, Settings.AcmeCa));
    }

    [Theory]
    [InlineData("cluster update default --acme-directory letsencrpyt", "expected an https URL")]
    [InlineData("cluster update default --acme-ca absent.pem", "invalid argument \"absent.pem\" for --acme-ca")]
    [InlineData("cluster update default --acme-ca /dev/null", "expected certificates in PEM format")]
    [InlineData("cluster update default --acme-ca /dev/zero", "the file exceeds")]
    [InlineData("cluster update default --console-host c.test --certexpiry soon", "--certexpiry")]
    [InlineData("cluster update other --console-host c.test", "not found")]
    [InlineData("route why a..b", "invalid host \"a..b\"")]
    public async Task Change_nothing_after_a_mistake(string line, string error)
    {
        CommandResult result = await RunAsync(line);

        Assert.Contains(error, result.Errors, StringComparison.Ordinal);
        Assert.Equal((255, 0ul, 0), (result.ExitCode, Settings.Version, _manager.Control.Changes.Count));
    }

    [Fact]
    public async Task Allow_a_worker_to_route_and_revoke_that()
    {
        Node worker = _manager.Control.Nodes.First(static n => n.ManagerStatus is null);
        worker.Role = NodeRole.Worker;
        (worker.Description.Engine ??= new()).Labels[RouterLabel.OfNode] = ":80";

        (await RunAsync($"node update {worker.Id} --allow-router")).Succeeds();
        (await RunAsync($"node update {worker.Id} --allow-router")).Succeeds();
        Assert.Equal([worker.Id], Settings.RouterNodeIds);
        Assert.Contains("Router|: allowed\n", Columns(await RunAsync($"node inspect {worker.Id}")), StringComparison.Ordinal);

        (await RunAsync($"node update {worker.Id} --allow-router=false --label-add a=b")).Succeeds();
        Assert.Contains("Router|: not allowed; run", Columns(await RunAsync($"node inspect {worker.Id}")), StringComparison.Ordinal);
        Assert.Single(_manager.Control.Changes);
    }

    [Theory]
    [InlineData(StatusCode.Unimplemented, "the managers do not support HTTP routes")]
    [InlineData(StatusCode.PermissionDenied, "refused")]
    public async Task Say_when_the_managers_refuse_them_and_still_inspect(StatusCode refusal, string error)
    {
        _manager.Routes.Refusal = refusal;

        foreach (string line in (string[])["route ls", "cluster update default --console-host c.test", "node update node-2 --allow-router"])
        {
            Assert.StartsWith($"Error: {error}", (await RunAsync(line)).Errors, StringComparison.Ordinal);
        }
        (await RunAsync("cluster inspect default")).Succeeds();
        (await RunAsync("node inspect node-2")).Succeeds();
    }

    private static string Columns(CommandResult result) => Gap().Replace(result.Output, "|");

    [GeneratedRegex(" {2,}")]
    private static partial Regex Gap();

    private Task<CommandResult> RunAsync(string line) => _manager.RunAsync(line.Split(' '));
}
