using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Tests.Routing;
using Skep.Manager.Why;
using Skep.V1;
using static Skep.Manager.Tests.Orchestration.LittleManager;
using static Skep.Manager.Tests.Rollouts.RolloutCluster;
using State = Skep.V1.Revision.Types.State;

namespace Skep.Manager.Tests.Rollouts;

public sealed class A_service_that_routers_cannot_reach
{
    private const string Headline = "No task is reachable on the routed port 80";

    private readonly RolloutCluster _c = new();

    public A_service_that_routers_cannot_reach()
    {
        _c.Stacks.StartRouter();
        _c.Update(Label("skep.route", "a.test:80"));
        _c.Update(Image("v2"));
    }

    [Fact]
    public void Fails_its_new_revision_and_has_one_incident_until_the_rollback()
    {
        Refuse(_c.TaskIds);
        PassProbation();

        Assert.Equal((false, Headline), (_c.Why.Converged, _c.Why.Headline));
        Assert.Equal((State.Failed, Headline), (_c.Revisions[0].State, _c.Revisions[0].Message));
        Assert.Equal("Roll back to revision 2: swarmctl service rollback web --to 2", Assert.Single(_c.Incidents).Fix);
        Assert.Contains("Service web: no task is reachable on the routed port 80", _c.Stacks.Warnings);

        _c.Restore(0);

        Assert.Equal("v1 v1 v1", _c.Images);
        Assert.Equal([State.Healthy, State.Failed], _c.Revisions.Take(2).Select(static r => r.State));
        Assert.NotNull(Assert.Single(_c.Incidents).EndedAt);
    }

    [Fact]
    public void Keeps_a_proven_revision_healthy()
    {
        PassProbation();
        Refuse(_c.TaskIds);

        Assert.Equal((Headline, State.Healthy), (Assert.Single(_c.Incidents).Summary, _c.Revisions[0].State));
    }

    [Fact]
    public void Stays_in_its_incident_while_routers_find_a_new_leader()
    {
        Refuse(_c.TaskIds);
        _c.ChangeLeader();
        Refuse([], seconds: 25);
        Refuse(_c.TaskIds);

        Assert.Null(Assert.Single(_c.Incidents).EndedAt);
    }

    [Fact]
    public void Recovers_at_once_under_a_new_leader_that_has_seen_the_outage()
    {
        _c.ChangeLeader();
        Refuse(_c.TaskIds, seconds: 5);
        Assert.False(_c.Why.Converged);

        Refuse([], seconds: 1);

        Assert.True(_c.Why.Converged);
    }

    [Fact]
    public void Recovers_without_an_incident_if_one_task_begins_to_listen_soon()
    {
        Refuse(_c.TaskIds, seconds: 20);
        Refuse(_c.TaskIds[1..]);

        Assert.Equal((true, State.Healthy), (_c.Why.Converged, _c.Revisions[0].State));
        Assert.Empty(_c.Incidents);
    }

    [Fact]
    public void Is_not_blamed_for_unresponsive_nodes()
    {
        foreach (SwarmTask task in _c.Manager.Running(_c.Id))
        {
            _c.Manager.Set(task.NodeId, NodeStatus.Types.State.Unknown);
        }
        Refuse(_c.TaskIds);

        Assert.Equal(State.Healthy, _c.Revisions[0].State);
        Assert.Empty(_c.Incidents);
    }

    private void PassProbation() => _c.Manager.Time.Advance(RevisionHealth.Probation);

    private void Refuse(string[] taskIds, int seconds = 40)
    {
        RouterReport report = _c.Stacks.Routers[0].Latest;
        report.FailingTasks.Clear();
        report.FailingTasks.Add(taskIds.Select(static id => new RouterReport.Types.FailingTask { TaskId = id, Port = 80, Problem = "no" }));
        _c.Run(seconds);
    }
}
