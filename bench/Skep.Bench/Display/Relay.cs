using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Skep.Bench.Display;

/// <summary>A proxy that adds latency and counts bytes.</summary>
internal sealed class Relay : IDisposable
{
    private const int PieceBytes = 64 * 1024;

    private readonly Socket _listener;
    private readonly EndPoint _target;
    private readonly TimeSpan _delay;
    private long _bytes;

    /// <param name="from">Where it listens; port 0 for a free one.</param>
    /// <param name="target">The upstream endpoint.</param>
    /// <param name="roundTrip">The added round-trip time.</param>
    public Relay(EndPoint from, EndPoint target, TimeSpan roundTrip)
    {
        (_target, _delay) = (target, roundTrip / 2);
        _listener = NewSocket(from);
        _listener.Bind(from);
        _listener.Listen(64);
        _ = AcceptAsync();
    }

    /// <summary>Its port, where it listens on one.</summary>
    public int Port => ((IPEndPoint)_listener.LocalEndPoint!).Port;

    /// <summary>Bytes delivered in both directions.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    public void Dispose() => _listener.Dispose();

    private static Socket NewSocket(EndPoint end) => end is UnixDomainSocketEndPoint
        ? new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)
        : new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                Socket client = await _listener.AcceptAsync();
                Socket server = NewSocket(_target);
                await server.ConnectAsync(_target);
                _ = CarryAsync(client, server);
                _ = CarryAsync(server, client);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // It is closed.
        }
    }

    private async Task CarryAsync(Socket from, Socket to)
    {
        var late = Channel.CreateBounded<(long Due, byte[] Piece)>(10_000);
        Task delivering = DeliverAsync(late.Reader, to);
        byte[] piece = new byte[PieceBytes];
        try
        {
            int read;
            while ((read = await from.ReceiveAsync(piece)) > 0)
            {
                await late.Writer.WriteAsync((Environment.TickCount64 + (long)_delay.TotalMilliseconds, piece[..read]));
            }
        }
        catch (SocketException)
        {
            // Close the other side too.
        }
        late.Writer.Complete();
        await delivering;
    }

    private async Task DeliverAsync(ChannelReader<(long Due, byte[] Piece)> late, Socket to)
    {
        try
        {
            await foreach ((long due, byte[] piece) in late.ReadAllAsync())
            {
                if (due - Environment.TickCount64 is > 0 and { } wait)
                {
                    await Task.Delay((int)wait);
                }
                await to.SendAsync(piece);
                Interlocked.Add(ref _bytes, piece.Length);
            }
            to.Shutdown(SocketShutdown.Send);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The reader has disconnected.
        }
    }
}
