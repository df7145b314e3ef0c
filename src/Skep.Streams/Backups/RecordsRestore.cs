using System.Buffers;
using Google.Protobuf;
using Skep.Kafka;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Backups;

/// <summary>Reads one backup into staged topics.</summary>
internal sealed class RecordsRestore(StreamsService streams, TimeProvider time, StreamsSelection selection, Stream input)
{
    private const int AppendBytes = 1024 * 1024;

    private readonly PartitionLeaders _leaders = new(streams, time);
    private readonly ArrayBufferWriter<byte> _batches = new();

    /// <summary>The simulation derives ids from its seed.</summary>
    public Func<Guid> NewTopicId { get; init; } = Guid.NewGuid;

    public async Task<TopicActivation> StageAsync(CancellationToken ct)
    {
        await RecordsFormat.ReadMagicAsync(input, ct);
        RecordsContents contents = (await NextAsync(ct)).Contents ?? throw RecordsFormat.Invalid("it lacks the list of its topics");
        HashSet<string> wanted = [.. TopicSelection.Among(contents.Topics, selection, "the backup")];
        foreach (string name in wanted)
        {
            RestoreRules.Refusal(streams.Metadata, selection.Prefix + name, selection.Replace)?.ThrowIfRefused();
        }

        List<RestoredTopic> complete = [];
        RecordsEntry entry = await NextAsync(ct);
        while (entry.Topic is { } stored)
        {
            RestoredTopic? topic = wanted.Contains(stored.Name) ? new(stored, selection, streams.Metadata, NewTopicId()) : null;
            entry = await ReadTopicAsync(stored, topic, ct);
            if (entry.IsDeleted)
            {
                entry = await NextAsync(ct);
            }
            else if (topic is not null)
            {
                complete.Add(topic);
            }
        }

        List<string> warnings = [];
        for (; entry.HasWarning; entry = await NextAsync(ct))
        {
            warnings.Add(entry.Warning);
        }

        if (!entry.IsComplete)
        {
            throw RecordsFormat.Invalid("its entries are out of order");
        }

        _ = TopicSelection.Among(complete.Select(static topic => topic.Stored.Name), selection, "the backup");
        return new(streams, time, selection, complete, contents.CreatedMs) { WarningsOfBackup = warnings };
    }

    // Returns the entry that follows. Without a topic, it only skips.
    private async Task<RecordsEntry> ReadTopicAsync(BackedUpTopic stored, RestoredTopic? topic, CancellationToken ct)
    {
        if (topic is not null)
        {
            (await streams.ProposeAsync(topic.Stage(streams.Metadata), ct)).ThrowIfRefused();
        }

        RecordsEntry entry = await NextAsync(ct);
        for (int index = 0; index < stored.Partitions && !entry.IsDeleted; index++)
        {
            long start = entry.HasPartitionStart ? entry.PartitionStart : throw RecordsFormat.Invalid("a partition is missing");
            entry = await ReadPartitionAsync(topic, index, start, ct) ? await NextAsync(ct) : new() { IsDeleted = true };
        }

        for (; entry.Group is { } group; entry = await NextAsync(ct))
        {
            topic?.Groups.Add(group);
        }

        return entry;
    }

    // False if the topic was deleted during the backup.
    private async Task<bool> ReadPartitionAsync(RestoredTopic? topic, int index, long start, CancellationToken ct)
    {
        RecordsEntry? entry = null;
        long end = 0;
        while (entry is null)
        {
            entry = await RecordsFormat.ReadAsync(input, _batches, ct);
            if (entry is { IsDeleted: false, HasPartitionEnd: false })
            {
                throw RecordsFormat.Invalid("a partition has no end");
            }

            if (entry is not null || _batches.WrittenCount >= AppendBytes)
            {
                end = topic is null ? 0 : await AppendAsync(topic, index, new() { PreviousEnd = end, End = entry?.PartitionEnd ?? 0 }, ct);
                _batches.ResetWrittenCount();
            }
        }

        // The log can start there only once it reaches that far.
        if (topic is not null && start > 0)
        {
            await AppendAsync(topic, index, new() { PreviousEnd = end, End = end, Start = start }, ct);
        }

        return !entry.IsDeleted;
    }

    // Returns the partition's new end.
    private async Task<long> AppendAsync(RestoredTopic topic, int index, RecordsToAppend append, CancellationToken ct)
    {
        for (ReadOnlySpan<byte> left = _batches.WrittenSpan; RecordBatch.TryRead(left, out RecordBatch batch);)
        {
            append.End = Math.Max(append.End, batch.LastOffset + 1);
            topic.LatestMs = Math.Max(topic.LatestMs ?? 0, batch.MaxTimestamp);
            left = left[batch.Bytes.Length..];
        }

        if (append.End > 0)
        {
            var request = new CopyRecords { Append = append, Batches = ByteString.CopyFrom(_batches.WrittenSpan) };
            if (await _leaders.SendAsync(new PartitionId(topic.Id, index), request, ct) is { Error: not 0 } refusal)
            {
                throw RecordsFormat.Invalid(refusal.Message);
            }
        }

        topic.HighestOffset = Math.Max(topic.HighestOffset, append.End);
        return append.End;
    }

    private async Task<RecordsEntry> NextAsync(CancellationToken ct) =>
        await RecordsFormat.ReadAsync(input, _batches, ct) ?? throw RecordsFormat.Invalid("a batch is outside any partition");
}
