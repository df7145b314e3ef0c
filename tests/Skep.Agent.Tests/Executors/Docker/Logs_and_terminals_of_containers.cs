using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Api;
using Skep.V1;
using static Skep.Agent.Tests.Executors.Docker.DockerRun;

namespace Skep.Agent.Tests.Executors.Docker;

[Needs(Need.Docker)]
public sealed class Logs_and_terminals_of_containers(EngineFixture fixture)
{
    [Fact]
    public async Task A_log_is_rotated_unless_the_service_names_a_log_driver()
    {
        await using var run = new DockerRun(await fixture.GetAsync());
        async Task<string> OptionsAsync(Driver? driver)
        {
            SwarmTask task = NewTask(t => t.Spec.LogDriver = driver, "true");
            await run.Controller(task).PrepareAsync(Within());
            JsonElement container = await run.Engine.GetAsync($"/containers/{ObjectNames.Of(task)}/json");
            return container.GetProperty("HostConfig").GetProperty("LogConfig").GetProperty("Config").GetRawText();
        }

        Assert.Equal("""{"max-file":"3","max-size":"10m"}""", await OptionsAsync(null));
        Assert.Equal("""{"max-file":"3","max-size":"10m"}""", await OptionsAsync(null));
        Assert.Equal("{}", await OptionsAsync(new() { Name = "json-file" }));
    }

    [Theory]
    [InlineData("""{"Type":"json-file","Config":{"max-size":"1g"}}""", "create create", null)]
    [InlineData("""{"Type":"journald","Config":{}}""", "create create", null)]
    [InlineData("""{"Type":"json-file","Config":{}}""", "create remove create create", "10m")]
    public async Task The_engines_own_default_applies_unless_it_is_an_unlimited_file(string configured, string requests, string? maxSize)
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        engine.Making = container => container["HostConfig"]!["LogConfig"] = JsonNode.Parse(configured);
        IExecutor node = engine.NewLife();

        await node.CreateController(NewTask(), new Given()).PrepareAsync(Within());
        await node.CreateController(NewTask(), new Given()).PrepareAsync(Within());

        Assert.Equal(requests, string.Join(' ', engine.Asked.Where(static a => a != "pull")));
        Assert.All(
            engine.Containers.Values,
            c => Assert.Equal(maxSize, (string?)c["Config"]!["HostConfig"]!["LogConfig"]?["Config"]?["max-size"]));
    }

    [Fact]
    public async Task A_command_that_ends_before_its_terminal_is_resized_has_its_output_and_exit_code()
    {
        await using var run = new DockerRun(await fixture.GetAsync());
        IController controller = run.Controller(NewTask(null, "sleep", "1000"));
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());
        var size = new TerminalSize { Columns = 80, Rows = 24 };
        var output = new StringBuilder();

        await using IExecProcess command = await ((IExecController)controller).ExecAsync(
            new ExecRequest { Command = { "echo", "hello" }, Terminal = size }, Within());
        int exitCode = await command.ReadAsync(
            (_, piece) =>
            {
                output.Append(Encoding.UTF8.GetString(piece.Span));
                return ValueTask.CompletedTask;
            },
            Within());
        await command.ResizeAsync(size, Within());

        Assert.Equal((0, "hello\r\n"), (exitCode, output.ToString()));
    }
}
