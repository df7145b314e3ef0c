using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Metadata;

/// <summary>A broker, as the managers know it.</summary>
/// <param name="Id">Its number, which its node keeps.</param>
/// <param name="Start">Its last start message, with its addresses.</param>
/// <param name="Record">Whether it is alive, and which data it has.</param>
internal sealed record Broker(int Id, string NodeId, BrokerStart Start, BrokerRecord Record)
{
    /// <summary>Its desired state.</summary>
    public BrokerStanding Standing { get; init; }

    /// <summary>Whether new replicas may be placed on it.</summary>
    public bool AcceptsReplicas => Record.IsAlive && Standing == BrokerStanding.Active;

    public static Broker From(BrokerInfo info) => new(
        info.Id,
        info.NodeId,
        info.Start,
        new BrokerRecord(Wire.Id(info.Start.Folder), info.Epoch, info.ServedEpoch, info.IsAlive))
    {
        Standing = info.Standing,
    };

    public StreamsRecord ToRecord() => new()
    {
        Broker = new BrokerInfo
        {
            Id = Id,
            NodeId = NodeId,
            Start = Start,
            Epoch = Record.Epoch,
            ServedEpoch = Record.ServedEpoch,
            IsAlive = Record.IsAlive,
            Standing = Standing,
        },
    };
}
