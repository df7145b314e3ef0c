using Docker.Swarmkit.V1;
using Skep.Manager.Tests.Volumes;
using Skep.Manager.VolumeOperations;
using Skep.V1;

namespace Skep.Manager.Tests.StackBackups;

/// <summary>A stack has the volumes "rows" and "files", on different nodes.</summary>
[Slow]
[Collection<WithRealAgents>]
public sealed class The_plan_of_a_restore : StackWithBackups
{
    [Fact]
    public Task Warns_after_the_loss_of_a_node_that_the_other_data_goes_back_too() => TestThread.StartAsync(() =>
    {
        DeployAndBackUp();
        string lost = Cluster.Store.Read(static view => VolumeChecks.FindNode(view, "files"))!;
        Cluster.Change(lost, static node => node.Status.State = NodeStatus.Types.State.Down);

        SpecProblem warning = Assert.Single(RequestRestore().Plan.Warnings, IsAboutIntactData);

        Assert.EndsWith("stay under other names: rows", warning.Message);
    });

    [Fact]
    public Task Has_no_such_warning_if_nothing_is_lost() => TestThread.StartAsync(() =>
    {
        DeployAndBackUp();

        Assert.DoesNotContain(RequestRestore().Plan.Warnings, IsAboutIntactData);
    });

    protected override void Write()
    {
    }

    private protected override IVolumeSession Intercept(IVolumeSession session, VolumeSessionRequest request) => session;

    private static bool IsAboutIntactData(SpecProblem warning) =>
        warning.Message.StartsWith("data that is not lost", StringComparison.Ordinal);

    private void DeployAndBackUp()
    {
        Deploy([StormStack.WithVolume("db", "db:1", replicas: 1, "rows"), StormStack.WithVolume("web", "web:1", replicas: 1, "files")]);
        Run(2);
        Assert.Empty(Finish(BackUpStack()));
    }
}
