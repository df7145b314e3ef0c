using System.Collections.Immutable;
using Google.Protobuf;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Metadata;

/// <summary>A topic with its partitions.</summary>
/// <param name="Id">Its id. A topic that is recreated under the same name has another.</param>
/// <param name="Settings">How its records are kept.</param>
/// <param name="Partitions">The state of each partition.</param>
internal sealed record Topic(Guid Id, string Name, TopicSettings Settings, ImmutableArray<PartitionState> Partitions)
{
    /// <summary>More would make one entry of the managers' log too long.</summary>
    public const int MaxPartitions = 10_000;

    /// <summary>Whether a restore has given its name to another topic. It then takes no writes.</summary>
    public bool IsReplaced { get; init; }

    public StreamsRecord ToRecord()
    {
        var info = new TopicInfo { Id = Wire.Bytes(Id), Name = Name, IsReplaced = IsReplaced };
        foreach ((string name, string value) in Settings.Given)
        {
            info.Settings.Add(name, value);
        }

        return new StreamsRecord { Topic = info };
    }

    public StreamsRecord ToRecord(int index) => ToRecord(index, Partitions[index]);

    public StreamsRecord ToRecord(int index, PartitionState state) => new()
    {
        Partition = new PartitionInfo
        {
            Topic = Wire.Bytes(Id),
            Index = index,
            Replicas = { state.Replicas },
            InSync = { state.InSync },
            Leader = state.Leader,
            LeaderEpoch = state.LeaderEpoch,
            Version = state.Version,
            Target = { state.Target },
            Before = { state.Before },
            Reason = state.Reason,
            Left = { state.Left },
            Eligible = { state.Eligible },
            Suspect = { state.Suspect },
            MinNextOffset = state.MinNextOffset,
            MinStartOffset = state.MinStartOffset,
            Recovered = { state.IsRecovering ? state.Recovered : [] },
        },
    };

    public PartitionHealth HealthOf(int index) => Partitions[index] switch
    {
        { Leader: PartitionState.NoLeader } => PartitionHealth.Offline,
        var p when p.InSync.Length >= p.ReplicationFactor => PartitionHealth.Healthy,
        var p when p.HasEnoughInSync(MinInSync(index)) => PartitionHealth.UnderReplicated,
        _ => PartitionHealth.UnderMinInSync,
    };

    /// <summary>The in-sync replicas without which no record is committed.</summary>
    public int MinInSync(int index) => Settings.MinInSync(Partitions[index].ReplicationFactor);
}
