using Skep.Kafka;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>
/// The partitions that were removed from this directory, and whose records it therefore lacks. After a restore from a backup, the managers
/// may believe that the broker still has them.
/// </summary>
internal sealed class GivenAway
{
    private const string Name = "given-away";

    private readonly IDisk _disk;
    private readonly DiskSpace _space;
    private readonly HashSet<PartitionId> _partitions = [];
    private readonly Lock _gate = new();
    private bool _isNoted = true;

    /// <exception cref="InvalidDataException">The file is of a later version.</exception>
    public GivenAway(IDisk disk, DiskSpace space, out bool isCorrupt)
    {
        (_disk, _space) = (disk, space);
        if (disk.ReadMetadata(Name, out isCorrupt) is { } content)
        {
            var reader = new KafkaReader(content);
            for (int left = reader.Int32(); left > 0; left--)
            {
                _partitions.Add(new PartitionId(reader.Uuid(), reader.Int32()));
            }
        }
        else if (isCorrupt)
        {
            disk.Delete(Name);
        }
    }

    public PartitionId[] All
    {
        get
        {
            lock (_gate)
            {
                return [.. _partitions];
            }
        }
    }

    public bool Contains(PartitionId partition)
    {
        lock (_gate)
        {
            return _partitions.Contains(partition);
        }
    }

    /// <summary>Durably records that the partitions' records are about to be deleted.</summary>
    /// <returns>Whether it was recorded.</returns>
    public bool Add(IEnumerable<PartitionId> partitions) => Change(() => partitions.Count(_partitions.Add));

    /// <summary>Durably records that the managers rely on these replicas again, or that they are no longer needed.</summary>
    /// <returns>Whether it was recorded. If not, it is recorded with the next change.</returns>
    public bool Remove(IEnumerable<PartitionId> partitions) => Change(() => partitions.Count(_partitions.Remove));

    private bool Change(Func<int> change)
    {
        lock (_gate)
        {
            if (change() == 0 && _isNoted)
            {
                return true;
            }

            var writer = new KafkaWriter();
            writer.Int32(_partitions.Count);
            foreach (PartitionId partition in _partitions)
            {
                writer.Uuid(partition.Topic);
                writer.Int32(partition.Index);
            }

            try
            {
                _disk.WriteMetadata(Name, writer, _space);
                _isNoted = true;
            }
            catch (DiskException e) when (e.IsFull)
            {
                _isNoted = false;
            }

            return _isNoted;
        }
    }
}
