using Skep.Manager.Tests.Volumes;
using Skep.Manager.VolumeOperations;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.Tests.StackBackups;

[Slow]
[Collection<WithRealAgents>]
public sealed class A_backup_without_space_for_a_copy : StackWithBackups
{
    [Fact]
    public Task Warns_that_the_tasks_are_stopped_during_the_upload() => TestThread.StartAsync(() =>
    {
        VolumeOperation ended = DeployAndBackUp();

        Assert.Empty(ended.Error);
        Assert.EndsWith("so the tasks are stopped during its upload", Assert.Single(ended.Warnings));
    });

    [Fact]
    public Task Does_not_warn_if_it_fails_before_it_stops_a_task() => TestThread.StartAsync(() =>
    {
        Fail(StepAction.ExpectStop, "the disk is full");

        VolumeOperation ended = DeployAndBackUp();

        Assert.Contains("the disk is full", ended.Error);
        Assert.Empty(ended.Warnings);
    });

    protected override void Write()
    {
    }

    private protected override IVolumeSession Intercept(IVolumeSession session, VolumeSessionRequest request) => new WithoutSpace(session);

    private VolumeOperation DeployAndBackUp()
    {
        Deploy([StormStack.WithVolume("db", "db:1", replicas: 1)]);
        Run(2);
        VolumeOperation backup = BackUpStack();
        Finish(backup);
        return Ended(backup)!;
    }

    private sealed class WithoutSpace(IVolumeSession session) : IVolumeSession
    {
        public async Task<VolumeStepResult> RunAsync(VolumeStep step, DataSource? input, DataSink? output, CancellationToken ct) =>
            step.Action == StepAction.Copy ? new() { LacksSpace = true } : await session.RunAsync(step, input, output, ct);

        public void Dispose() => session.Dispose();
    }
}
