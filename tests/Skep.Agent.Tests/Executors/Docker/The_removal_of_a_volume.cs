using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Api;
using Skep.TestEngine;
using static Skep.Agent.Tests.Executors.Docker.DockerRun;

namespace Skep.Agent.Tests.Executors.Docker;

[Needs(Need.Docker)]
public sealed class The_removal_of_a_volume(EngineFixture fixture)
{
    private readonly string _volume = Ids.New();

    [Fact]
    public async Task Waits_for_the_container_of_a_task_that_is_being_removed()
    {
        DockerEngine engine = await fixture.GetAsync();
        await using var node = new DockerRun(engine);
        IController task = await StartUserAsync(node);

        Task removal = node.Executor.Volumes!.RemoveAsync(_volume, Within());
        await task.ShutdownAsync(Within());
        await Poll.UntilAsync("the task is removed", () => TryRemoveAsync(task));
        await removal;

        Assert.Equal(404, await engine.SendAsync(HttpMethod.Get, $"/volumes/{_volume}"));
    }

    [Fact]
    public async Task Fails_and_leaves_an_ended_container_of_another_owner_alone()
    {
        DockerEngine engine = await fixture.GetAsync();
        await using var node = new DockerRun(engine);
        await using var other = new DockerRun(engine);
        await (await StartUserAsync(other)).ShutdownAsync(Within());

        TaskTemporaryException refusal = await Assert.ThrowsAsync<TaskTemporaryException>(
            () => node.Executor.Volumes!.RemoveAsync(_volume, Within(TimeSpan.FromSeconds(20))));

        Assert.Contains("volume is in use", refusal.Message, StringComparison.Ordinal);
    }

    // Both removals delete the ended container. The engine refuses the second one meanwhile, and the agent repeats it.
    private static async Task<bool> TryRemoveAsync(IController task)
    {
        try
        {
            await task.RemoveAsync(Within());
            return true;
        }
        catch (TaskTemporaryException e) when (e.Message.Contains("is already in progress", StringComparison.Ordinal))
        {
            return false;
        }
    }

    private async Task<IController> StartUserAsync(DockerRun node)
    {
        var mount = new Mount { Type = Mount.Types.Type.Volume, Source = _volume, Target = "/data" };
        IController controller = node.Controller(Shell("sleep 1000", t => t.Spec.Container.Mounts.Add(mount)));
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());
        return controller;
    }
}
