using Grpc.Core;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Connection;

public sealed class A_write_during_an_election : IAsyncLifetime
{
    private readonly FakeManager _manager = new();

    public async ValueTask InitializeAsync()
    {
        _manager.Control.AddNodes().AddCluster().AddService(0, "3.0.7", "");
        _manager.Control.LoseAnswer();
        await _manager.StartAsync();
    }

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Theory]
    [InlineData("service create --name web --image web:1")]
    [InlineData("network create --name back")]
    [InlineData("service rm redis")]
    public async Task Goes_to_the_next_leader(string command)
    {
        (await _manager.RunAsync(command.Split(' '))).Succeeds();

        Assert.Equal([_manager.Control.Changes[0], _manager.Control.Changes[0]], _manager.Control.Changes);
    }

    [Fact]
    public async Task Succeeds_if_its_first_attempt_has_removed_the_object()
    {
        _manager.Control.OnLostAnswer = () => _manager.Control.Refusal = new(StatusCode.NotFound, "service not found");

        (await _manager.RunAsync("service", "rm", "redis")).Succeeds();
    }

    [Fact]
    public async Task Does_not_take_an_object_with_its_name_for_its_own()
    {
        _manager.Control.OnLostAnswer = () => _manager.Control.Refusal = new(StatusCode.AlreadyExists, "the name is in use");

        (await _manager.RunAsync("network", "create", "--name", "back"))
            .Fails("it is not known whether the command was committed. A second attempt failed: the name is in use");
    }
}
