using Skep.Pipelines.Counting;
using Skep.Pipelines.Definition;

namespace Skep.Pipelines.Running;

/// <summary>
/// Counts the partitions of one slot. At a window's end it writes what it counted and commits where the next one begins, in one
/// transaction. Without transactions it first commits which records the window has, so that a successor repeats the same count.
/// </summary>
/// <param name="slot">The slot of the service, from 1 on.</param>
/// <param name="decompress">Decompresses batches.</param>
public sealed class CountingTask(
    PipelineDefinition definition, int slot, IPipelineStreams streams, BatchDecompressor decompress, TimeProvider time)
{
    private static readonly TimeSpan LookForPartitions = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LookAtOthers = TimeSpan.FromMilliseconds(500);

    // Brokers forget a group whose offsets nobody has committed for a week.
    private static readonly TimeSpan CommitAgain = TimeSpan.FromDays(1);

    private readonly Dictionary<int, Counted> _partitions = [];
    private PipelinePlaces? _places;
    private long _aheadMs;
    private DateTimeOffset _placesAt;
    private DateTimeOffset _partitionsAt;

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Reads and counts the available records, and writes the closed windows.</summary>
    /// <exception cref="IOException">A broker is unreachable. Retry shortly.</exception>
    public async Task StepAsync(CancellationToken ct)
    {
        await FindPartitionsAsync(ct);
        await LookAtOthersAsync(ct);
        var wanted = _partitions.Values.Where(p => !Waits(p)).ToDictionary(static p => p.Counter.Partition, static p => p.Counter.Next);
        DateTimeOffset fetchedAt = time.GetUtcNow();
        IReadOnlyList<FetchedRecords> fetched = await streams.FetchAsync(definition.Source, wanted, ct);
        try
        {
            if (fetched.Any(r => r.First <= wanted[r.Partition]))
            {
                _places = await PipelinePlaces.ReadAsync(definition, streams, ct);
            }

            await CommitAsync(await WithoutOvertakenAsync(Take(fetched, fetchedAt), ct), [], ct);
            while (_partitions.Values.Where(static p => p.Counter.HasEnded).ToList() is { Count: > 0 } ended)
            {
                await EndAsync(await WithoutOvertakenAsync(ended, ct), ct);

                // The rest of what was fetched, unless the partition waits, or continues at an earlier place.
                foreach (FetchedRecords records in fetched)
                {
                    Counted partition = _partitions[records.Partition];
                    if (!Waits(partition) && partition.Counter.Next >= wanted[records.Partition])
                    {
                        partition.Counter.Take(records.Batches.Span, NowMs);
                    }
                }
            }
        }
        catch
        {
            // It is unknown what was written, but the committed positions are known.
            _partitions.Clear();
            _partitionsAt = default;
            throw;
        }
    }

    private async Task FindPartitionsAsync(CancellationToken ct)
    {
        if (time.GetUtcNow() - _partitionsAt < LookForPartitions)
        {
            return;
        }

        if (_partitions.Count == 0)
        {
            await streams.FenceAsync(ct);
        }

        int count = await streams.PartitionsAsync(definition.Source, ct);
        _aheadMs = definition.WindowsAhead(count) * (long)definition.Window.TotalMilliseconds;
        _places = await PipelinePlaces.ReadAsync(definition, streams, ct);
        for (int partition = slot - 1; partition < count; partition += definition.Tasks)
        {
            if (!_partitions.ContainsKey(partition))
            {
                Load(partition);
            }
        }

        _placesAt = _partitionsAt = time.GetUtcNow();
    }

    // Whether it is so far ahead of the results that the windows between them would fill the memory.
    private bool Waits(Counted partition) => partition.Counter.After > _places!.Written + _aheadMs;

    // Partitions without records go as far as the others. Those that are ahead wait for the others.
    private async Task LookAtOthersAsync(CancellationToken ct)
    {
        if (time.GetUtcNow() - _placesAt >= LookAtOthers && _partitions.Values.Any(p => !p.Counter.IsOpen || Waits(p)))
        {
            _places = await PipelinePlaces.ReadAsync(definition, streams, ct);
            _placesAt = time.GetUtcNow();
        }
    }

    // Returns the partitions that have no open window, and go as far as the others. Windows close by the time before the fetch: if the
    // task was frozen since, it knows nothing of the records that arrived meanwhile.
    private List<Counted> Take(IReadOnlyList<FetchedRecords> fetched, DateTimeOffset fetchedAt)
    {
        var moved = new List<Counted>();
        foreach (FetchedRecords records in fetched)
        {
            Counted partition = _partitions[records.Partition];
            PartitionCounter counter = partition.Counter;
            if (records.First is { } first)
            {
                if (first > counter.Next)
                {
                    counter.SkipTo(first);
                }
                else
                {
                    partition.Committed = _places!.Of(records.Partition);
                    partition.Counter = New(records.Partition, PlaceIn(records, first, partition));
                    moved.Add(partition);
                }

                continue;
            }

            long before = counter.Next;
            counter.Take(records.Batches.Span, NowMs);
            if ((counter.Next > before && counter.HasRecords) || counter.Next < records.End)
            {
                partition.QuietSince = counter.HasRecords ? time.GetUtcNow() : partition.QuietSince;
                if (counter.Next >= records.End)
                {
                    counter.EndOverdue(fetchedAt.ToUnixTimeMilliseconds(), _places!.Latest);
                }
            }
            else if (fetchedAt - partition.QuietSince >= definition.Grace
                && counter.AdvanceIdle(fetchedAt.ToUnixTimeMilliseconds(), _places!.Latest))
            {
                moved.Add(partition);
            }
            else if (time.GetUtcNow() - partition.CommittedAt >= CommitAgain && !counter.HasEnded)
            {
                moved.Add(partition);
            }
        }

        return moved;
    }

    // Where to continue in a log that ends before the partition's position. If nothing is committed for it, the topic was recreated.
    // Otherwise the log has lost its last records, as when an unreplicated broker loses its disk.
    private static Place PlaceIn(FetchedRecords records, long first, Counted partition) =>
        partition.Committed is not { } known ? new Place(first, partition.Counter.After)
        : known.Offset < records.End ? known with { End = Math.Min(known.End, records.End) }
        : new Place(records.End, known.After, Until: known.Until);

    // A task that was frozen or partitioned finds here that another one has advanced.
    private async Task<List<Counted>> WithoutOvertakenAsync(List<Counted> partitions, CancellationToken ct)
    {
        if (partitions.Count == 0)
        {
            return partitions;
        }

        _places = await PipelinePlaces.ReadAsync(definition, streams, ct);
        _placesAt = time.GetUtcNow();
        foreach (Counted overtaken in partitions.Where(p => _places.Of(p.Counter.Partition)?.IsBehind(p.Committed) == true))
        {
            // With transactions it exits here, unless the offsets were reset by hand.
            await streams.FenceAsync(ct);
            Load(overtaken.Counter.Partition);
        }

        return [.. partitions.Where(p => _partitions[p.Counter.Partition] == p)];
    }

    private async Task EndAsync(List<Counted> ended, CancellationToken ct)
    {
        if (!streams.IsTransactional)
        {
            await CommitAsync(ended, [], ct);
        }

        var parts = new List<KeyValuePair<byte[], byte[]>>();
        foreach (Counted partition in ended)
        {
            parts.AddRange(partition.Counter.Parts().Select(static p => KeyValuePair.Create(p.Key, p.ToBytes())));
            partition.Counter.Begin();
        }

        await CommitAsync(ended, parts, ct);
    }

    private async Task CommitAsync(List<Counted> partitions, List<KeyValuePair<byte[], byte[]>> parts, CancellationToken ct)
    {
        if (partitions.Count == 0)
        {
            return;
        }

        await streams.WriteAsync(
            definition.PartsTopic,
            parts,
            [.. partitions.Select(p => new CommittedText(
                definition.Source, p.Counter.Partition, p.Counter.Place.Offset, p.Counter.Place.Text))],
            ct);
        foreach (Counted partition in partitions)
        {
            (partition.Committed, partition.CommittedAt) = (partition.Counter.Place, time.GetUtcNow());
        }
    }

    private void Load(int partition)
    {
        // One that is new begins with its first record, in a window whose result is not written.
        Place? committed = _places!.Of(partition);
        PartitionCounter counter = New(partition, committed ?? new Place(0, _places.Written));
        _partitions[partition] = new Counted(counter)
        {
            Committed = committed,
            CommittedAt = time.GetUtcNow(),
            QuietSince = time.GetUtcNow(),
        };
    }

    private PartitionCounter New(int partition, Place place) => new(definition.Rules, partition, place, decompress);

    private sealed class Counted(PartitionCounter counter)
    {
        public PartitionCounter Counter { get; set; } = counter;

        /// <summary>What the group has of it.</summary>
        public Place? Committed { get; set; }

        /// <summary>When that was committed, or read.</summary>
        public DateTimeOffset CommittedAt { get; set; }

        /// <summary>Since when there is nothing more to read.</summary>
        public DateTimeOffset QuietSince { get; set; }
    }
}
