using System.Net;
using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Agent.Executors.Docker;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using static Skep.Agent.Tests.Executors.Docker.DockerRun;

namespace Skep.Agent.Tests.Executors.Docker;

public sealed class Containers_that_use_built_in_services : IAsyncLifetime
{
    private static readonly IPAddress Address = IPAddress.Parse("172.17.0.2");

    private FakeEngine _engine = null!;
    private DockerExecutor _executor = null!;

    public async ValueTask InitializeAsync()
    {
        _engine = await FakeEngine.StartAsync();
        _engine.Making = static container =>
            container["NetworkSettings"] = JsonNode.Parse($$"""{"Networks": {"bridge": {"IPAddress": "{{Address}}"} } }""");
        _executor = (DockerExecutor)_engine.NewLife();
    }

    public ValueTask DisposeAsync() => _engine.DisposeAsync();

    [Fact]
    public async Task Get_the_names_of_the_services_that_they_use()
    {
        SwarmTask task = Using("Coordination");
        await StartAsync(task);

        Assert.Equal(
            """["coordination.skep.internal:169.254.64.3"]""",
            _engine.Containers[ObjectNames.Of(task)]["HostConfig"]!["ExtraHosts"]!.ToJsonString());
        Assert.Empty(BuiltInHosts.Of(NewTask()));
    }

    [Theory]
    [InlineData(true, "10.0.1.1")]
    [InlineData(false, "169.254.64.3")]
    public void Get_their_gateway_if_all_their_networks_are_internal(bool isSecondInternal, string address)
    {
        SwarmTask task = Using("streams");
        task.Networks.Add([Attachment(1, isInternal: true), Attachment(2, isSecondInternal)]);

        Assert.Equal([$"streams.skep.internal:{address}"], BuiltInHosts.Of(task));
    }

    [Fact]
    public async Task Are_found_by_address_as_soon_as_they_start_and_after_a_restart_of_the_agent()
    {
        SwarmTask task = Using("streams");
        IController controller = _executor.CreateController(task, new Given());
        Assert.Null(await FindAsync());

        await controller.PrepareAsync(Within());
        Assert.Null(await FindAsync());
        await controller.StartAsync(Within());
        Assert.Equal(task.Id, await FindAsync());

        _executor = (DockerExecutor)_engine.NewLife();
        controller = _executor.CreateController(task, new Given());
        Assert.Equal(task.Id, await FindAsync());
        Skep.V1.RelayClient listed = Assert.Single((await _executor.BuiltInClients.ListAsync(Within())).Clients);
        Assert.Equal(("streams", $"{Address}"), (Assert.Single(listed.Services), Assert.Single(listed.Addresses)));
        await controller.DisposeAsync();
        Assert.Null(await FindAsync());
        Assert.Empty((await _executor.BuiltInClients.ListAsync(Within())).Clients);
    }

    [Theory]
    [InlineData("""{"Status": "removing", "Running": false, "StartedAt": "0001-01-01T00:00:00Z"}""")]
    [InlineData("""{"Status": "running", "Running": true}""")]
    public async Task Are_found_whatever_a_scan_has_seen_before_their_start(string earlyState)
    {
        SwarmTask task = Using("streams");
        IController controller = _executor.CreateController(task, new Given());
        await controller.PrepareAsync(Within());
        JsonNode container = _engine.Containers[ObjectNames.Of(task)];
        (JsonNode state, JsonNode networks) = (container["State"]!.DeepClone(), container["NetworkSettings"]!.DeepClone());
        container["State"] = JsonNode.Parse(earlyState);
        container["NetworkSettings"] = JsonNode.Parse("""{"Networks": {"other": {"IPAddress": "10.0.2.5"} } }""");
        await _executor.BuiltInClients.ListAsync(Within());
        (container["State"], container["NetworkSettings"]) = (state, networks);

        await controller.StartAsync(Within());

        Assert.Equal(task.Id, await FindAsync());
    }

    [Fact]
    public async Task Are_not_found_if_their_label_was_not_admitted()
    {
        IController controller = _executor.CreateController(new(Using("streams")) { SpecVersion = new() { Index = 7 } }, new Given());
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());

        Assert.Null(await FindAsync());
    }

    [Fact]
    public async Task Lose_their_address_when_they_end_even_if_no_event_reports_it()
    {
        SwarmTask first = Using("streams"), unlabeled = NewTask(), third = Using("coordination");
        await StartAsync(first);
        Assert.Equal(first.Id, await FindAsync());

        _engine.End(first, 0);
        await StartAsync(unlabeled);
        Assert.Null(await FindAsync());

        _engine.End(unlabeled, 0);
        await StartAsync(third);
        Assert.Equal(third.Id, await FindAsync());
    }

    [Fact]
    public async Task Are_not_trusted_while_the_engine_does_not_respond()
    {
        await StartAsync(Using("streams"));
        Assert.NotNull(await FindAsync());

        _engine.LosesAnswersTo = "/json";

        await Assert.ThrowsAsync<TaskTemporaryException>(FindAsync);
    }

    private static SwarmTask Using(string services) => NewTask(task =>
    {
        task.ServiceAnnotations.Labels["skep.uses"] = services;
        task.SpecVersion = LabelLevel.Record(1, SkepLabels.Level);
    });

    private static NetworkAttachment Attachment(int number, bool isInternal) => new()
    {
        Addresses = { $"10.0.{number}.5/24" },
        Network = new()
        {
            Id = $"n{number}",
            Spec = new() { Internal = isInternal },
            DriverState = new() { Name = OverlayNetworks.Driver, Options = { [OverlayNetworks.VxlanOption] = $"{5000 + number}" } },
            Ipam = new() { Configs = { new IPAMConfig { Subnet = $"10.0.{number}.0/24", Gateway = $"10.0.{number}.1" } } },
        },
    };

    private async Task StartAsync(SwarmTask task)
    {
        IController controller = _executor.CreateController(task, new Given());
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());
    }

    private async Task<string?> FindAsync() => (await _executor.BuiltInClients.FindAsync(Address, Within()))?.TaskId;
}
