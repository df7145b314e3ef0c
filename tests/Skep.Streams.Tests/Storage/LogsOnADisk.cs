using Skep.Kafka;
using Skep.Simulation;
using Skep.Streams.Storage;

namespace Skep.Streams.Tests.Storage;

/// <summary>Two logs on a disk that loses power, with what each of them must still have.</summary>
internal sealed class LogsOnADisk
{
    private static readonly PartitionId[] Ids = [new(new Guid(1, 0, 0, new byte[8]), 0), new(new Guid(2, 0, 0, new byte[8]), 7)];

    private readonly Random _random;
    private readonly LogWorkload _workload;
    private readonly List<(long Offset, int Value)>[] _written = [[], []];

    // Cut off, and perhaps not yet so on the disk.
    private readonly List<(long Offset, int Value)>[] _cutOff = [[], []];

    // Cut off or never synced, and still in the file until the next append. A salvage cannot tell them from records that the journal has
    // lost.
    private readonly List<(long Offset, int Value)>[] _inFile = [[], []];

    // Cut off, and within the log again after a salvage. It may have found only some of them, and reports the others as missing.
    private readonly HashSet<long>[] _salvaged = [[], []];
    private readonly long[] _durable = new long[Ids.Length];
    private readonly long[] _start = new long[Ids.Length];
    private readonly int[] _epoch = [1, 1];
    private SectorDisk _disk = new();
    private DataDirectory _directory;
    private int _value;

    public LogsOnADisk(int seed, LogWorkload workload)
    {
        (_random, _workload) = (new Random(seed), workload);
        _directory = Open();
    }

    /// <summary>Does something at random.</summary>
    public void Next()
    {
        int i = _random.Next(Ids.Length);
        PartitionLog log = _directory.Get(Ids[i]);
        int choice = _random.Next(100);
        if (choice < _workload.AppendBelow && !log.IsBusy)
        {
            Append(i, log);
        }
        else if (choice < _workload.SyncBelow)
        {
            Sync(i, log);
        }
        else if (choice < _workload.TruncateBelow)
        {
            Truncate(i, log);
        }
        else if (choice < _workload.DeleteBelow)
        {
            Delete(i, log);
        }
        else if (choice < 93)
        {
            log.CloseFiles();
            _directory.Journal.EndFile();
            _directory.CheckpointIfDue();
        }
        else
        {
            LosePower();
        }

        if (!_workload.IsLazy)
        {
            NoteSynced();
        }

        Check();
    }

    private DataDirectory Open() => TestDirectories.Open(_disk);

    private void Append(int i, PartitionLog log)
    {
        log.Settings = new LogSettings(_workload.SegmentBytes, TimeSpan.FromDays(1), _workload.IsLazy);
        int count = 1 + _random.Next(3);
        using var batches = new MemoryStream();
        long end = log.End.Offset;
        for (int b = 0; b < count; b++)
        {
            var builder = new RecordBatchBuilder();
            for (int left = 1 + _random.Next(3); left > 0; left--)
            {
                _written[i].Add((end++, ++_value));
                builder.Add(_value, null, BitConverter.GetBytes(_value).Concat(new byte[_random.Next(200)]).ToArray());
            }

            byte[] batch = builder.Build();
            RecordBatch.TryRead(batch, out RecordBatch built);
            RecordBatch.SetPlace(batch, end - built.Count, _epoch[i]);
            batches.Write(batch);
        }

        log.Append(batches.ToArray());
        _inFile[i].Clear();
    }

    private void Sync(int i, PartitionLog log)
    {
        _directory.Journal.WriteRound();
        Array.ForEach(_cutOff, static c => c.Clear());
        if (_workload.IsLazy)
        {
            log.Flush();
            _durable[i] = log.End.Offset;
        }
    }

    private void Delete(int i, PartitionLog log)
    {
        long limit = _workload.DeletesUnsynced ? log.End.Offset : _durable[i];
        long start = _start[i] + _random.NextInt64(limit - _start[i] + 1);
        log.Delete(start);
        _start[i] = Math.Max(start, _start[i]);
    }

