using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Tests.Routing;
using Skep.V1;
using static Skep.Manager.Tests.Orchestration.LittleManager;
using static Skep.Manager.Tests.Rollouts.RolloutCluster;
using State = Skep.V1.Revision.Types.State;

namespace Skep.Manager.Tests.Rollouts;

public sealed class The_revisions_of_a_service
{
    private readonly RolloutCluster _c = new();

    [Fact]
    public void Record_the_author_the_changes_without_variables_and_the_outcome()
    {
        _c.Update(Image("crash") + (s => s.Task.Container.Env.Add("PASSWORD=s3cret")), author: "bob");

        Assert.Equal([(2UL, "bob", State.Failed), (1UL, "ann", State.Healthy)], _c.Revisions.Select(r => (r.Number, r.Author, r.State)));
        Assert.Equal(["(hidden)", "crash"], _c.Revisions[0].Changes.Select(static c => c.To));
        Assert.Matches(@"^Crashed \d times.*; the update is paused$", _c.Why.Headline);
        Assert.Equal("bob", _c.Why.Revision.Author);
    }

    [Fact]
    public void Give_the_fix_the_last_healthy_one_after_restarts_and_scaling_and_its_tasks_stay()
    {
        _c.Update(Image("crash"));
        _c.Update(static s => s.Task.ForceUpdate++);
        _c.Update(static s => s.Replicated.Replicas = 4, seconds: 0);
        string[] survivors = [.. _c.Manager.Running(_c.Id).Where(static t => t.Spec.Container.Image == "v1").Select(static t => t.Id)];
        Assert.NotEmpty(survivors);
        Assert.Equal(2, _c.Revisions.Count);

        Fix fix = _c.Fixes[0];
        _c.Send(fix.UpdateService);

        Assert.Equal("swarmctl service rollback web --to 1", fix.Command);
        Assert.Equal("v1 v1 v1 v1", _c.Images);
        Assert.Empty(survivors.Except(_c.TaskIds));
        Assert.Equal((1UL, State.Healthy), (_c.Revisions[0].Restores, _c.Revisions[0].State));
    }

    [Fact]
    public void Keep_the_healthy_one_however_many_fail_and_go_with_the_service()
    {
        for (int i = 0; i < 25; i++)
        {
            _c.Update(Image("crash") + (s => s.Task.Container.Args.Add("again")), seconds: 4);
        }
        Assert.Equal(ServiceRevisions.MaxKept, _c.Stacks.Store.Read(static view => ServiceRevisions.AllSpecs(view).Count()));
        Assert.Contains("has no revision 2", Assert.Throws<RpcException>(() => _c.Restore(2)).Message);
        _c.Restore(0);
        Assert.Equal("v1 v1 v1", _c.Images);

        _c.Manager.Remove(_c.Id);
        _c.ChangeLeader();
        _c.Run(10);
        Assert.DoesNotContain(_c.Stacks.Store.CaptureLists().List<Resource>(), static r => r.Kind.Contains("revision"));
    }

    [Fact]
    public void Fail_for_a_slow_crash_loop_that_outlasts_the_monitor_period()
    {
        _c.Manager.FateOf = static _ => Fate.FailsAfter(20);
        _c.Update(Image("v2"), seconds: 95);
        _c.Update(static s => s.Task.ForceUpdate++, seconds: 0);
        for (int look = 0; look < 20; look++, _c.Run(5))
        {
            Assert.Equal(State.Failed, _c.Revisions[0].State);
        }
    }

    [Fact]
    public void Stay_healthy_after_their_probation_whatever_fails_later()
    {
        _c.Manager.Time.Advance(TimeSpan.FromDays(100));
        _c.Manager.FateOf = static _ => Fate.FailsAfter(1);
        _c.Kill(_c.Manager.Running(_c.Id)[0]);
        _c.Run(60);

        Assert.False(_c.Why.Converged);
        Assert.Equal(State.Healthy, _c.Revisions[0].State);
    }

    [Fact]
    public void Include_an_automatic_rollback_and_a_change_by_an_earlier_release()
    {
        _c.Update(Image("crash") + (s => s.Update = new() { Parallelism = 1, FailureAction = UpdateConfig.Types.FailureAction.Rollback }));
        _c.Manager.Update(Image("v2"), _c.Id);
        _c.Run(30);

        Assert.Equal(["", "(automatic rollback)", "ann", "ann"], _c.Revisions.Select(static r => r.Author));
        Assert.Equal([State.Healthy, State.Healthy, State.Failed, State.Healthy], _c.Revisions.Select(static r => r.State));
    }

    [Fact]
    public void Say_why_one_cannot_be_restored()
    {
        _c.Manager.Write(static tx => tx.Create(new Secret { Id = "s", Spec = new() { Annotations = new() { Name = "key" } } }));
        _c.Update(static s => s.Task.Container.Secrets.Add(
            new SecretReference { SecretId = "s", SecretName = "key", File = new() { Name = "key", Uid = "0", Gid = "0" } }));
        _c.Update(Label("large", new('x', ServiceRevisions.MaxSpecBytes)) + (s => s.Task.Container.Secrets.Clear()));
        _c.Manager.Write(static tx => tx.Remove<Secret>("s"));

        Assert.Contains("its secret key has been removed", Assert.Throws<RpcException>(() => _c.Restore(2)).Message);
        Assert.Contains("larger than 128 KiB", _c.Revisions[0].WhyNotRestorable);
    }
}
