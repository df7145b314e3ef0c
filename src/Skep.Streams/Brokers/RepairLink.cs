using System.Buffers;
using Skep.Kafka;
using Skep.Streams.Sending;
using Skep.Streams.Storage;

namespace Skep.Streams.Brokers;

/// <summary>A connection on which one broker fetches ranges of records from another, one request at a time.</summary>
internal sealed class RepairLink(Stream stream) : IDisposable
{
    private readonly FrameReader _frames = new(stream, PeerMessages.MaxFrameBytes);
    private readonly KafkaWriter _writer = new();

    /// <summary>Serves the other broker's requests until it goes away.</summary>
    public static async Task ServeAsync(Stream stream, FrameReader frames, Func<PartitionId, Replica?> find, CancellationToken ct)
    {
        var writer = new KafkaWriter();
        while (await frames.NextAsync(ct) is { } request)
        {
            using (Outgoing.Defer())
            {
                Respond(request, find, writer);
            }

            await stream.WriteAsync(writer.Written, ct);
        }
    }

    /// <summary>Sends the hello frame.</summary>
    public async Task BeginAsync(BrokerIdentity self, CancellationToken ct)
    {
        int frame = _writer.BeginFrame();
        PeerMessages.WriteHello(_writer, self, PeerPurpose.Repair);
        _writer.EndFrame(frame);
        await stream.WriteAsync(_writer.Written, ct);
    }

    /// <summary>Fetches the first records that the other replica has in a range of offsets.</summary>
    /// <returns>Records that are valid until the next call; none if it has none; null if it cannot tell now.</returns>
    public async Task<ReadOnlyMemory<byte>?> FetchAsync(PartitionId partition, int leaderEpoch, long from, long to, CancellationToken ct)
    {
        _writer.Clear();
        int frame = _writer.BeginFrame();
        _writer.Uuid(partition.Topic);
        _writer.Int32(partition.Index);
        _writer.Int32(leaderEpoch);
        _writer.Int64(from);
        _writer.Int64(to);
        _writer.EndFrame(frame);
        await stream.WriteAsync(_writer.Written, ct);
        var reader = new KafkaReader(await _frames.NextAsync(ct) ?? throw new IOException("the broker closed the connection"));
        return reader.Int16() == 0 ? reader.Bytes(isFlexible: false) : default(ReadOnlyMemory<byte>?);
    }

    public void Dispose()
    {
        stream.Dispose();
        _frames.Dispose();
    }

    private static void Respond(ReadOnlyMemory<byte> request, Func<PartitionId, Replica?> find, KafkaWriter writer)
    {
        var reader = new KafkaReader(request);
        var partition = new PartitionId(reader.Uuid(), reader.Int32());
        Records records = find(partition)?.ReadForRepair(reader.Int32(), reader.Int64(), reader.Int64())
            ?? new Records(KafkaError.UnknownTopicOrPartition);
        writer.Clear();
        int frame = writer.BeginFrame();
        writer.Int16(records.Error);
        writer.Int32(records.Length);
        if (records.Buffer is { } buffer)
        {
            buffer.AsSpan(0, records.Length).CopyTo(writer.Room(records.Length));
            ArrayPool<byte>.Shared.Return(buffer);
        }

        writer.EndFrame(frame);
    }
}
