using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// A connection to the engine that became a plain stream in both directions after one request. .NET's HTTP client cannot close one
/// direction alone, which tells a command that its input has ended.
/// </summary>
internal sealed class HijackedStream : NetworkStream
{
    private const int MaxHeaderBytes = 16 * 1024;
    private const int FrameHeaderBytes = 8;
    private const int PieceBytes = 64 * 1024;

    private byte[] _early = [];

    private HijackedStream(Socket socket)
        : base(socket, ownsSocket: true)
    {
    }

    /// <exception cref="EngineException">The engine rejected the request.</exception>
    public static async Task<HijackedStream> OpenAsync(string socketPath, Uri path, byte[] json, CancellationToken ct)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(socketPath), ct);
            var stream = new HijackedStream(socket);
            string head = string.Create(
                CultureInfo.InvariantCulture,
                $"POST {path} HTTP/1.1\r\nHost: engine\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n"
                + $"Content-Type: application/json\r\nContent-Length: {json.Length}\r\n\r\n");
            await stream.WriteAsync((byte[])[.. Encoding.ASCII.GetBytes(head), .. json], ct);
            await stream.ReadHeadAsync(ct);
            return stream;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public void EndWriting() => Socket.Shutdown(SocketShutdown.Send);

    /// <summary>Passes on a process's output until the stream ends. Without a terminal it has frames, as a container's log does.</summary>
    /// <param name="write">Receives one chunk at a time; true for standard error.</param>
    public async Task ReadOutputAsync(bool hasTerminal, Func<bool, ReadOnlyMemory<byte>, ValueTask> write, CancellationToken ct)
    {
        byte[] piece = new byte[PieceBytes];
        if (hasTerminal)
        {
            int read;
            while ((read = await ReadAsync(piece, ct)) > 0)
            {
                await write(false, piece.AsMemory(0, read));
            }
        }
        else
        {
            byte[] header = new byte[FrameHeaderBytes];
            while (await ReadAtLeastAsync(header, FrameHeaderBytes, throwOnEndOfStream: false, ct) == FrameHeaderBytes)
            {
                for (uint left = BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(4)); left > 0;)
                {
                    int read = await ReadAsync(piece.AsMemory(0, (int)Math.Min(left, PieceBytes)), ct);
                    if (read == 0)
                    {
                        throw new IOException("the engine closed the stream in the middle of a frame");
                    }

                    await write(header[0] == 2, piece.AsMemory(0, read));
                    left -= (uint)read;
                }
            }
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_early.Length == 0)
        {
            return await base.ReadAsync(buffer, cancellationToken);
        }

        int taken = Math.Min(_early.Length, buffer.Length);
        _early.AsSpan(0, taken).CopyTo(buffer.Span);
        _early = _early[taken..];
        return taken;
    }

    private async Task ReadHeadAsync(CancellationToken ct)
    {
        byte[] buffer = new byte[MaxHeaderBytes];
        int read = 0, end;
        while ((end = buffer.AsSpan(0, read).IndexOf("\r\n\r\n"u8)) < 0)
        {
            int more = read < buffer.Length ? await base.ReadAsync(buffer.AsMemory(read), ct) : 0;
            if (more == 0)
            {
                throw new IOException("the engine closed the connection before it responded");
            }

            read += more;
        }

        string status = Encoding.ASCII.GetString(buffer, 0, buffer.AsSpan().IndexOf((byte)'\r'));
        _early = buffer[(end + 4)..read];
        if (!status.Contains(" 101 ", StringComparison.Ordinal) && !status.Contains(" 200 ", StringComparison.Ordinal))
        {
            string[] words = status.Split(' ', 3);
            var code = (HttpStatusCode)int.Parse(words[1], CultureInfo.InvariantCulture);
            throw new EngineException(code, EngineException.Words(Encoding.UTF8.GetString(_early), code));
        }
    }
}
