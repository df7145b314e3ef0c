using System.Collections.Concurrent;
using System.Collections.Immutable;
using Skep.Kafka;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>
/// The latest replicas of each partition whose reassignment this broker took part in. After a recovery of the cluster, they show whether
/// the managers' assignment is outdated. A reassignment copies from a leader, so one of the former replicas knows of it.
/// </summary>
internal sealed class KnownMoves
{
    private const string Name = "moves";

    private readonly IDisk _disk;
    private readonly DiskSpace _space;
    private readonly ConcurrentDictionary<PartitionId, ImmutableArray<int>> _replicas = [];
    private readonly bool _wasCorrupt;
    private readonly Lock _gate = new();
    private bool _isSaved = true;

    /// <exception cref="InvalidDataException">The file is of a later version.</exception>
    public KnownMoves(IDisk disk, DiskSpace space)
    {
        (_disk, _space) = (disk, space);
        if (disk.ReadMetadata(Name, out _wasCorrupt) is not { } content)
        {
            return;
        }

        var reader = new KafkaReader(content);
        for (int left = reader.Int32(); left > 0; left--)
        {
            var partition = new PartitionId(reader.Uuid(), reader.Int32());
            int[] replicas = new int[reader.Int32()];
            for (int i = 0; i < replicas.Length; i++)
            {
                replicas[i] = reader.Int32();
            }

            _replicas[partition] = [.. replicas];
        }
    }

    public bool Contains(PartitionId partition) => _replicas.ContainsKey(partition);

    /// <summary>Whether the partition was last seen on a broker besides these, or that knowledge is lost.</summary>
    public bool MayHaveOtherReplicas(PartitionId partition, ImmutableArray<int> replicas) =>
        _replicas.TryGetValue(partition, out ImmutableArray<int> known) ? known.Except(replicas).Any() : _wasCorrupt;

    public void Set(PartitionId partition, ImmutableArray<int> replicas)
    {
        lock (_gate)
        {
            if (!_replicas.GetValueOrDefault(partition, []).SequenceEqual(replicas))
            {
                _replicas[partition] = replicas;
                _isSaved = false;
            }
        }
    }

    public void Remove(PartitionId partition)
    {
        lock (_gate)
        {
            bool wasKnown = _replicas.TryRemove(partition, out _);
            _isSaved &= !wasKnown;
        }
    }

    /// <summary>Writes the changes. On a full disk, the next call tries again.</summary>
    public void Save()
    {
        lock (_gate)
        {
            if (_isSaved)
            {
                return;
            }

            try
            {
                _disk.WriteMetadata(Name, Serialize(), _space);
                _isSaved = true;
            }
            catch (DiskException e) when (e.IsFull)
            {
                _isSaved = false;
            }
        }
    }

    private KafkaWriter Serialize()
    {
        var writer = new KafkaWriter();
        writer.Int32(_replicas.Count);
        foreach ((PartitionId partition, ImmutableArray<int> replicas) in _replicas)
        {
            writer.Uuid(partition.Topic);
            writer.Int32(partition.Index);
            writer.Int32(replicas.Length);
            foreach (int broker in replicas)
            {
                writer.Int32(broker);
            }
        }

        return writer;
    }
}
