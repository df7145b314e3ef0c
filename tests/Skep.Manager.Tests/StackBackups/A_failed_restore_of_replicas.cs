using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Tests.Stacks;
using Skep.Manager.Tests.Volumes;
using Skep.Manager.VolumeOperations;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.Tests.StackBackups;

/// <summary>Three members on three nodes, with one backup of their stack.</summary>
[Slow]
[Collection<WithRealAgents>]
public sealed class A_failed_restore_of_replicas : StackWithBackups
{
    // The step that fails for the volumes with these names.
    private (StepAction Step, string[] Volumes) _failure = (StepAction.None, []);

    [Theory]
    [InlineData(StepAction.Fetch, "restored: data-1, data-3; not restored: data-2")]
    [InlineData(StepAction.Activate, "restored: data-1, data-3; unknown: data-2")]
    public Task Cannot_be_abandoned_while_the_members_have_different_data(StepAction step, string states) => TestThread.StartAsync(() =>
    {
        DeployAndBackUp();
        FailRestore(step, "data-2");

        Assert.Contains($"have different data ({states})", Refused(Abandon));

        FailRestore(StepAction.Fetch, "data-1", "data-2", "data-3");
        Assert.Contains($"have different data ({states})", Refused(Abandon));
        string refusal = Refused(() => Await(Stacks.Start(new() { Name = Shop.Name }, StackCluster.Call)));
        Assert.Contains("restored only in part", refusal);
        Assert.DoesNotContain("--abandon", refusal);
        string member = Cluster.Store.Read(static view => view.List<Service>().Single().Spec.Annotations.Name);
        Assert.Contains(Why(member).Reasons, static reason => reason.Summary == "it is stopped until the restore of its stack completes");
    });

    [Fact]
    public Task Can_be_abandoned_once_the_other_data_is_released() => TestThread.StartAsync(() =>
    {
        DeployAndBackUp();
        FailRestore(StepAction.Fetch, "data-2");

        Await(Volumes.Release(new() { Name = "data-2" }, StackCluster.Call));

        Assert.Equal(Shop.Name, Abandon().Stack);
    });

    [Fact]
    public Task Stays_listed_as_failed_but_is_no_problem_after_it_was_abandoned() => TestThread.StartAsync(() =>
    {
        DeployAndBackUp();
        FailRestore(StepAction.Fetch, "data-2");
        Await(Volumes.Release(new() { Name = "data-2" }, StackCluster.Call));

        Abandon();

        Assert.Equal(VolumeOperation.Types.State.Failed, Leader.List().Last(static operation => operation.IsOfStack()).State);
        Assert.DoesNotContain(Problems, static problem => problem.StartsWith("the restore of stack shop failed", StringComparison.Ordinal));
    });

    protected override void Write()
    {
    }

    private protected override IVolumeSession Intercept(IVolumeSession session, VolumeSessionRequest request) =>
        _failure.Volumes.Contains(request.Volume) ? new FailingSession(session, _failure.Step) : session;

    private void DeployAndBackUp()
    {
        DeployMembers();
        Assert.Empty(Finish(BackUpStack()));
    }

    private void FailRestore(StepAction step, params string[] volumes)
    {
        _failure = (step, volumes);
        Assert.Contains("the disk is gone", Finish(RestoreStack()));
    }

    private IncompleteRestore Abandon() => Await(Backups.AbandonRestore(new() { Name = Shop.Name }, StackCluster.Call));

    private sealed class FailingSession(IVolumeSession session, StepAction failing) : IVolumeSession
    {
        public Task<VolumeStepResult> RunAsync(VolumeStep step, DataSource? input, DataSink? output, CancellationToken ct) =>
            step.Action == failing ? throw new IOException("the disk is gone") : session.RunAsync(step, input, output, ct);

        public void Dispose() => session.Dispose();
    }
}
