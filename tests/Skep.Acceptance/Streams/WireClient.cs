using System.Buffers.Binary;
using System.Net.Sockets;
using Skep.Kafka;

namespace Skep.Acceptance.Streams;

/// <summary>A connection on which a test says exactly which version of which call it sends.</summary>
internal sealed class WireClient(TcpClient client) : IDisposable
{
    private const string Name = "wire";
    private int _last;

    public static async Task<WireClient> ConnectAsync(string address)
    {
        string[] parts = address.Split(':');
        var client = new TcpClient();
        await client.ConnectAsync(parts[0], int.Parse(parts[1], System.Globalization.CultureInfo.InvariantCulture));
        return new WireClient(client);
    }

    /// <summary>Waits for a starting broker, which closes connections until it has the cluster's metadata.</summary>
    public static Task UntilServedAsync(string address) => Wait.Until($"the broker at {address} serves", async () =>
    {
        using WireClient client = await ConnectAsync(address);
        return (await client.AskAsync<MetadataResponse>(12, new MetadataRequest { Topics = [] })).Brokers.Length > 0;
    });

    /// <summary>Sends a request in a version, and reads the response, which must have that version's layout to its last byte.</summary>
    public async Task<TResponse> AskAsync<TResponse>(short version, IKafkaStructure request)
        where TResponse : IKafkaMessage<TResponse>
    {
        const short ApiVersions = 18;
        KafkaApi api = TResponse.Api;
        byte[] answer = await AskAsync(api.Key, version, api.IsFlexible(version), writer => request.Write(writer, version));
        var reader = new KafkaReader(answer);
        Assert.Equal(_last, reader.Int32());
        if (api.IsFlexible(version) && api.Key != ApiVersions)
        {
            Assert.Equal(0, reader.TagCount());
        }
        TResponse read = TResponse.Read(ref reader, version);
        Assert.Equal(0, reader.Left);
        return read;
    }

    /// <summary>Sends a request of any call and version, known or not, and reads the response with its header.</summary>
    public async Task<byte[]> AskAsync(short api, short version, bool isFlexible, Action<KafkaWriter> write)
    {
        var writer = new KafkaWriter();
        int frame = writer.BeginFrame();
        writer.Int16(api);
        writer.Int16(version);
        writer.Int32(++_last);
        writer.Text(Name, isFlexible: false);
        if (isFlexible)
        {
            writer.UnsignedVarint(0);
        }
        write(writer);
        writer.EndFrame(frame);
        NetworkStream stream = client.GetStream();
        await stream.WriteAsync(writer.Written);
        byte[] length = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(length);
        byte[] answer = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
        await stream.ReadExactlyAsync(answer);
        return answer;
    }

    public void Dispose() => client.Dispose();
}
