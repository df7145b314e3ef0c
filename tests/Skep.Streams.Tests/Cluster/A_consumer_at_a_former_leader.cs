using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Brokers;
using Skep.Streams.Clients;

namespace Skep.Streams.Tests.Cluster;

/// <summary>
/// A broker that does not know of its successor names itself as the leader, and clients without leader epochs return to it. They would
/// reset an offset that it called out of range.
/// </summary>
[Slow]
public sealed class A_consumer_at_a_former_leader
{
    private const int Seeds = 10;
    private const short Version = 11;

    [Fact]
    public void Keeps_its_offset_when_that_broker_was_frozen() => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 2, 3]);
        partition.Write(3);
        cluster[1].Process.Freeze();
        partition.Write(3);

        cluster[1].Process.Thaw();

        Assert.True(cluster[1].Broker!.Find(partition.Id)!.Leads);
        for (int ms = 0; cluster[1].Broker!.Find(partition.Id)!.Leads; ms++)
        {
            Assert.True(ms < 10_000, "the broker does not learn of its successor");
            Assert.Equal(KafkaError.NotLeader, Fetch(cluster[1], partition, partition.End));
            cluster.Scheduler.Run(0.001);
        }
    });

    [Fact]
    public void Keeps_its_offset_while_that_broker_is_partitioned() => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 2, 3]);
        partition.Write(3);
        cluster.CutOff(1);

        long end = cluster[1].Broker!.Find(partition.Id)!.End;
        Assert.Equal(0, Fetch(cluster[1], partition, end));
        cluster.Until("another broker leads", () => partition.State.Leader != 1);

        Assert.Equal(KafkaError.NotLeader, Fetch(cluster[1], partition, end + 1));
    });

    [Fact]
    public void Is_told_that_its_offset_is_out_of_range_once_the_broker_leads_again() => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 2, 3]);
        partition.Write(3);
        Assert.Equal(KafkaError.OffsetOutOfRange, Fetch(cluster[1], partition, long.MaxValue));
        cluster[1].Process.Freeze();
        partition.Write(3);

        cluster[1].Process.Thaw();
        cluster.Until("it leads again", () => partition.State.Leader == 1, seconds: 60);
        cluster.Scheduler.Run(1);

        Assert.Equal(KafkaError.OffsetOutOfRange, Fetch(cluster[1], partition, long.MaxValue));
    });

    // Sends a Fetch request without a leader epoch, and returns the partition's error.
    private static short Fetch(SimulatedBroker at, ModelPartition partition, long offset)
    {
        LocalBroker broker = at.Broker!;
        var peer = new ClientPeer("127.0.0.1", new IPEndPoint(IPAddress.Loopback, 9092), IsPrivate: true, Certificate: "");
        using var authenticator =
            new Authenticator(() => broker.Metadata.Access, broker.WaitUntilServingAsync, broker.Time, NullLogger.Instance);
        var login = new LoginCalls(authenticator, peer, isNeeded: false, NullLogger.Instance);
        var pending = new PendingResponse(
            new ClientConnection(Stream.Null, peer, new RequestRouter(broker), login), correlationId: 1, FetchRequest.Api, Version);
        var topic = new FetchTopic
        {
            Name = broker.Metadata.Find(partition.Id.Topic)!.Name,
            Partitions = [new FetchPartition { FetchOffset = offset, CurrentLeaderEpoch = -1, MaxBytes = 1000 }],
        };

        at.Process.Run(() => Assert.True(
            new FetchCalls(broker).HandleAsync(pending, new FetchRequest { MaxBytes = 1000, Topics = [topic] }).IsCompletedSuccessfully));

        var writer = new KafkaWriter();
        pending.Write(writer);
        var reader = new KafkaReader(writer.Written[(2 * sizeof(int))..]); // after the length and the correlation id
        return FetchResponse.Read(ref reader, Version).Responses.Single().Partitions.Single().ErrorCode;
    }
}
