using Grpc.Core;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Tests.Cluster;

/// <summary>A frozen manager holds a start message while its broker registers through another one. It has an old directory epoch.</summary>
[Slow]
public sealed class A_delayed_registration
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Does_not_make_the_only_replica_count_as_lost(bool isFenced) => SimulatedCluster.ForSeeds(5, brokers: 1, cluster =>
    {
        ModelPartition partition = cluster.Create([1]);
        partition.Write(5);
        BrokerStart outdated = cluster.Managers.Metadata.Brokers[1].Start;
        if (isFenced)
        {
            cluster[1].Kill();
            cluster.Until("it is fenced", () => !cluster.Managers.Metadata.IsAlive(1));
        }

        BrokerRecord before = cluster.Managers.Metadata.Brokers[1].Record;
        SendAndHoldConfirmation(cluster, outdated);
        cluster.Scheduler.Run(5);

        Assert.Equal(before, cluster.Managers.Metadata.Brokers[1].Record);
        cluster.Heal();
        partition.Write(1);
        partition.CheckAllReplicas();
    });

    [Fact]
    public void Is_refused_if_it_was_overtaken_after_its_confirmation() => SimulatedCluster.ForSeeds(1, brokers: 1, cluster =>
    {
        ModelPartition partition = cluster.Create([1]);
        Broker before = cluster.Managers.Metadata.Brokers[1];

        cluster.Managers.Propose(new() { StartBroker = new() { NodeId = before.NodeId, Start = before.Start, ServedEpoch = 0 } });
        cluster.Scheduler.Run(1);

        Assert.Equal(before.Record, cluster.Managers.Metadata.Brokers[1].Record);
        Assert.Equal(1, partition.State.Leader);
    });

    [Fact]
    public void Is_refused_before_the_upgrade_is_finalized_if_its_confirmation_arrives_as_the_next_one_begins_to_serve() =>
        SimulatedCluster.ForSeeds(3, brokers: 2, cluster =>
        {
            ModelPartition partition = cluster.Create([1]);
            partition.Write(5);
            cluster.Managers.OfPreviousRelease.Add(cluster[2].Machine);
            IncompleteReplicas.StopInTurn(cluster, 2);
            cluster[2].Start();
            cluster.Until("the level is that of 0.3.0", () => cluster.Managers.Metadata.Level == StreamsLevel.Third);
            Broker before = cluster.Managers.Metadata.Brokers[1];
            IncompleteReplicas.StopInTurn(cluster, 1);
            Action confirm = SendAndHoldConfirmation(cluster, new BrokerStart(before.Start) { FolderEpoch = before.Record.Epoch });
            cluster.Managers.CommitTime = TimeSpan.FromMilliseconds(200);

            cluster[1].Start();
            cluster.Until("it has registered", () => cluster.Managers.Metadata.Brokers[1].Record.Epoch > before.Record.Epoch);
            cluster.Scheduler.Run(0.15);
            Assert.False(cluster.Managers.Metadata.IsAlive(1));
            confirm();
            cluster.Scheduler.Run(10);

            Assert.Equal(1, partition.State.Leader);
            Assert.Empty(IncompleteReplicas.FindingsOf(cluster));
        });

    // Returns the action that sends the confirmation.
    private static Action SendAndHoldConfirmation(SimulatedCluster cluster, BrokerStart start)
    {
        var forwarder = new SimulatedProcess(cluster.Scheduler, cluster[1].Machine);
        var managers = new StreamsManagers.StreamsManagersClient(cluster.Managers.Connect(forwarder, manager: 0));
        IClientStreamWriter<BrokerMessage> requests = managers.Serve().RequestStream;
        forwarder.Run(() => _ = requests.WriteAsync(new BrokerMessage { Start = start }));
        return () => forwarder.Run(() => _ = requests.WriteAsync(new BrokerMessage { StartConfirmed = true }));
    }
}
