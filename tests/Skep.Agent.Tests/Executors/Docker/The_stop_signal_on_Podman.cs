using Skep.Agent.Executors;
using Skep.Api;
using static Skep.Agent.Tests.Executors.Docker.DockerRun;

namespace Skep.Agent.Tests.Executors.Docker;

public sealed class The_stop_signal_on_Podman
{
    [Theory]
    [InlineData("4.3.1", true, "SIGKILL", "kill?signal=SIGUSR1")]
    [InlineData("4.3.1", false, "SIGUSR1", "stop?t=1")]
    [InlineData("5.4.2", true, "SIGUSR1", "stop?t=1")]
    public async Task Is_sent_only_by_the_node_if_a_stop_could_make_a_job_complete(
        string version, bool isJob, string signalOfEngine, string stopOfNode)
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        engine.Podman = version;
        SwarmTask task = NewTask();
        (task.JobIteration, task.Spec.Container.StopSignal) = (isJob ? new() : null, "SIGUSR1");
        IController first = engine.NewLife().CreateController(task, new Given());
        await first.PrepareAsync(Within());
        await first.StartAsync(Within());

        await engine.NewLife().CreateController(task, new Given()).ShutdownAsync(Within());

        Assert.Equal(signalOfEngine, (string?)engine.Containers[ObjectNames.Of(task)]["Config"]!["StopSignal"]);
        Assert.Equal(stopOfNode, engine.Asked[^1]);
    }
}