    private void Truncate(int i, PartitionLog log)
    {
        if (log.End.Offset <= _start[i])
        {
            return;
        }

        long offset = _start[i] + _random.NextInt64(log.End.Offset - _start[i]);
        log.Truncate(offset);
        _cutOff[i].AddRange(_written[i].Where(w => w.Offset >= log.End.Offset));
        _inFile[i].AddRange(_written[i].Where(w => w.Offset >= log.End.Offset));
        _written[i].RemoveAll(w => w.Offset >= log.End.Offset);
        _salvaged[i].RemoveWhere(salvaged => salvaged >= log.End.Offset);
        _durable[i] = Math.Min(_durable[i], log.End.Offset);
        _epoch[i]++;
    }

    private void LosePower()
    {
        _disk = _disk.AfterPowerLoss(_random);
        _directory = Open();
        for (int i = 0; i < Ids.Length; i++)
        {
            PartitionLog log = _directory.Get(Ids[i]);
            Assert.True(log.End.Offset >= _durable[i], $"log {i} ends at {log.End.Offset}, and had {_durable[i]} on disk");
            Assert.True(log.Start <= _start[i], $"log {i} begins at {log.Start}, and nobody deleted more than {_start[i]}");
            _start[i] = log.Start;
            _written[i].AddRange(_cutOff[i]);
            _written[i].AddRange(_directory.Corruption == DataCorruption.None ? [] : _inFile[i]);
            _inFile[i].AddRange(_written[i].Where(w => w.Offset >= log.End.Offset));
            _written[i].RemoveAll(w => w.Offset >= log.End.Offset);
            _salvaged[i].UnionWith(_directory.Corruption == DataCorruption.None ? [] : _cutOff[i].Select(static w => w.Offset));

            // The partition list counts records that were never synced, so their bytes may be missing.
            _salvaged[i].UnionWith(_written[i].Select(static w => w.Offset).Where(offset => _workload.IsLazy && offset >= _durable[i]));
            _salvaged[i].RemoveWhere(salvaged => salvaged >= log.End.Offset);
            _cutOff[i].Clear();
            _durable[i] = log.End.Offset;
        }
    }

    private void NoteSynced()
    {
        for (int i = 0; i < Ids.Length; i++)
        {
            // While a log is busy, its synced offset can be that of a restart which is not on disk.
            PartitionLog log = _directory.Get(Ids[i]);
            _durable[i] = log.IsBusy ? Math.Min(_durable[i], log.Synced.Offset) : log.Synced.Offset;
        }
    }

    // What a log has must have been written there. After a power loss that may be what was cut off just before.
    private void Check()
    {
        int i = _random.Next(Ids.Length);
        PartitionLog log = _directory.Get(Ids[i]);
        if (log.End.Offset == log.Start)
        {
            return;
        }

        long offset = log.Start + _random.NextInt64(log.End.Offset - log.Start);
        if (_salvaged[i].Contains(offset) && log.Find(offset, verifies: true) is null)
        {
            Assert.NotNull(log.MissingAt(offset));
            return;
        }

        foreach ((long at, int value) in Read(log, offset))
        {
            Assert.Contains((at, value), _written[i]);
            _written[i].RemoveAll(w => w.Offset == at && w.Value != value);
        }
    }

    private static List<(long Offset, int Value)> Read(PartitionLog log, long offset)
    {
        LogView view = log.Find(offset, verifies: true)!.Value;
        byte[] bytes = new byte[view.Length];
        Assert.True(view.Read(bytes, long.MaxValue, verifies: true, out _) > 0);
        Assert.True(RecordBatch.TryRead(bytes, out RecordBatch batch));
        Assert.InRange(offset, batch.BaseOffset, batch.LastOffset);
        var read = new List<(long, int)>();
        var records = new RecordReader(batch.Payload);
        while (records.MoveNext())
        {
            read.Add((batch.BaseOffset + records.Current.OffsetDelta, BitConverter.ToInt32(records.Current.Value)));
        }

        return read;
    }
}
