using System.Net;
using Skep.Kafka;
using Skep.Streams.Replication;
using Skep.Streams.Storage;

namespace Skep.Streams.Brokers;

/// <summary>The purpose of a connection between brokers.</summary>
internal enum PeerPurpose : sbyte
{
    /// <summary>Replication or a proxied client, in version 1. Skep 0.2.0 supports only this.</summary>
    Version1,

    Follow,

    Repair,

    /// <summary>Replication with the fields for compaction, from a broker of the third feature level.</summary>
    FollowCompacted,

    /// <summary>The same, where the leader says whether its log start is unchecked. From the fourth feature level on.</summary>
    FollowUncheckedStart,
}

/// <summary>
/// The protocol between brokers. The first frame identifies the sender and the purpose. After it, a follower's frames contain requests, and
/// the leader's contain responses with records. Version 2 is used with brokers that have registered with the second feature level.
/// </summary>
internal static class PeerMessages
{
    public const int MaxFrameBytes = 160 * 1024 * 1024;

    /// <summary>The length of a response without its records.</summary>
    public static int ResponseBytes(PeerPurpose purpose) => purpose switch
    {
        PeerPurpose.FollowUncheckedStart => 103,
        PeerPurpose.FollowCompacted => 90,
        _ => 74,
    };

    /// <summary>Opens a connection that proxies a client; its Kafka requests follow.</summary>
    public static void WriteHello(KafkaWriter writer, BrokerIdentity self, ClientPeer client) =>
        WriteHello(writer, self, PeerPurpose.Version1, client);

    /// <summary>Begins a connection.</summary>
    public static void WriteHello(KafkaWriter writer, BrokerIdentity self, PeerPurpose purpose, ClientPeer? client = null)
    {
        writer.Int16(VersionOf(purpose));
        if (purpose != PeerPurpose.Version1)
        {
            writer.Byte((sbyte)purpose);
        }

        writer.Int32(self.Id);
        writer.Int64(self.Epoch);
        writer.Text(self.ClusterId, isFlexible: false);
        writer.Text(client?.Host ?? "", isFlexible: false);
        writer.Text(client?.CameTo.ToString() ?? "", isFlexible: false);
        writer.Boolean(client?.IsPrivate ?? false);
        writer.Text(client?.Certificate ?? "", isFlexible: false);
    }

    /// <exception cref="KafkaFormatException">The peer is not a follower of this version and cluster.</exception>
    public static (int Broker, long Epoch, PeerPurpose Purpose, ClientPeer? Client) ReadHello(ReadOnlyMemory<byte> frame, string clusterId)
    {
        var reader = new KafkaReader(frame);
        short version = reader.Int16();
        PeerPurpose purpose = version is 2 or 4 ? (PeerPurpose)reader.Byte() : PeerPurpose.Version1;
        (int broker, long epoch) = (reader.Int32(), reader.Int64());
        string cluster = reader.Text(isFlexible: false);
        if (version is not (1 or 2 or 4) || cluster != clusterId)
        {
            throw new KafkaFormatException(
                $"broker {broker} uses protocol version {version} in cluster {cluster}; expected 1, 2 or 4, and {clusterId}");
        }

        string host = reader.Text(isFlexible: false);
        return (broker, epoch, purpose, IPEndPoint.TryParse(reader.Text(isFlexible: false), out IPEndPoint? cameTo)
            ? new ClientPeer(host, cameTo, reader.Boolean(), reader.Text(isFlexible: false), broker)
            : null);
    }

    public static void Write(KafkaWriter writer, PartitionId partition, ReplicaRequest request, PeerPurpose purpose)
    {
        writer.Uuid(partition.Topic);
        writer.Int32(partition.Index);
        writer.Int32(request.LeaderEpoch);
        writer.Int64(request.End);
        writer.Int64(request.Synced);
        writer.Int32(request.LastEpoch);
        if (purpose != PeerPurpose.Version1)
        {
            // A start before its own makes a leader of 0.3.0 respond at once, so that the follower learns its start before any deletion.
            bool asksForStart = purpose < PeerPurpose.FollowUncheckedStart && request.HighWatermark < 0;
            writer.Int64(asksForStart ? -1 : request.LogStart);
            writer.Int64(request.HighWatermark);
            writer.Boolean(request.WantsVerification);
            writer.Boolean(request.IsFull);
        }

        if (purpose >= PeerPurpose.FollowCompacted)
        {
            writer.Int64(request.ExpiredBefore);
            writer.Int64(request.PurgeableBefore);
        }
    }

