using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Agent.Tests.Support;

namespace Skep.Agent.Tests.Executors;

public sealed class CompositeRoutingTests
{
    private static readonly SwarmTask Image = new() { Id = "t", Spec = new TaskSpec { Container = new ContainerSpec { Image = "x" } } };

    [Fact]
    public async Task An_executor_that_does_not_respond_is_left_out_of_the_description()
    {
        var there = new FakeExecutor
        {
            Description = new NodeDescription
            {
                Engine = new EngineDescription { Plugins = { new PluginDescription { Type = "Runtime", Name = "process" } } },
            },
        };
        await using var composite = new CompositeExecutor([new Absent(), there]);
        NodeDescription description = await composite.DescribeAsync(CancellationToken.None);
        Assert.Empty(description.Engine.EngineVersion);
        Assert.Equal("process", Assert.Single(description.Engine.Plugins).Name);
    }

    [Fact]
    public async Task A_task_goes_to_the_executor_of_its_runtime()
    {
        (Absent? other, FakeExecutor? right) = (new Absent(), new FakeExecutor());
        await using var composite = new CompositeExecutor([other, right]);
        Assert.Same(right.Controllers.GetValueOrDefault("t") ?? composite.CreateController(Image, null!), right.Controllers["t"]);
    }

    [Fact]
    public async Task A_task_whose_runtime_has_no_executor_is_refused_with_the_reason()
    {
        await using var composite = new CompositeExecutor([]);
        Assert.Equal(
            "this node has no container engine to run images",
            Assert.Throws<TaskRejectedException>(() => composite.CreateController(Image, null!)).Message);
    }

    [Fact]
    public async Task Every_executor_searches_for_leftovers_and_repeats_a_failed_search()
    {
        var there = new FakeExecutor();
        await using var composite = new CompositeExecutor([new Absent(), there]);
        await Assert.ThrowsAsync<TaskTemporaryException>(
            () => composite.RemoveOrphansAsync(new HashSet<string> { "t" }, CancellationToken.None));
        Assert.Equal(["t"], there.Known!);
    }

    private sealed class Absent : IExecutor
    {
        public bool Handles(SwarmTask task) => false;

        public Task<NodeDescription> DescribeAsync(CancellationToken ct) => throw new TaskTemporaryException("away");

        public Task ConfigureAsync(Node node, CancellationToken ct) => Task.CompletedTask;

        public Task RemoveOrphansAsync(IReadOnlySet<string> knownTaskIds, CancellationToken ct) => throw new TaskTemporaryException("away");

        public IController CreateController(SwarmTask task, ITaskDependencies dependencies) =>
            throw new TaskRejectedException("not this one's");

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
