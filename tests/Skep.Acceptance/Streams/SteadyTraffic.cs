using System.Collections.Concurrent;
using System.Globalization;
using System.Runtime.CompilerServices;
using Confluent.Kafka;

namespace Skep.Acceptance.Streams;

/// <summary>
/// A producer that writes a number to each of some partitions every few milliseconds, and a consumer that reads them. Both are clients of
/// Kafka as applications have them. The traffic notes the longest pause of each partition.
/// </summary>
internal sealed class SteadyTraffic : IAsyncDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly TopicPartition[] _partitions;
    private readonly IProducer<Null, string> _producer;
    private readonly IConsumer<Ignore, string> _consumer;
    private readonly CancellationTokenSource _ending = new();
    private readonly ConcurrentDictionary<TopicPartition, long> _read = [];
    private readonly ConcurrentDictionary<TopicPartition, (long Last, TimeSpan Longest)> _pauses = [];
    private readonly ConcurrentQueue<string> _wrong = [];
    private readonly Task _writing;
    private readonly Task _reading;
    private long _written;
    private volatile bool _isOver;

    static SteadyTraffic() => RuntimeHelpers.RunClassConstructor(typeof(Client_Confluent_Kafka_for_DOTNET).TypeHandle);

    public SteadyTraffic(string servers, IEnumerable<TopicPartition> partitions)
    {
        _partitions = [.. partitions];
        _producer = new ProducerBuilder<Null, string>(new ProducerConfig
        {
            BootstrapServers = servers,
            EnableIdempotence = true,
            LingerMs = 0,
        }).Build();
        _consumer = new ConsumerBuilder<Ignore, string>(new ConsumerConfig { BootstrapServers = servers, GroupId = "steady" }).Build();
        _consumer.Assign(_partitions.Select(static p => new TopicPartitionOffset(p, Offset.Beginning)));
        _writing = WriteAsync();
        _reading = Task.Run(Read);
    }

    /// <summary>The longest time in which a partition gave the consumer nothing.</summary>
    public (TopicPartition Partition, TimeSpan Time) MaxPause =>
        _pauses.Select(static p => (p.Key, p.Value.Longest)).MaxBy(static p => p.Longest);

    /// <summary>How many numbers each partition has got.</summary>
    public long Written => Interlocked.Read(ref _written);

    /// <summary>Begins to measure pauses again.</summary>
    public void Measure() => _pauses.Clear();

    /// <summary>Stops writing, and reads the rest.</summary>
    /// <returns>What was wrong; nothing if each partition gave each number once and in order.</returns>
    public async Task<string[]> EndAsync()
    {
        await _ending.CancelAsync();
        await _writing;
        _producer.Flush(Timeout);
        await TestCluster.Wait.Until(
            "everything is read", () => !_wrong.IsEmpty || _partitions.All(p => _read.GetValueOrDefault(p) == Written));
        return [.. _wrong];
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _isOver = true;
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _producer.Dispose();
        _consumer.Dispose();
        _ending.Dispose();
    }

    private async Task WriteAsync()
    {
        using var timer = new PeriodicTimer(Period);
        while (!_ending.IsCancellationRequested)
        {
            string number = Written.ToString(CultureInfo.InvariantCulture);
            foreach (TopicPartition partition in _partitions)
            {
                _producer.Produce(partition, new Message<Null, string> { Value = number }, report =>
                {
                    if (report.Error.IsError)
                    {
                        _wrong.Enqueue($"{partition}: {number} was not written: {report.Error.Reason}");
                    }
                });
            }
            Interlocked.Increment(ref _written);
            await timer.WaitForNextTickAsync(CancellationToken.None);
        }
    }

    private void Read()
    {
        while (!_isOver)
        {
            if (_consumer.Consume(Period) is not { } read)
            {
                continue;
            }
            long expected = _read.GetValueOrDefault(read.TopicPartition);
            if (read.Message.Value != expected.ToString(CultureInfo.InvariantCulture))
            {
                _wrong.Enqueue($"{read.TopicPartition}: {read.Message.Value} came instead of {expected}");
            }
            _read[read.TopicPartition] = expected + 1;
            long now = TimeProvider.System.GetTimestamp();
            (long last, TimeSpan longest) = _pauses.GetValueOrDefault(read.TopicPartition, (now, TimeSpan.Zero));
            TimeSpan pause = TimeProvider.System.GetElapsedTime(last, now);
            _pauses[read.TopicPartition] = (now, pause > longest ? pause : longest);
        }
    }
}
