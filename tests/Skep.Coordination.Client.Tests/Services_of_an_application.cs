using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Skep.Coordination.Client.Services;
using Skep.Coordination.Client.Tests.Infrastructure;
using Skep.Jute;

namespace Skep.Coordination.Client.Tests;

public sealed class Services_of_an_application
{
    [Fact]
    public void Settings_are_read_by_their_names()
    {
        CoordinationClientOptions options = ConfiguredOptions.Read(Section(
            ("ConnectString", "a:1,b:2/app"),
            ("sessionTimeoutMs", "9000"),
            ("RenewSession", "false"),
            ("Tls", "true"),
            ("Auth:0", "digest:bee:honey"),
            ("Auth:1", "ip:")));
        Assert.Equal(["a:1", "b:2"], options.Servers);
        Assert.Equal(("/app", 9000, false), (options.Chroot, options.SessionTimeoutMs, options.RenewSession));
        Assert.NotNull(options.Tls);
        Assert.Equal(
            ["digest bee:honey", "ip "],
            options.Auth.Select(static a => $"{a.Scheme} {System.Text.Encoding.UTF8.GetString(a.Proof.Span)}"));
        Assert.True(ConfiguredOptions.Read(Section(("ConnectString", "a"))).RenewSession);
    }

    [Theory]
    [InlineData("ConnectString", "", "names no server")]
    [InlineData("SessionTimeoutMs", "10s", "Coordination:SessionTimeoutMs is '10s'; expected a positive integer")]
    [InlineData("RetryReads", "yes", "expected true or false")]
    [InlineData("SessionTimeout", "10", "unknown key Coordination:SessionTimeout; the client knows ConnectString")]
    [InlineData("Auth:0", "hunter2", "Coordination:Auth:0 is not valid")]
    public void The_error_names_an_invalid_setting(string key, string value, string reason)
    {
        FormatException refused = Assert.Throws<FormatException>(
            () => ConfiguredOptions.Read(Section(("ConnectString", "a"), (key, value))));
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_can_exist_before_any_server_runs_and_reports_itself_unhealthy()
    {
        await using ServiceProvider services = new ServiceCollection().AddSkepCoordination("127.0.0.1:1").BuildServiceProvider();
        CoordinationClient client = services.GetRequiredService<CoordinationClient>();
        Assert.Same(client, services.GetRequiredService<ICoordinationClient>());
        Assert.Equal(
            (HealthStatus.Unhealthy, "not connected to the coordination service: the client's state is Connecting"),
            await HealthAsync(client));
    }

    [Fact]
    public async Task Health_depends_on_a_servers_response()
    {
        var client = new FakeClient();
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(client)).Status);
        client.State = ConnectionState.ConnectedReadOnly;
        Assert.Equal(HealthStatus.Degraded, (await HealthAsync(client)).Status);
        client.Exists = static _ => null;
        Assert.Contains("chroot does not exist", (await HealthAsync(client)).Description, StringComparison.Ordinal);
        client.Exists = static _ => throw new ConnectionLossException();
        Assert.Equal(HealthStatus.Unhealthy, (await HealthAsync(client)).Status);
    }

    private static async Task<(HealthStatus Status, string? Description)> HealthAsync(ICoordinationClient client)
    {
        var check = new CoordinationHealthCheck(client);
        HealthCheckResult result = await check.CheckHealthAsync(
            new HealthCheckContext { Registration = new HealthCheckRegistration("coordination", check, null, null) });
        return (result.Status, result.Description);
    }

    private static IConfigurationSection Section(params (string Key, string Value)[] settings) => new ConfigurationBuilder()
        .AddInMemoryCollection(
            settings.GroupBy(static s => s.Key).Select(static s => KeyValuePair.Create($"Coordination:{s.Key}", (string?)s.Last().Value)))
        .Build().GetSection("Coordination");
}
