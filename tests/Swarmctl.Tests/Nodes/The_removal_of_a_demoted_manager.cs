using Docker.Swarmkit.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Nodes;

public sealed class The_removal_of_a_demoted_manager : IAsyncLifetime
{
    private readonly FakeManager _manager = new();
    private readonly Node _node = new()
    {
        Id = "lost",
        Role = NodeRole.Manager,
        Spec = new() { DesiredRole = NodeRole.Worker },
        ManagerStatus = new(),
    };

    public async ValueTask InitializeAsync()
    {
        _manager.Control.Nodes.Add(_node);
        await _manager.StartAsync();
    }

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Fact]
    public async Task Waits_until_it_has_left_the_managers()
    {
        _manager.Control.OnGetNode = () =>
        {
            Assert.Empty(_manager.Control.Changes);
            bool hasLeft = _manager.Clock.GetUtcNow() > RedisCluster.Start.AddSeconds(5);
            _node.ManagerStatus = hasLeft ? null : new();
            _manager.Clock.Advance(TimeSpan.FromSeconds(1));
        };

        (await RemoveAsync()).Succeeds();

        Assert.Null(_node.ManagerStatus);
        Assert.IsType<RemoveNodeRequest>(Assert.Single(_manager.Control.Changes));
    }

    [Fact]
    public async Task Gives_up_if_it_stays()
    {
        _manager.Control.OnGetNode = () => _manager.Clock.Advance(TimeSpan.FromSeconds(10));

        Assert.Contains("is still being demoted after 1m", (await RemoveAsync()).Errors);
        Assert.Empty(_manager.Control.Changes);
    }

    private Task<CommandResult> RemoveAsync() => _manager.RunAsync("node", "rm", "--force", _node.Id);
}
