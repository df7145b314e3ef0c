namespace Skep.Acceptance.Faults.Silence;

public sealed class A_paused_manager
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Harms_no_task_makes_no_worker_reconnect_and_reports_the_pause()
    {
        await using var c = new SkepCluster();
        await SmallCluster.StartAsync(c);
        Bystanders tasks = await Bystanders.StartAsync(c, SmallCluster.Nodes);
        var logged = c.Daemons.Skip(1).ToDictionary(static d => d, static d => d.Log.Length);

        c.Manager.Signal(Posix.Stop);
        try
        {
            await Task.Delay(Pause, TestContext.Current.CancellationToken);
        }
        finally
        {
            c.Manager.Signal(Posix.Continue);
        }

        await tasks.AreUnharmedAsync();
        await SmallCluster.ReportsPauseAsync(c, Pause.TotalSeconds - 1);
        Assert.All(logged, static w => Assert.DoesNotContain("session with manager", w.Key.Log[w.Value..], StringComparison.Ordinal));
    }
}
