using Skep.Pipelines.Counting;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Passing;

namespace Skep.Pipelines.Running;

/// <summary>
/// Passes on the records of one slot's partitions. Each step writes them, logs the values that <c>unique</c> has seen, and commits the
/// offsets, in one transaction.
/// </summary>
/// <param name="slot">The slot of the service, from 1 on.</param>
public sealed class PassingTask(
    PipelineDefinition definition, int slot, IPipelineStreams streams, BatchDecompressor decompress, TimeProvider time)
{
    private static readonly TimeSpan LookForPartitions = TimeSpan.FromSeconds(10);

    // Brokers forget a group whose offsets nobody has committed for a week.
    private static readonly TimeSpan CommitAgain = TimeSpan.FromDays(1);

    private readonly RecordPasser _passer = definition.NewPasser(decompress);
    private readonly Dictionary<int, PassingPlace> _places = [];
    private PartReader? _seenLog;
    private DateTimeOffset _partitionsAt;
    private DateTimeOffset _committedAt;

    /// <summary>Whether the filter of <c>unique</c> takes no more values.</summary>
    public bool IsFilterFull => _passer.Seen?.IsFull == true;

    /// <exception cref="IOException">A broker is unreachable. Retry shortly.</exception>
    public async Task StepAsync(CancellationToken ct)
    {
        try
        {
            await FindPartitionsAsync(ct);
            var wanted = _places.ToDictionary(static p => p.Key, static p => p.Value.Next);
            IReadOnlyList<FetchedRecords> fetched = await streams.FetchAsync(definition.Source, wanted, ct);

            // The output may be full before the last partition, so the longest backlog comes first.
            foreach (FetchedRecords records in fetched.OrderByDescending(records => records.End - wanted[records.Partition]))
            {
                PassingPlace place = _places[records.Partition];
                _places[records.Partition] = records.First is { } first
                    ? await ResumeAsync(records, first, place, ct)
                    : _passer.Take(records.Partition, records.Batches.Span, place);
            }

            bool isDue = time.GetUtcNow() - _committedAt >= CommitAgain;
            await CommitAsync([.. _places.Keys.Where(partition => isDue || _places[partition].Next != wanted[partition])], ct);
        }
        catch
        {
            // It is unknown what was written, but the committed positions are known.
            _places.Clear();
            _partitionsAt = default;
            throw;
        }
        finally
        {
            _passer.ClearOutput();
        }
    }

    private async Task FindPartitionsAsync(CancellationToken ct)
    {
        if (time.GetUtcNow() - _partitionsAt < LookForPartitions)
        {
            return;
        }

        bool isStarting = _places.Count == 0;
        await (isStarting ? streams.FenceAsync(ct) : Task.CompletedTask);
        int count = await streams.PartitionsAsync(definition.Source, ct);
        PipelinePlaces committed = await PipelinePlaces.ReadAsync(definition, streams, ct);
        await (isStarting ? LoadSeenKeysAsync(committed.NextPart, ct) : Task.CompletedTask);
        for (int partition = slot - 1; partition < count; partition += definition.Tasks)
        {
            // An update may have made room in the filter.
            PassingTally tally = committed.TallyOf(partition);
            _places.TryAdd(partition, new(committed.Of(partition)?.Offset ?? 0, IsFilterFull ? tally : tally with { Unremembered = 0 }));
        }

        _partitionsAt = time.GetUtcNow();
    }

    private async Task LoadSeenKeysAsync(long from, CancellationToken ct)
    {
        if (_passer.Seen is not { } seen)
        {
            return;
        }

        seen.BeginLoad();
        _seenLog ??= new(definition.PartsTopic, from, streams, decompress, (_, _, value) => seen.Load(value));
        _seenLog.ForgetEnd();
        if (!await _seenLog.TryCatchUpAsync(ct))
        {
            throw new IOException($"{definition.PartsTopic} has an open transaction; see swarmctl streams why {definition.PartsTopic}");
        }
    }

    // The offset is outside the log: records were deleted before they were read, the topic was recreated, or the log has lost its end.
    private async Task<PassingPlace> ResumeAsync(FetchedRecords records, long first, PassingPlace place, CancellationToken ct)
    {
        if (first > place.Next)
        {
            return new(first, place.Tally.Plus(new() { Skipped = first - place.Next }));
        }

        bool isRecreated = (await PipelinePlaces.ReadAsync(definition, streams, ct)).Of(records.Partition) is null;
        return place with { Next = isRecreated ? first : records.End };
    }

    private async Task CommitAsync(List<int> partitions, CancellationToken ct)
    {
        if (partitions.Count == 0)
        {
            return;
        }

        await (_passer.Output.Count > 0 ? streams.PassAsync(definition.Target, _passer.Output, ct) : Task.CompletedTask);
        await streams.WriteAsync(
            definition.PartsTopic,
            _passer.Seen?.PendingRecords() ?? [],
            partitions.ConvertAll(p => new CommittedText(definition.Source, p, _places[p].Next, _places[p].Tally.Text)),
            ct);
        _passer.Seen?.Commit();
        _committedAt = time.GetUtcNow();
    }
}
