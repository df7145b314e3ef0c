using System.Buffers.Binary;
using System.Globalization;
using System.Net.Sockets;
using Skep.Jute;

namespace Skep.Acceptance.Coordination;

/// <summary>A session whose bytes the test sends itself, when and in what pieces it likes.</summary>
internal sealed class RawClient : IDisposable
{
    private readonly TcpClient _client = new() { NoDelay = true };

    private RawClient()
    {
    }

    public static async Task<RawClient> ConnectAsync(string server, CancellationToken ct, int timeoutMs = 30_000)
    {
        var made = new RawClient();
        string[] parts = server.Split(':');
        await made._client.ConnectAsync(parts[0], int.Parse(parts[1], CultureInfo.InvariantCulture), ct);
        await made.SendAsync(JuteFrame.Make(o => JuteFrame.Put(o, new ConnectRequest(0, 0, timeoutMs, 0, new byte[16], false))), ct);
        await made.ReadAsync(ct);
        return made;
    }

    public static byte[] Get(int xid, string path) => JuteFrame.Make(output =>
    {
        JuteFrame.Put(output, new RequestHeader(xid, (int)OpCode.GetData));
        JuteFrame.Put(output, new PathWatchRequest(path, false));
    });

    public Task SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken ct) => _client.GetStream().WriteAsync(bytes, ct).AsTask();

    /// <summary>Returns the first field of the next frame: the number of its request.</summary>
    public async Task<int> ReadAsync(CancellationToken ct)
    {
        byte[] number = new byte[4];
        await _client.GetStream().ReadExactlyAsync(number, ct);
        byte[] frame = new byte[BinaryPrimitives.ReadInt32BigEndian(number)];
        await _client.GetStream().ReadExactlyAsync(frame, ct);
        return BinaryPrimitives.ReadInt32BigEndian(frame);
    }

    /// <summary>Says nothing until the server closes the connection, as it does when the session is over.</summary>
    public async Task BeSilentAsync(CancellationToken ct)
    {
        try
        {
            while (true)
            {
                await ReadAsync(ct);
            }
        }
        catch (IOException)
        {
            // Closed.
        }
    }

    public void Dispose() => _client.Dispose();
}
