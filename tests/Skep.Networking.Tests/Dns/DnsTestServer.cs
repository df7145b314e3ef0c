using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Skep.Networking.Dns;
using static Skep.Networking.Tests.Dns.Entries;

namespace Skep.Networking.Tests.Dns;

/// <summary>A server on the loopback, with the clients <c>a</c> and <c>b</c> and the service <c>web</c> on <c>net</c>.</summary>
internal sealed class DnsTestServer : IAsyncDisposable
{
    public const string ClientA = "127.0.7.10", ClientB = "127.0.7.11", Stranger = "127.0.7.12";

    public DnsTestServer()
    {
        Service = new(Time, Log, () => Resolvers);
        Service.PutClient(Client("a", On("net", ClientA)));
        Service.PutClient(Client("b", On("net", ClientB)));
        Service.Put(Entries.Service("net", "web", ["127.0.7.2", "fd00:1::2"]));
        Sockets = OnFreePort(static () => new DnsSockets(new(IPAddress.Loopback, 0)));
        Service.Start(Sockets);
    }

    public DnsService Service { get; }

    public DnsSockets Sockets { get; }

    public FakeTimeProvider Time { get; } = new();

    public KeptLog Log { get; } = new();

    public IPEndPoint[] Resolvers { get; set; } = [];

    /// <summary>A free TCP port may be in use for UDP.</summary>
    public static T OnFreePort<T>(Func<T> bind)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return bind();
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse && attempt < 10)
            {
            }
        }
    }

    public DnsTestConnection Connect(bool tcp = false, string source = ClientA)
    {
        var socket = new Socket(AddressFamily.InterNetwork, tcp ? SocketType.Stream : SocketType.Dgram, ProtocolType.Unspecified);
        socket.Bind(new IPEndPoint(IPAddress.Parse(source), 0));
        socket.Connect(Service.LocalEndPoint!);
        return new(socket);
    }

    public async Task<Response> QueryAsync(byte[] query, bool tcp = false, string source = ClientA)
    {
        using DnsTestConnection connection = Connect(tcp, source);
        connection.Send(query);
        return await connection.ResponseAsync();
    }

    /// <summary>Waits until the shared queue has room, and then for the response to a query at its end.</summary>
    public async Task UntilQueueIsEmptyAsync()
    {
        Assert.True(SpinWait.SpinUntil(() => !Service.IsCongested, DnsTestConnection.Timeout), "the queue stays congested");
        await QueryAsync(Messages.Query("web"), source: ClientB);
    }

    public ValueTask DisposeAsync() => Service.DisposeAsync();
}

/// <summary>Exchanges messages with one peer, over UDP or TCP.</summary>
internal sealed class DnsTestConnection(Socket socket) : IDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    public Socket Socket => socket;

    public void Send(byte[] message) => socket.Send(socket.SocketType == SocketType.Stream ? TcpFraming.Frame(message) : message);

    public async Task<Response> ResponseAsync() => Response.Parse(await ReceiveAsync() ?? throw new EndOfStreamException());

    /// <summary>Null if the peer closed the connection.</summary>
    public async Task<byte[]?> ReceiveAsync()
    {
        if (socket.SocketType == SocketType.Stream)
        {
            return await TcpFraming.ReadAsync(new NetworkStream(socket), ushort.MaxValue, default).WaitAsync(Timeout);
        }

        byte[] buffer = new byte[8192];
        return buffer[..await socket.ReceiveAsync(buffer).WaitAsync(Timeout)];
    }

    public void Dispose() => socket.Dispose();
}

/// <summary>One of the host's resolvers, which responds only when the test does.</summary>
internal sealed class FakeResolver : IDisposable
{
    private readonly Socket _tcp;

    public FakeResolver(IPAddress? address = null, bool closed = false)
    {
        address ??= IPAddress.Loopback;
        (Udp, _tcp) = DnsTestServer.OnFreePort(() =>
        {
            var udp = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            var tcp = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            tcp.Bind(new IPEndPoint(address, 0));
            udp.Bind(tcp.LocalEndPoint!);
            return (udp, tcp);
        });
        if (closed)
        {
            // The port stays reserved, and the kernel rejects all other senders.
            Udp.Connect(Address);
        }
        else
        {
            _tcp.Listen();
        }
    }

    public Socket Udp { get; }

    public IPEndPoint Address => (IPEndPoint)_tcp.LocalEndPoint!;

    public async Task<(byte[] Query, EndPoint Source)> ReceiveAsync()
    {
        byte[] buffer = new byte[4096];
        SocketReceiveFromResult result = await Udp.ReceiveFromAsync(buffer, Address).WaitAsync(DnsTestConnection.Timeout);
        return (buffer[..result.ReceivedBytes], result.RemoteEndPoint);
    }

    public async Task<DnsTestConnection> AcceptAsync() => new(await _tcp.AcceptAsync().WaitAsync(DnsTestConnection.Timeout));

    public async Task RespondAsync(ResponseCode code, params string[] addresses)
    {
        (byte[] query, EndPoint source) = await ReceiveAsync();
        Udp.SendTo(Messages.ResponseTo(query, code, addresses), source);
    }

    public void Dispose()
    {
        Udp.Dispose();
        _tcp.Dispose();
    }
}
