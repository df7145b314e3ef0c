using Swarmctl.Pipelines;
using Swarmctl.Tasks;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Tasks;

public sealed class Tasks_that_do_not_run : IAsyncLifetime
{
    private const string Newest = "rt0jblz40w9wdtfkdh6r8bzx8";

    private readonly FakeManager _manager = new();

    public async ValueTask InitializeAsync()
    {
        await _manager.StartAsync();
        _manager.Control.AddNodes().AddService(
            1, "3.0.5", $"{Newest} 1 3.0.5 RUNNING PREPARING 4 node-1\ndm9q5oamai18wukmlgy4ya2bd 1 3.0.5 SHUTDOWN REJECTED 9 node-1");
    }

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Theory]
    [InlineData("redis", $"task redis is not running: it is PREPARING; see 'swarmctl task why {Newest}'")]
    [InlineData("nothing", "task nothing not found")]
    public async Task Are_found_by_the_name_of_their_service(string name, string error) =>
        (await _manager.RunAsync("port-forward", name, "0:6379")).Fails(error);

    [Fact]
    public void Give_a_pipeline_their_last_error()
    {
        _manager.Control.Tasks[1].Status.Err = "no cgroups";

        Assert.Equal(
            "no task is running (last error: no cgroups); see swarmctl pipeline why visitors",
            InspectCommand.WhyNotRunning("visitors", _manager.Control.Tasks, new DownNodes([])));
    }
}
