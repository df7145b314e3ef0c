using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using static Skep.Agent.Tests.Executors.Docker.DockerRun;

namespace Skep.Agent.Tests.Executors.Docker;

/// <summary>Like the fake, it lists a container as running after its exit.</summary>
public sealed class An_engine_with_a_full_disk
{
    [Fact]
    public async Task Does_not_keep_a_volume_in_use_for_a_container_that_has_exited()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        IExecutor executor = engine.NewLife();
        SwarmTask task = NewTask();
        IController controller = executor.CreateController(task, new Given());
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());
        IOException refusal = await Assert.ThrowsAsync<IOException>(() => executor.Volumes!.CheckUnusedAsync("data", Within()));
        Assert.Contains("is running with volume data", refusal.Message, StringComparison.Ordinal);
        await executor.Volumes!.RemoveAsync("data", Within());
        Assert.Single(engine.Containers);

        engine.End(task, exitCode: 0);

        await executor.Volumes.CheckUnusedAsync("data", Within());
        await executor.Volumes.RemoveAsync("data", Within());
        Assert.Empty(engine.Containers);
    }
}
