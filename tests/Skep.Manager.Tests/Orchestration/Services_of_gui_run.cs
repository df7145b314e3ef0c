using Docker.Swarmkit.V1;
using Skep.Manager.Connections;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Manager.Tests.Orchestration;

/// <summary>The leader removes the service of a <c>gui run</c> whose command is gone.</summary>
public sealed class Services_of_gui_run
{
    private static readonly double Grace = RunReaper.GracePeriod.TotalSeconds;

    private readonly LittleManager _manager = new() { FateOf = static _ => Fate.FailsAfter(1) };

    private bool Exists => _manager.Store.Read(static view => view.Get<Service>(LittleManager.Web)) is not null;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Are_removed_a_while_after_their_program_has_ended(bool leaderChanges)
    {
        _manager.Create(OfRun);
        _manager.Run(10);
        if (leaderChanges)
        {
            _manager.StartManager();
        }
        _manager.Run(Grace / 2);
        Assert.Equal(TaskState.Failed, Assert.Single(_manager.Tasks()).Status.State);

        _manager.Run(Grace);

        Assert.False(Exists);
        Assert.Empty(_manager.Tasks());
    }

    [Fact]
    public void Stay_while_their_program_runs()
    {
        _manager.Create(OfRun);
        _manager.Run(10);
        _manager.FateOf = static _ => Fate.Runs;
        _manager.Update(LittleManager.Image("redis:2"));

        _manager.Run(2 * Grace);

        Assert.Single(_manager.Running());
    }

    [Fact]
    public void Are_the_only_ones_that_are_removed()
    {
        _manager.Create(static spec =>
        {
            OfRun(spec);
            spec.Annotations.Labels.Clear();
        });

        _manager.Run(2 * Grace);

        Assert.True(Exists);
    }

    private static void OfRun(ServiceSpec spec)
    {
        spec.Annotations.Labels[SkepLabels.GuiRun.Name] = "ann@desk";
        spec.Task.Restart.Condition = RestartPolicy.Types.RestartCondition.None;
        spec.Replicated.Replicas = 1;
    }
}