    public static (PartitionId Partition, ReplicaRequest Request) ReadRequest(
        ref KafkaReader reader, int broker, long epoch, PeerPurpose purpose) => (
        new PartitionId(reader.Uuid(), reader.Int32()),
        new ReplicaRequest(broker, epoch, reader.Int32(), reader.Int64(), reader.Int64(), reader.Int32())
        {
            LogStart = purpose == PeerPurpose.Version1 ? long.MaxValue : reader.Int64(),
            HighWatermark = purpose == PeerPurpose.Version1 ? long.MaxValue : reader.Int64(),
            WantsVerification = purpose == PeerPurpose.Version1 || reader.Boolean(),
            IsFull = purpose != PeerPurpose.Version1 && reader.Boolean(),
            ExpiredBefore = purpose >= PeerPurpose.FollowCompacted ? reader.Int64() : 0,
            PurgeableBefore = purpose >= PeerPurpose.FollowCompacted ? reader.Int64() : long.MaxValue,
            IsVersion1 = purpose == PeerPurpose.Version1,
        });

    /// <summary>Writes a response without its records, which follow.</summary>
    public static void Write(KafkaWriter writer, PartitionId partition, in LeaderResponse response, PeerPurpose purpose)
    {
        Write(writer, partition, response.Response.To, PeerPurpose.Version1);
        writer.Byte((sbyte)response.Response.Result);
        writer.Int64(response.Response.HighWatermark);
        (int epoch, long epochEnd) = DivergenceFor(purpose, response);
        writer.Int32(epoch);
        writer.Int64(epochEnd);
        writer.Int64(LogStartFor(purpose, response));
        writer.Boolean(response.HasMore);
        if (purpose >= PeerPurpose.FollowCompacted)
        {
            writer.Int64(response.PurgeableBefore);
            writer.Int64(response.PurgedBefore);
        }

        if (purpose >= PeerPurpose.FollowUncheckedStart)
        {
            writer.Boolean(response.IsStartUnchecked == true);
            EarlierStart.Write(writer, response.EarlierStart);
        }
    }

    public static (PartitionId Partition, LeaderResponse Response) ReadResponse(
        ref KafkaReader reader, int broker, long epoch, PeerPurpose purpose)
    {
        (PartitionId partition, ReplicaRequest request) = ReadRequest(ref reader, broker, epoch, PeerPurpose.Version1);
        var response = new ReplicaResponse(request, (ReplicaResult)reader.Byte(), reader.Int64(), reader.Int32(), reader.Int64());
        return (partition, new LeaderResponse(response, reader.Int64(), reader.Boolean())
        {
            PurgeableBefore = purpose >= PeerPurpose.FollowCompacted ? reader.Int64() : 0,
            PurgedBefore = purpose >= PeerPurpose.FollowCompacted ? reader.Int64() : 0,
            IsStartUnchecked = purpose >= PeerPurpose.FollowUncheckedStart ? reader.Boolean() : null,
            EarlierStart = purpose >= PeerPurpose.FollowUncheckedStart ? EarlierStart.Read(ref reader) : null,
            IsUnchecked = purpose == PeerPurpose.Version1,
        });
    }

    // Skep 0.3.0 does not refuse a purpose that it does not know, and would misread its requests after a downgrade.
    // Version 3 is that of RelayHello.
    private static short VersionOf(PeerPurpose purpose) => purpose switch
    {
        PeerPurpose.Version1 => 1,
        PeerPurpose.FollowUncheckedStart => 4,
        _ => 2,
    };

    // A follower of Skep 0.3.0 truncates its whole log if the leader has none of its epochs. It is told to stop at an unchecked start.
    private static (int Epoch, long End) DivergenceFor(PeerPurpose purpose, in LeaderResponse leader)
    {
        ReplicaResponse response = leader.Response;
        bool wouldLoseRecords = purpose < PeerPurpose.FollowUncheckedStart && leader.IsStartUnchecked == true
            && response is { Result: ReplicaResult.Diverges, Epoch: EpochHistory.None } && response.To.End > leader.LogStart;
        return wouldLoseRecords ? (response.To.LastEpoch, leader.LogStart) : (response.Epoch, response.EpochEnd);
    }

    // A follower of Skep 0.3.0 deletes its records before any start that it is sent. In place of an unchecked one, it gets its own.
    private static long LogStartFor(PeerPurpose purpose, in LeaderResponse response)
    {
        ReplicaRequest request = response.Response.To;
        bool wouldLoseRecords = purpose < PeerPurpose.FollowUncheckedStart && response.IsStartUnchecked == true
            && request.End >= response.LogStart;
        return wouldLoseRecords ? Math.Min(request.LogStart, response.LogStart) : response.LogStart;
    }
}
