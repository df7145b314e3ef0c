using Skep.Manager.Tests.Volumes;
using Skep.Manager.VolumeOperations;
using Skep.V1;

namespace Skep.Manager.Tests.StackBackups;

/// <summary>A stack has the volumes "rows" and "files".</summary>
[Slow]
[Collection<WithRealAgents>]
public sealed class The_plan_of_a_restore : StackWithBackups
{
    [Fact]
    public Task Warns_that_intact_data_goes_back_too() => TestThread.StartAsync(() =>
    {
        DeployAndBackUp();

        Assert.Single(PlanWarnings(), static text => text.Contains("also intact ones", StringComparison.Ordinal));
    });

    [Fact]
    public Task Names_a_volume_that_it_takes_out_of_use() => TestThread.StartAsync(() =>
    {
        DeployAndBackUp();
        Deploy([StormStack.WithVolume("web", "web:1", replicas: 1, "uploads")]);
        Run(2);

        Assert.Equal(
            "volume uploads is in use now, but not in the restored stack; it keeps its data",
            Assert.Single(PlanWarnings(), static text => text.Contains("in use now", StringComparison.Ordinal)));
    });

    protected override void Write()
    {
    }

    private protected override IVolumeSession Intercept(IVolumeSession session, VolumeSessionRequest request) => session;

    private List<string> PlanWarnings() => [.. RequestRestore().Plan.Warnings.Select(static warning => warning.Message)];

    private void DeployAndBackUp()
    {
        Deploy([StormStack.WithVolume("db", "db:1", replicas: 1, "rows"), StormStack.WithVolume("web", "web:1", replicas: 1, "files")]);
        Run(2);
        Assert.Empty(Finish(BackUpStack()));
    }
}
