using Skep.Kafka;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>
/// The partitions that the folder had once, and of which it lacks records since. After a restore from a backup the managers may believe
/// that the broker still has them.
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

    /// <summary>The partitions.</summary>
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

    /// <summary>Notes on the disk that records of partitions are about to go.</summary>
    /// <returns>Whether it is noted.</returns>
    public bool Add(IEnumerable<PartitionId> partitions) => Change(() => partitions.Count(_partitions.Add));

    /// <summary>Notes on the disk that the managers count on the copies of partitions again, or that nobody needs them.</summary>
    /// <returns>Whether it is noted. If not, the next change is noted with it.</returns>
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
