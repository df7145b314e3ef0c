using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Skep.Kafka.Client.Tests;

/// <summary>A broker with the topic "orders", whose partitions are in the states that a test gives them.</summary>
internal sealed class ScriptedBroker : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ScriptedPartition[] _partitions;

    public ScriptedBroker(params ScriptedPartition[] partitions)
    {
        _partitions = partitions;
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    /// <summary>Called before each response with the key of its API. An exception closes the connection.</summary>
    public Action<short> OnRequest { get; set; } = static _ => { };

    /// <summary>The responses to further APIs, by their keys.</summary>
    public Dictionary<short, Func<IKafkaStructure>> Responses { get; } = [];

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true)
        {
            _ = ServeAsync(await _listener.AcceptTcpClientAsync());
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        using NetworkStream stream = client.GetStream();
        byte[] length = new byte[sizeof(int)];
        while (await stream.ReadAtLeastAsync(length, length.Length, throwOnEndOfStream: false) > 0)
        {
            byte[] frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
            await stream.ReadExactlyAsync(frame);
            await stream.WriteAsync(Respond(frame));
        }
    }

    private ReadOnlyMemory<byte> Respond(byte[] frame)
    {
        var reader = new KafkaReader(frame);
        var writer = new KafkaWriter();
        (short key, short version) = (reader.Int16(), reader.Int16());
        int start = writer.BeginFrame();
        writer.Int32(reader.Int32());
        reader.NullableText(isFlexible: false);
        if (key is not (ApiKeys.Fetch or ApiKeys.ApiVersions or ApiKeys.FindCoordinator))
        {
            reader.TagCount();
            writer.UnsignedVarint(0);
        }
        OnRequest(key);
        IKafkaStructure response = key switch
        {
            ApiKeys.Metadata => Describe(),
            ApiKeys.ListOffsets => List(ListOffsetsRequest.Read(ref reader, version)),
            ApiKeys.Fetch => Fetch(FetchRequest.Read(ref reader, version)),
            _ => Responses[key](),
        };
        response.Write(writer, version);
        writer.EndFrame(start);
        return writer.Written;
    }

    private MetadataResponse Describe() => new()
    {
        Brokers = [new MetadataBroker { NodeId = 1, Host = "127.0.0.1", Port = ((IPEndPoint)_listener.LocalEndpoint).Port }],
        Topics = [new MetadataTopic
        {
            Name = "orders",
            Partitions = [.. _partitions.Select(static (p, i) =>
                new MetadataPartition { Index = i, LeaderId = p.HasLeader ? 1 : -1, ReplicaNodes = [1], IsrNodes = [1] })],
        }],
    };

    private ListOffsetsResponse List(ListOffsetsRequest request) => new()
    {
        Topics = [new ListedTopic
        {
            Name = "orders",
            Partitions = [.. request.Topics[0].Partitions.Select(p => (p.Timestamp, _partitions[p.Index]) switch
            {
                (_, { HasLeader: false }) => new ListedPartition { Index = p.Index, ErrorCode = KafkaError.NotLeader },
                (-2, _) => new ListedPartition { Index = p.Index, Offset = 0 },
                (_, { OldWatermark: not null }) => new ListedPartition { Index = p.Index, ErrorCode = KafkaError.OffsetNotAvailable },
                (_, var partition) => new ListedPartition { Index = p.Index, Offset = partition.Records.Length },
            })],
        }],
    };

    private FetchResponse Fetch(FetchRequest request) => new()
    {
        Responses = [new FetchedTopic { Name = "orders", Partitions = [.. request.Topics[0].Partitions.Select(Read)] }],
    };

    // One record for each fetch.
    private FetchedPartition Read(FetchPartition wanted)
    {
        ScriptedPartition partition = _partitions[wanted.Index];
        if (!partition.HasLeader)
        {
            return new FetchedPartition { Index = wanted.Index, ErrorCode = KafkaError.NotLeader };
        }
        int watermark = partition.OldWatermark ?? partition.Records.Length;
        byte[] batch = [];
        if (wanted.FetchOffset < Math.Min(watermark, partition.CompactedFrom))
        {
            var builder = new RecordBatchBuilder();
            builder.Add(0, null, Encoding.UTF8.GetBytes(partition.Records[wanted.FetchOffset]));
            batch = builder.Build();
            RecordBatch.SetPlace(batch, wanted.FetchOffset, 0);
        }
        return new FetchedPartition { Index = wanted.Index, HighWatermark = watermark, Records = batch };
    }
}

/// <summary>A partition with its committed records.</summary>
internal sealed record ScriptedPartition(params string[] Records)
{
    public bool HasLeader { get; set; } = true;

    /// <summary>The offset from which on compaction has removed all batches.</summary>
    public int CompactedFrom { get; init; } = int.MaxValue;

    /// <summary>The high watermark of a new leader that has not heard from its followers; null when it knows the true one.</summary>
    public int? OldWatermark { get; set; }
}
