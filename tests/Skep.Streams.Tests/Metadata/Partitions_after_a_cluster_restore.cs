using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Tests.Metadata;

/// <summary>A replica that was in sync at the time of the backup may have fallen behind since.</summary>
public sealed class Partitions_after_a_cluster_restore
{
    private readonly ManagersAtWork _managers = new();

    public Partitions_after_a_cluster_restore()
    {
        _managers.StartBrokers(3);
        _managers.Do(new StreamsCommand { SetLevel = StreamsLevel.Second });
    }

    private bool ElectsLongestLog => EligibleReplicas.NeedsLongestLog(_managers.Partition(1), _managers.State.IsAlive);

    [Theory]
    [InlineData(new int[0], new[] { 1, 2, 3 })]
    [InlineData(new[] { 1 }, new[] { 2, 3 })]
    [InlineData(new[] { 1, 2 }, new[] { 3, 1, 2 })]
    public void Have_no_leader_until_enough_replicas_have_started_to_include_a_complete_one(int[] lost, int[] awaited)
    {
        _managers.Create("a", 1, [1, 2, 3]);
        _managers.Restore(lost);

        foreach (int broker in awaited)
        {
            Assert.False(ElectsLongestLog);
            Start(broker);
            Assert.Equal(PartitionState.NoLeader, _managers.Partition(1).Leader);
        }

        Assert.True(ElectsLongestLog);
    }

    [Fact]
    public void Do_not_wait_for_a_broker_that_was_down_already()
    {
        _managers.Create("a", 1, [1, 2, 3]);
        _managers.Miss(3);
        _managers.Restore();

        Start(1);
        Start(2);

        Assert.True(ElectsLongestLog);
    }

    [Fact]
    public void Need_no_comparison_with_one_replica()
    {
        _managers.Create("a", 1, [2]);
        _managers.Restore(lost: 2);

        Start(2);

        Assert.Equal(2, _managers.Partition(1).Leader);
    }

    private void Start(int broker)
    {
        _managers.Start($"node {broker}", (byte)broker, _managers.EpochOf(broker));
        _managers.Serve(broker);
    }
}
