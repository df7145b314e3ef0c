using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Skep.Linux;

namespace Skep.Networking.Dns;

/// <summary>Serves a UDP socket with blocking calls on one thread: a local response takes two system calls and no allocation.</summary>
internal sealed class UdpServer(
    Socket socket, DnsClients clients, FloodIsolation isolation, QueryHandler handler, DnsCounters counters, DnsLog log)
{
    private const int AddressOffset = 4; // in sockaddr_in

    private readonly SocketAddress _source = new(AddressFamily.InterNetwork);
    private readonly byte[] _query = new byte[DnsQuery.MaxLength], _response = new byte[ResponseWriter.MaxUdpLength];
    private uint _drops;

    /// <param name="draining">Ends it within the socket's receive timeout, or when the socket is closed.</param>
    /// <param name="ct">Also abandons the queries that it has received.</param>
    public Task RunAsync(CancellationToken draining, CancellationToken ct) => Task.Factory.StartNew(
        () =>
        {
            Thread.CurrentThread.Name = "dns";
            var detector = new FloodDetector(CheckQueue);
            while (!draining.IsCancellationRequested)
            {
                try
                {
                    ServeOne(detector, ct);
                }
                catch (Exception e)
                {
                    Report(e, ct);
                }
            }
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private bool CheckQueue()
    {
        (bool isCongested, uint drops) = DnsSockets.QueueOf(socket);
        counters.Count(Outcome.Dropped, unchecked(drops - _drops));
        _drops = drops;
        return isCongested;
    }

    private void ServeOne(FloodDetector detector, CancellationToken ct)
    {
        if (Descriptors.TryReceiveFrom(socket, _query, _source) is not { } received)
        {
            return;
        }

        ct.ThrowIfCancellationRequested();
        uint source = BinaryPrimitives.ReadUInt32BigEndian(_source.Buffer.Span[AddressOffset..]);
        DnsClient? client = clients.Find(AddressBits.Of(source));
        if (detector.IsFlood(source))
        {
            isolation.Isolate(source);
            log.Flood(client?.TaskId ?? "(unknown)");
        }

        (int length, Task<byte[]>? forwarded) = handler.Handle(client, _query.AsSpan(0, received), tcp: false, _response, ct);
        if (forwarded is not null)
        {
            var destination = new SocketAddress(_source.Family, _source.Size);
            _source.Buffer.CopyTo(destination.Buffer);
            _ = RespondAsync(forwarded, destination, ct);
        }
        else if (length > 0)
        {
            socket.SendTo(_response.AsSpan(0, length), SocketFlags.None, _source);
        }
    }

    private async Task RespondAsync(Task<byte[]> forwarded, SocketAddress destination, CancellationToken ct)
    {
        try
        {
            // One asynchronous call would make the socket non-blocking, and the receive thread slower.
            byte[] response = await forwarded;
            socket.SendTo(response, SocketFlags.None, destination);
        }
        catch (Exception e)
        {
            Report(e, ct);
        }
    }

    private void Report(Exception e, CancellationToken ct)
    {
        if (ct.IsCancellationRequested)
        {
            return;
        }

        if (e is SocketException or IOException)
        {
            log.SocketError("respond over UDP", e.Message);
        }
        else
        {
            log.Unexpected(e);
        }
    }
}
