using System.Buffers.Binary;
using System.Net.Security;
using System.Text;
using Skep.Router.Serving;

namespace Skep.Router.Tests;

public sealed class A_router_that_drains
{
    private const byte Headers = 1, Settings = 4, GoAway = 7;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Serves_an_HTTP2_request_that_was_sent_before_its_client_saw_GOAWAY()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync();
        await using SslStream client = await router.HandshakeForHttp2Async();
        await client.WriteAsync((byte[])[.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. Frame(Settings, 0, 0, []), .. Get(stream: 1)], Ct);
        await ReadUntilAsync(client, Headers);
        _ = router.Router.DrainAsync(Ct);

        await client.WriteAsync(Get(stream: 3), Ct);
        await ReadUntilAsync(client, GoAway);
        await router.Clock.UntilTimersAsync(RequestHandler.GoAwayTime);
        await client.WriteAsync(Get(stream: 5), Ct);

        Assert.Equal(5, await ReadUntilAsync(client, Headers));
        router.Clock.Advance(RequestHandler.GoAwayTime);
        Assert.Equal(3, await ReadUntilAsync(client, Headers));
    }

    // HPACK's static entries for GET, https and /, and then :authority. The flags end the headers and the stream.
    private static byte[] Get(byte stream) =>
        Frame(Headers, 0b101, stream, [0x82, 0x87, 0x84, 0x01, (byte)Site.Length, .. Encoding.ASCII.GetBytes(Site)]);

    private static byte[] Frame(byte type, byte flags, byte stream, byte[] payload) =>
        [0, 0, (byte)payload.Length, type, flags, 0, 0, 0, stream, .. payload];

    // Returns the stream of the next frame of that type.
    private static async Task<int> ReadUntilAsync(SslStream client, byte type)
    {
        byte[] header = new byte[9];
        do
        {
            await client.ReadExactlyAsync(header, Ct).AsTask().WaitAsync(TestTimeout, Ct);
            await client.ReadExactlyAsync(new byte[BinaryPrimitives.ReadInt32BigEndian(header) >> 8], Ct);
        }
        while (header[3] != type);
        return BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(5));
    }
}
