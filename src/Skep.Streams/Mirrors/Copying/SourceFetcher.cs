using System.Buffers;
using System.Net;
using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.Streams.Brokers;
using Skep.Streams.Mirrors.Source;
using Skep.Streams.Sending;

namespace Skep.Streams.Mirrors.Copying;

/// <summary>Sends the requests of all partitions that one broker of the source leads, over one connection.</summary>
internal sealed class SourceFetcher(DnsEndPoint leader, SourceClient client, LocalBroker broker, CopyFaults faults)
{
    private const int MaxBytes = 16 * 1024 * 1024;
    private const int MaxPartitionBytes = 4 * 1024 * 1024;
    private const int IdleWaitMs = 500;
    private const int ReplicationWaitMs = 10;

    private readonly ArrayBufferWriter<byte> _buffer = new();
    private int _round;

    /// <param name="assigned">Returns the current assignments.</param>
    public async Task RunAsync(Func<IEnumerable<CopyAssignment>> assigned, CancellationToken ct)
    {
        IEnumerable<CopyAssignment>? known = null;
        Dictionary<CopyAssignment, PartitionCopy> copies = [];
        while (!ct.IsCancellationRequested)
        {
            if (assigned() is var latest && !ReferenceEquals(latest, known))
            {
                known = latest;
                copies = latest.ToDictionary(static a => a, a => copies.GetValueOrDefault(a) ?? new PartitionCopy(a, broker, faults));
            }

            ILookup<CopyStep, PartitionCopy> steps;
            using (Outgoing.Defer())
            {
                steps = copies.Values.ToLookup(static c => c.Next());
            }

            PartitionCopy[] active = [.. steps.Where(static s => s.Key > CopyStep.Replicate).SelectMany(static s => s)];
            int waitMs = steps.Any(static s => s.Key is not (CopyStep.Fetch or CopyStep.Pause)) ? ReplicationWaitMs : IdleWaitMs;
            try
            {
                await ValidateAsync([.. steps[CopyStep.Validate]], ct);
                await ListAsync([.. steps[CopyStep.FindStart]], OffsetLookup.Beginning, ct);
                await ListAsync([.. steps[CopyStep.FindEnd]], OffsetLookup.End, ct);
                await (steps.Contains(CopyStep.Fetch) ? FetchAsync([.. steps[CopyStep.Fetch]], waitMs, ct) : DelayAsync(waitMs, ct));
            }
            catch (IOException e)
            {
                Array.ForEach(active, copy => copy.Fail(e.Message));
            }
        }
    }

    // Each partition that was requested gets at most one response.
    private static void Deliver<TKey, TResponse>(
        PartitionCopy[] copies,
        Func<CopyAssignment, TKey> topicOf,
        IEnumerable<(TKey Topic, int Index, TResponse Response)> responses,
        Action<PartitionCopy, TResponse> take)
    {
        Dictionary<(TKey, int), PartitionCopy> waiting = copies.ToDictionary(c => (topicOf(c.Assignment), c.Assignment.Id.Index));
        using var outgoing = Outgoing.Defer();
        foreach ((TKey topic, int index, TResponse response) in responses)
        {
            if (waiting.Remove((topic, index), out PartitionCopy? copy))
            {
                take(copy, response);
            }
        }

        foreach (PartitionCopy copy in waiting.Values)
        {
            copy.Fail("the source's response omits the partition; a quota may be throttling the mirror");
        }
    }

    private Task DelayAsync(int ms, CancellationToken ct) => Task.Delay(TimeSpan.FromMilliseconds(ms), broker.Time, ct);

    private async Task ValidateAsync(PartitionCopy[] copies, CancellationToken ct)
    {
        if (copies.Length == 0)
        {
            return;
        }

        var request = new OffsetForLeaderEpochRequest
        {
            ReplicaId = -1,
            Topics = [.. copies.GroupBy(static c => c.Assignment.Topic).Select(static t => new EpochTopic
            {
                Name = t.Key,
                Partitions = [.. t.Select(static c => new EpochPartition
                {
                    Index = c.Assignment.Id.Index,
                    CurrentLeaderEpoch = c.Assignment.SourceEpoch,
                    LeaderEpoch = c.LastEpoch,
                })],
            })],
        };
        EpochEndTopic[] topics = (await client.SendAsync<OffsetForLeaderEpochResponse>(leader, request, ct)).Topics;
        Deliver(
            copies, static a => a.Topic, from t in topics from p in t.Partitions select (t.Name, p.Index, p), static (c, p) => c.Take(p));
    }

    private async Task ListAsync(PartitionCopy[] copies, long timestamp, CancellationToken ct)
    {
        if (copies.Length == 0)
        {
            return;
        }

        var request = new ListOffsetsRequest
        {
            Topics = [.. copies.Select(static c => c.Assignment).GroupBy(static a => a.Topic).Select(t => new ListOffsetsTopic
            {
                Name = t.Key,
                Partitions = [.. t.Select(
                    a => new ListOffsetsPartition { Index = a.Id.Index, CurrentLeaderEpoch = a.SourceEpoch, Timestamp = timestamp })],
            })],
        };
        ListedTopic[] topics = (await client.SendAsync<ListOffsetsResponse>(leader, request, ct)).Topics;
        Deliver(
            copies, static a => a.Topic, from t in topics from p in t.Partitions select (t.Name, p.Index, p), static (c, p) => c.Take(p));
    }

    private async Task FetchAsync(PartitionCopy[] copies, int waitMs, CancellationToken ct)
    {
        // The first partitions may fill a response, and only the first gets a batch above the limit, so they take turns.
        _round = (_round + 1) % copies.Length;
        var request = new FetchRequest
        {
            MaxWaitMs = waitMs,
            MinBytes = 1,
            MaxBytes = MaxBytes,
            IsolationLevel = CommittedBatches.IsolationLevel,
            Topics = [.. copies.Skip(_round).Concat(copies.Take(_round)).GroupBy(static c => c.Assignment.SourceTopic).Select(
                static t => new FetchTopic
                {
                    TopicId = t.Key,
                    Partitions = [.. t.Select(static c => new FetchPartition
                    {
                        Index = c.Assignment.Id.Index,
                        CurrentLeaderEpoch = c.Assignment.SourceEpoch,
                        FetchOffset = c.FetchOffset,
                        MaxBytes = MaxPartitionBytes,
                    })],
                })],
        };
        FetchResponse response = await client.SendAsync<FetchResponse>(leader, request, ct);
        if (response.ErrorCode != 0)
        {
            throw new IOException(SourceClient.Describe(response.ErrorCode));
        }

        Deliver(
            copies,
            static a => a.SourceTopic,
            from t in response.Responses from p in t.Partitions select (t.TopicId, p.Index, p),
            (c, p) => c.Take(p, _buffer));
    }
}
