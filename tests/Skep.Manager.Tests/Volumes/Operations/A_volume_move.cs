using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Why;
using Skep.V1;
using Availability = Docker.Swarmkit.V1.NodeSpec.Types.Availability;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.Tests.Volumes;

public sealed class A_volume_move : OperationCluster
{
    [Fact]
    public async Task Takes_the_task_along_whatever_its_restart_policy_and_keeps_the_old_copy()
    {
        StartDatabase(static s => s.Task.Restart = new() { Condition = RestartPolicy.Types.RestartCondition.None });

        Assert.Equal("", Finish(Move()));

        AssertWritesOn("n2");
        Assert.Equal(["n2 db", "n1 released"], await CopiesAsync());
        await RemoveVolumeAsync(node: "n1");
        Assert.Equal("n2", Redeploy());
    }

    [Fact]
    public async Task Back_to_its_old_node_sets_the_old_copy_aside()
    {
        StartDatabase();
        Assert.Equal("", Finish(Move()));
        long old = Disks.Data[("n1", "data")];
        AssertWritesOn("n2");

        VolumeOperation back = Move("n1");

        Assert.Equal("", Finish(back));
        AssertWritesOn("n1");
        string aside = $"data-replaced-{back.Id[^8..]}";
        Assert.Equal(old, Disks.Data[("n1", aside)]);
        Assert.Equal(["n1 released"], await CopiesAsync(aside));
        Assert.EndsWith($"swarmctl volume rm {aside}", Assert.Single(Ended(back)!.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Onto_an_old_copy_is_refused_by_a_node_of_the_previous_release()
    {
        StartDatabase();
        Assert.Equal("", Finish(Move()));
        Cluster.Change("n1", static node => node.Description.Engine.Labels[Api.SkepMark.EngineLabel] = "0.3.0");

        Assert.EndsWith("swarmctl volume rm data --node n1", Refused(() => Move("n1")), StringComparison.Ordinal);
    }

    [Fact]
    public void Includes_the_volumes_and_services_that_belong_together()
    {
        StartDatabase(static s => s.Task.Container.Mounts.Add(VolumeMount("wal")));
        Start("archiver", "wal", static s => s.Task.Container.Mounts.Add(VolumeMount("archive")));

        VolumeOperation move = Move();

        Assert.Equal("", Finish(move));
        Assert.Equal(["data", "wal", "archive"], move.Volumes);
        Assert.All(move.Volumes, volume => AssertWritesOn("n2", volume));
    }

    [Fact]
    public async Task Does_not_stop_a_task_that_the_target_rejects()
    {
        string task = StartDatabase();
        Cluster.FateOf = static t => t.NodeId == "n2" ? Fate.Rejected : Fate.Runs;

        Assert.StartsWith("task db.1 could not start again, so it was not stopped", Finish(Move()), StringComparison.Ordinal);

        Assert.Equal(task, Assert.Single(Cluster.Wanted(Db)).Id);
        Assert.Equal(["n1 db"], await CopiesAsync());
        Assert.StartsWith("the move of volume data to n2 failed at", Assert.Single(Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void Waits_for_a_running_job_and_runs_the_next_on_the_target()
    {
        Cluster.FateOf = static _ => Fate.CompletesAfter(30);
        string job = StartDatabase(static s => s.ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 1 });
        VolumeOperation move = Move();
        RunUntil(() => Problems.Count > 0);
        Assert.Equal(TaskState.Complete, Cluster.Tasks(Db).Single(t => t.Id == job).Observed());

        Cluster.Update(static s => s.Task.ForceUpdate++, Db);

        Assert.Equal("", Finish(move));
        AssertWritesOn("n2");
    }

    [Fact]
    public async Task Explains_the_stop_locks_the_volume_and_can_be_canceled()
    {
        StartDatabase();
        Hang(StepAction.Activate);
        VolumeOperation move = Move();
        RunUntil(() => IsStopped);

        WhyServiceResponse why = await new WhyExplainer(Cluster.Store, Cluster.Waiting, new(), Cluster.Time)
            .WhyService(new() { Service = Db }, null!);
        Assert.Contains("it starts after the move of volume data to n2", $"{why}", StringComparison.Ordinal);
        Assert.Contains("keeps its tasks stopped", Assert.Single(Problems), StringComparison.Ordinal);
        Assert.Equal(Refused(Backup), await RefusalAsync(StatusCode.FailedPrecondition, () => ReleaseAsync()));
        Cancel();

        Assert.Equal("it was canceled", Finish(move));
        AssertWritesOn("n1");
        Assert.Empty(Problems);
    }

    [Fact]
    public async Task Never_offers_an_incomplete_copy_that_it_could_not_delete()
    {
        StartDatabase();
        Disks.BeforeStep = static (step, _) => step > StepAction.Stage ? throw new IOException("frozen") : Task.CompletedTask;
        VolumeOperation move = Move();

        Assert.Equal("frozen", Finish(move));

        Assert.EndsWith("swarmctl volume rm data --node n2", Assert.Single(Ended(move)!.Warnings), StringComparison.Ordinal);
        Assert.Contains(
            "incomplete", await RefusalAsync(StatusCode.FailedPrecondition, () => ReleaseAsync("n2")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Leaves_unknown_data_on_the_target_alone()
    {
        StartDatabase();
        Disks.Data[("n2", "data")] = 7;

        Assert.Equal("it already has data", Finish(Move()));

        Assert.Equal(7, Disks.Data[("n2", "data")]);
        Assert.Equal(["n1 db", "n2 released"], await CopiesAsync());
    }

    [Fact]
    public void Is_refused_at_once_if_it_cannot_succeed()
    {
        StartDatabase(On("n1"));
        Cluster.Set("n3", Availability.Pause);

        Assert.Equal("volume data is already on node n1", Refused(() => Move("n1")));
        Assert.Matches("cannot run task db.1 .*constraints", Refused(() => Move("n2")));
        Assert.Equal("cannot move volume data to n3: it is paused", Refused(() => Move("n3")));

        Cluster.Change("n3", static n => (n.Role, n.Description.Engine.Labels[SkepMark.EngineLabel]) = (NodeRole.Manager, "0.2.0"));
        Assert.StartsWith("manager n3 runs an earlier release", Refused(() => Move("n2")), StringComparison.Ordinal);
    }

    [Fact]
    public void Fits_a_service_that_has_no_task_at_the_moment()
    {
        StartDatabase();
        Create("idle", replicas: 0, change: On("n1"));

        Assert.Matches("cannot run task idle.1", Refused(() => Move()));
    }

    [Fact]
    public void Completes_an_update_that_waits_for_it()
    {
        StartDatabase(On("n1"));
        Cluster.Update(On("n2"), Db);
        Run(5);

        Assert.Equal("", Finish(Move()));

        AssertWritesOn("n2");
        RunUntil(() => Cluster.Service(Db).UpdateStatus.State == UpdateStatus.Types.UpdateState.Completed);
    }

    [Fact]
    public void Fails_if_the_target_is_drained_during_the_last_pass()
    {
        StartDatabase();
        VolumeOperation move = Move();
        RunUntil(() => IsStopped);

        Cluster.Drain("n2");

        Assert.Equal("node n2 is drained", Finish(move));
        AssertWritesOn("n1");
    }

    [Fact]
    public void Resumes_on_the_source_without_waiting_for_a_frozen_engine_on_the_target()
    {
        StartDatabase();
        Fail(StepAction.Activate, "the engine does not respond");
        Move();
        RunUntil(() => IsStopped);
        Cluster.StopsFor = TimeSpan.FromHours(1);

        Run(5);

        Assert.Equal("n1", Assert.Single(Cluster.Running(Db)).NodeId);
    }

    [Fact]
    public void That_has_failed_is_no_problem_once_its_source_is_removed()
    {
        StartDatabase();
        Fail(VolumeStep.Types.Action.Send, "the disk is gone");
        Assert.NotEmpty(Finish(Move()));
        Assert.NotEmpty(Problems);

        Cluster.Write(static tx => tx.Remove<Node>("n1"));

        Assert.Empty(Problems);
    }

    [Fact]
    public void Says_how_to_drain_a_node_whose_volume_has_no_target()
    {
        StartDatabase();
        Cluster.Set("n2", Availability.Pause);
        Cluster.Set("n3", Availability.Pause);

        string refusal = Refused(() => Request(static (api, call) => api.Evacuate(new() { NodeId = "n1" }, call)));

        Assert.Matches("^cannot move volume data .*Nothing has moved.*drain without --move-volumes", refusal);
    }

    [Theory]
    [InlineData(false, Availability.Drain)]
    [InlineData(true, Availability.Active)]
    public void Drains_the_node_only_after_all_its_volumes_have_moved(bool oneFails, Availability expected)
    {
        Cluster.Set("n2", Availability.Pause);
        Cluster.Set("n3", Availability.Pause);
        StartDatabase();
        Start("cache", "keys");
        Cluster.Set("n2", Availability.Active);
        Cluster.Set("n3", Availability.Active);
        Cluster.FateOf = t => oneFails && t is { ServiceId: Db, NodeId: not "n1" } ? Fate.Rejected : Fate.Runs;

        VolumeOperationList moves = Request(static (api, call) => api.Evacuate(new() { NodeId = "n1" }, call));
        ChangeLeader();

        Assert.Equal([oneFails, false], moves.Operations.Select(move => Finish(move).Length > 0));
        Assert.Equal(expected, Cluster.Store.Read(static view => view.Get<Node>("n1"))!.Spec.Availability);
        AssertWritesOn(oneFails ? "n1" : "n2");
        AssertWritesOn("n3", "keys");
    }
}
