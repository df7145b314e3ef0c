using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.Streams.Tests.Brokers;

namespace Skep.Streams.Tests.Cluster;

/// <summary>A read_committed consumer that follows one partition from its start.</summary>
internal sealed class CommittedReader
{
    private readonly SimulatedCluster _cluster;
    private readonly ModelPartition _partition;
    private Task _reading = Task.CompletedTask;
    private long _position;

    public CommittedReader(SimulatedCluster cluster, int partition)
    {
        (_cluster, _partition) = (cluster, cluster.Partitions[partition]);
        var process = new SimulatedProcess(cluster.Scheduler, "consumer");
        process.Run(() => _reading = ReadAsync(process, SimulatedProducer.TopicOf(partition)));
    }

    public List<string> Values { get; } = [];

    /// <summary>Waits until the consumer is at the end of the leader's log, which no open transaction may hold it back from.</summary>
    public List<string> ReadToEnd()
    {
        long? End() => _cluster.Brokers.ElementAtOrDefault(_partition.State.Leader - 1)?.Broker?.Find(_partition.Id)?.End;
        _cluster.Until("a read_committed consumer reaches the end", () => _reading.IsFaulted || _position == End(), seconds: 40);
        Assert.Null(_reading.Exception);
        return Values;
    }

    private async Task ReadAsync(SimulatedProcess process, string topic)
    {
        var client = new SimulatedClient(_cluster, process, () => _partition.State.Leader);
        while (true)
        {
            var wanted = new FetchPartition { FetchOffset = _position, MaxBytes = _cluster.Random.Next(100, 5_000) };
            FetchResponse response = await client.RetryAsync<FetchResponse>(
                11,
                new FetchRequest { IsolationLevel = 1, MaxBytes = 5_000, Topics = [new() { Name = topic, Partitions = [wanted] }] },
                static r => r.Responses[0].Partitions[0].ErrorCode);
            Take(response.Responses[0].Partitions[0]);
            await Task.Delay(TimeSpan.FromMilliseconds(60), process.Time);
        }
    }

    private void Take(FetchedPartition fetched)
    {
        Assert.Equal(0, fetched.ErrorCode);
        for (ReadOnlySpan<byte> left = CommittedBatches.Of(fetched).Span; RecordBatch.TryRead(left, out RecordBatch batch);)
        {
            Values.AddRange(batch.IsControl ? [] : Batches.Values(batch.Bytes));
            _position = batch.LastOffset + 1;
            left = left[batch.Bytes.Length..];
        }
    }
}
