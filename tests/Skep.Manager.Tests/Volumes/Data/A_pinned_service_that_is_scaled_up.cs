using Docker.Swarmkit.V1;
using Skep.Specs.Labels;

namespace Skep.Manager.Tests.Volumes;

public sealed class A_pinned_service_that_is_scaled_up : CheckedCluster
{
    public A_pinned_service_that_is_scaled_up()
    {
        Start();
        Run(3);
    }

    private string OtherNode => Cluster.Running(Db)[1].NodeId;

    [Fact]
    public async Task Has_an_incident_until_the_writes_of_its_further_replica_are_deleted()
    {
        ScaleTo(2);
        string other = OtherNode;

        Assert.Contains($"volume data is on node n1, and those on {other} have", Assert.Single(ObserveIncidents(seconds: 10)).Summary);
        Assert.Contains(Why().Reasons, static reason => reason.Mend.Contains("swarmctl service scale db=1", StringComparison.Ordinal));

        ScaleTo(1);

        Assert.StartsWith($"volume data on node n1 lacks what other replicas of db have written on {other}", Assert.Single(Problems));
        Assert.EndsWith($"swarmctl volume rm data --node {other}", Assert.Single(Problems));
        await RemoveVolumeAsync(node: other);
        Assert.Empty(Problems);
    }

    [Fact]
    public void Has_it_too_if_that_replica_writes_to_the_old_copy_of_a_move()
    {
        Assert.Empty(Finish(Move("n2")));
        Run(3);
        Assert.Empty(Problems);

        ScaleTo(3);
        ScaleTo(1);

        Assert.Matches("^volume data on node n2 lacks .* written on n1.*n3", Assert.Single(Problems));
    }

    [Fact]
    public async Task Has_none_once_the_user_has_chosen_the_other_copy()
    {
        ScaleTo(2);
        string other = OtherNode;
        ScaleTo(0);
        Assert.Contains($"swarmctl volume release data --to {other}", Assert.Single(Problems), StringComparison.Ordinal);

        await ReleaseAsync(to: other);

        Assert.Empty(Problems);
    }

    [Fact]
    public void Has_it_for_the_first_copy_if_the_task_that_remains_is_on_another_node()
    {
        ScaleTo(2);
        Cluster.Set("n1", NodeSpec.Types.Availability.Drain);
        Run(10);

        ScaleTo(1);
        Cluster.AdoptVolumes();

        Assert.Matches("^volume data on node n[23] lacks what other replicas of db have written on n1", Assert.Single(Problems));
    }

    [Fact]
    public void Has_none_once_the_volume_is_declared_a_cache()
    {
        ScaleTo(2);

        Cluster.Update(static spec => spec.Annotations.Labels[SkepLabels.Volumes.Name] = SkepLabels.PerNode, Db);

        Assert.Empty(Problems);
    }

    [Fact]
    public void Has_none_if_its_replicas_only_read()
    {
        Assert.Empty(Finish(Move("n2")));
        Cluster.Update(static spec => spec.Task.Container.Mounts[0].Readonly = true, Db);

        ScaleTo(3);

        Assert.Empty(Problems);
    }

    // Each replica writes to what its node has.
    protected override void Write()
    {
        foreach (SwarmTask task in Writers.Where(static task => !task.Spec.Container.Mounts[0].Readonly))
        {
            Disks.Data[(task.NodeId, Data)]++;
        }
    }

    private void ScaleTo(ulong replicas)
    {
        Cluster.Update(spec => spec.Replicated.Replicas = replicas, Db);
        Run(10);
    }
}
