using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Tests.Metadata;

/// <summary>The managers' state, changed by one command after the other.</summary>
internal sealed class ManagersAtWork
{
    private long _index;

    public StreamsMetadata State { get; private set; } = StreamsMetadata.Empty;

    public Outcome Do(StreamsCommand command)
    {
        (StreamsRecords changes, Outcome outcome) = StreamsRules.Apply(State, command, ++_index);
        State = State.With(changes);
        return outcome;
    }

    /// <summary>A broker starts with a directory in which it finds the epoch of its last start.</summary>
    public Outcome Start(string node, byte directory, long directoryEpoch = 0, string rack = "") => Do(new StreamsCommand
    {
        StartBroker = new StartBroker
        {
            NodeId = node,
            Start = new BrokerStart { Folder = Wire.Bytes(Id(directory)), FolderEpoch = directoryEpoch, Rack = rack },
        },
    });

    public Outcome Serve(int broker, long? epoch = null) =>
        Do(new StreamsCommand { Serve = new BrokerEpoch { Broker = broker, Epoch = epoch ?? EpochOf(broker) } });

    public Outcome Miss(int broker, long? epoch = null) =>
        Do(new StreamsCommand { Miss = new BrokerEpoch { Broker = broker, Epoch = epoch ?? EpochOf(broker) } });

    /// <summary>So many brokers start, and serve: 1, 2 and so on, each with the directory of its number.</summary>
    public void StartBrokers(int count, Func<int, string>? rackOf = null)
    {
        for (int broker = 1; broker <= count; broker++)
        {
            Start($"node {broker}", (byte)broker, rack: rackOf?.Invoke(broker) ?? "");
            Serve(broker);
        }
    }

    public Outcome Create(string name, byte id, params int[][] partitions)
    {
        var command = new CreateTopic { Topic = new TopicInfo { Id = Wire.Bytes(Id(id)), Name = name } };
        command.Partitions.AddRange(partitions.Select(static p => new Replicas { Brokers = { p } }));
        return Do(new StreamsCommand { Create = command });
    }

    public Outcome Delete(byte id) => Do(new StreamsCommand { Delete = new DeleteTopic { Topic = Wire.Bytes(Id(id)) } });

    public Outcome Add(byte id, int first, params int[][] partitions)
    {
        var command = new AddPartitions { Topic = Wire.Bytes(Id(id)), First = first };
        command.Partitions.AddRange(partitions.Select(static p => new Replicas { Brokers = { p } }));
        return Do(new StreamsCommand { Add = command });
    }

    /// <summary>The leader of a partition asks for these in-sync replicas.</summary>
    public Outcome ChangeInSync(byte id, int index, params int[] inSync)
    {
        PartitionState? state = index >= 0 ? State.Find(Id(id))?.Partitions.ElementAtOrDefault(index) : null;
        var change = new InSyncChange
        {
            Topic = Wire.Bytes(Id(id)),
            Index = index,
            Leader = state?.Leader ?? 1,
            LeaderEpoch = state?.LeaderEpoch ?? 1,
            Version = state?.Version ?? 1,
        };
        change.InSync.AddRange(inSync.Select(b => new BrokerEpoch { Broker = b, Epoch = EpochOf(b) }));
        return Do(new StreamsCommand { InSync = change });
    }

    /// <summary>An operator moves a partition; without brokers, back to where it was.</summary>
    public Outcome Move(byte id, params int[] target) => Do(MoveOf(id, version: 0, target));

    public static StreamsCommand MoveOf(byte id, int version, int[] target) => new()
    {
        Move = new MovePartition { Partition = new PartitionKey { Topic = Wire.Bytes(Id(id)) }, Version = version, Target = { target } },
    };

    public Outcome Elect(byte id, bool isUnclean = false) => Do(new StreamsCommand
    {
        Elect = new ElectLeader { Partition = new PartitionKey { Topic = Wire.Bytes(Id(id)) }, IsUnclean = isUnclean },
    });

    /// <summary>The cluster is restored from a backup of this state.</summary>
    public void Restore()
    {
        var backup = new StreamsBackup { Records = { State.ToRecords() } };
        _ = RestoredStreams.Groups(backup);
        State = StreamsMetadata.Empty.With(new StreamsRecords { IsWhole = true, Records = { backup.Records } });
    }

    public PartitionState Partition(byte topic, int index = 0) => State.Find(Id(topic))!.Partitions[index];

    public long EpochOf(int broker) => State.Brokers.GetValueOrDefault(broker)?.Record.Epoch ?? 0;

    public static Guid Id(byte number) => new(number, 0, 0, new byte[8]);
}
