using Skep.Manager.Tests.Routing;
using Skep.Manager.Tests.Stacks;
using Skep.Specs;
using Skep.V1;
using static Skep.Manager.Tests.Orchestration.LittleManager;
using static Skep.Manager.Tests.Rollouts.RolloutCluster;
using State = Skep.V1.Revision.Types.State;

namespace Skep.Manager.Tests.Rollouts;

public sealed class A_service_that_responds_with_errors
{
    private readonly RolloutCluster _c = new() { Traffic = new(Requests: 1000, Errors: 10) };

    public A_service_that_responds_with_errors()
    {
        _c.Stacks.StartRouter();
        _c.Update(Label("skep.route", "a.test:80"));
    }

    [Theory]
    [InlineData(1000, ProblemSeverity.Critical)]
    [InlineData(100, ProblemSeverity.Warning)]
    public async Task Fails_its_new_revision_and_its_host_and_alerts_but_keeps_running(int errors, ProblemSeverity severity)
    {
        _c.Update(Image("v2"));
        string[] tasks = _c.TaskIds;

        _c.Traffic = new(Requests: 1000, Errors: errors);
        _c.Run(120);

        string headline = $"{errors / 10}% of requests get a 5xx response";
        Assert.Equal((State.Failed, headline), (_c.Revisions[0].State, _c.Revisions[0].Message));
        Assert.Equal((severity, headline), (Assert.Single(_c.Incidents).Severity, _c.Why.Headline));
        Assert.False((await _c.Stacks.Routes.Explain(new() { Host = "a.test" }, StackCluster.Call)).Healthy);
        Assert.Equal(tasks, _c.TaskIds);

        _c.Traffic = new();
        _c.Run(60);
        Assert.Equal(State.Failed, _c.Revisions[0].State);

        // The errors of the last minute are still in the traffic after the rollback.
        _c.Traffic = new(Requests: 1000, Errors: errors);
        _c.Restore(0);
        _c.Run(20);
        Assert.Equal(("v1 v1 v1", State.Healthy), (_c.Images, _c.Revisions[0].State));
        _c.Traffic = new(Requests: 1000, Errors: 10);
        _c.Run(15);
        Assert.NotNull(Assert.Single(_c.Incidents).EndedAt);
    }

    [Fact]
    public void Does_not_blame_its_revision_until_the_rest_of_its_stack_has_run_for_a_while()
    {
        _c.Update(Label(StackLabels.Namespace, Shop.Name));
        _c.Update(Image("v2"));
        _c.Run(90);
        _c.Stacks.Succeed(Shop.Of(Shop.Service("db")));

        _c.Traffic = new(Requests: 1000, Errors: 1000);
        _c.Run(60);

        Assert.Equal("100% of requests get a 5xx response", _c.Why.Headline);
        Assert.Empty(_c.Fixes);

        _c.Run(30);

        Assert.StartsWith("Roll back to revision", Assert.Single(_c.Fixes).Title);
    }

    [Fact]
    public void Stays_failing_while_its_tasks_are_replaced_and_its_router_restarts()
    {
        _c.Run(700);
        _c.Traffic = new(Requests: 1000, Errors: 1000);
        _c.Run(60);

        _c.Update(static spec => (spec.Task.ForceUpdate, spec.Update) = (1, new() { Parallelism = 0 }), seconds: 0);
        AssertIsCriticalFor(seconds: 60);
        _c.Traffic = new(IsComplete: false);
        AssertIsCriticalFor(seconds: 60);

        _c.Traffic = new(Requests: 3, IsComplete: true);
        _c.Run(5);
        Assert.Empty(_c.Status.Problems);
    }

    [Theory]
    [InlineData(10, 10, 300)]
    [InlineData(1000, 1000, 20)]
    [InlineData(1000, 200, 70)]
    [InlineData(1000, 20, 300)]
    public void Is_not_judged_by_few_requests_a_short_burst_or_a_small_rise(int requests, int errors, int seconds)
    {
        _c.Update(Image("v2"));

        _c.Traffic = new(requests, errors);
        _c.Run(seconds);

        Assert.True(_c.Why.Converged);
        Assert.Empty(_c.Incidents);
    }

    private void AssertIsCriticalFor(int seconds)
    {
        for (int second = 0; second < seconds; second++)
        {
            _c.Run(1);
            Assert.Equal(1u, _c.Status.ProblemCounts.Critical);
        }
    }
}
