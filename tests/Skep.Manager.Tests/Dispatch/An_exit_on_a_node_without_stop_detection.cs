using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Dispatch.Writing;
using TaskStatus = Docker.Swarmkit.V1.TaskStatus;

namespace Skep.Manager.Tests.Dispatch;

/// <summary>The task was created, and has started, at second 100.</summary>
public sealed class An_exit_on_a_node_without_stop_detection
{
    private const string DockerEngine = "", Finished = "finished", Uncertain = "uncertain", Failed = "failed";

    [Theory]
    [InlineData(DockerEngine, false, false, 0, 400, Finished)]
    [InlineData(DockerEngine, false, false, 395, 400, Uncertain)]
    [InlineData(DockerEngine, true, false, 395, 400, Uncertain)]
    [InlineData(DockerEngine, true, false, 200, 400, Finished)]
    [InlineData(DockerEngine, true, false, 90, 105, Finished)]
    [InlineData("0.3.0", false, false, 0, 105, Finished)]
    [InlineData("0.3.0", false, false, 0, 400, Uncertain)]
    [InlineData("0.3.0", false, true, 0, 400, Failed)]
    [InlineData("0.3.0", true, false, 0, 400, Finished)]
    [InlineData("0.3.0", true, true, 0, 400, Uncertain)]
    [InlineData("0.4.0", false, true, 395, 400, Finished)]
    public void Is_judged_by_its_circumstances(string release, bool isJob, bool wasEngineDown, int connectedAt, int now, string expected)
    {
        var node = new Node { Description = new() { Engine = new() } };
        if (release != DockerEngine)
        {
            node.Description.Engine.Labels[SkepMark.EngineLabel] = release;
        }
        SwarmTask task = Running();
        task.JobIteration = isJob ? new() : null;
        task.Status.Err = wasEngineDown ? TaskErrors.EngineUnresponsive("/run/docker.sock", "refused") : "";

        TaskStatus judged = UncertainExits.Judge(task, new() { State = TaskState.Complete }, node, At(connectedAt), At(now));

        Assert.Equal(expected == Failed ? TaskState.Failed : TaskState.Complete, judged.State);
        Assert.Equal(expected == Uncertain, TaskErrors.IsUncertainExit(judged));
    }

    [Theory]
    [InlineData("4.3.1", 400, true)]
    [InlineData("4.3.1", 105, false)]
    [InlineData("5.4.2", 400, false)]
    public void Is_uncertain_for_a_server_on_Podman_4(string version, int now, bool isUncertain)
    {
        var node = new Node { Description = new() { Engine = new() { EngineVersion = version } } };
        node.Description.Engine.Labels[SkepMark.EngineLabel] = "0.4.0";
        node.Description.Engine.Labels[NodeTraits.PodmanLabel] = "true";

        TaskStatus judged = UncertainExits.Judge(Running(), new() { State = TaskState.Complete }, node, At(now - 1), At(now));

        Assert.Equal(isUncertain, TaskErrors.IsUncertainExit(judged));
    }

    [Fact]
    public async Task Stays_uncertain_when_the_node_repeats_its_report()
    {
        await using DispatchFixture f = await DispatchFixture.StartedAsync("n1");
        await f.Store.UpdateAsync(static tx => tx.Create(Running()));
        f.Pass(1);
        string session = await f.RegisterAsync("n1");

        await f.ReportAsync("n1", session, "t", TaskState.Complete, "finished");
        await f.ReportAsync("n1", session, "t", TaskState.Complete, "finished");

        Assert.True(TaskErrors.IsUncertainExit(f.Store.Read(static view => view.Get<SwarmTask>("t"))!.Status));
    }

    private static DateTimeOffset At(int second) => DateTimeOffset.UnixEpoch.AddSeconds(second);

    private static SwarmTask Running() => new()
    {
        Id = "t",
        NodeId = "n1",
        Meta = new() { CreatedAt = At(100).ToTimestamp() },
        Spec = new() { Container = new() },
        Status = new() { State = TaskState.Running, AppliedAt = At(100).ToTimestamp() },
    };
}
