using System.Net;
using System.Net.Sockets;
using Skep.Networking.Dns;
using static Skep.Networking.Tests.Dns.DnsTestServer;
using static Skep.Networking.Tests.Dns.Messages;

namespace Skep.Networking.Tests.Dns;

public sealed class DnsServiceTests : IAsyncDisposable
{
    private readonly DnsTestServer _server = new();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Responds_to_a_task_until_it_is_removed(bool tcp)
    {
        using DnsTestConnection connection = _server.Connect(tcp);
        connection.Send(Query("web"));
        connection.Send(Query("web", Aaaa));
        Assert.Equal(["127.0.7.2"], (await connection.ResponseAsync()).Records);
        Assert.Equal(["fd00:1::2"], (await connection.ResponseAsync()).Records);

        _server.Service.RemoveClient("a");
        connection.Send(Query("web"));

        Assert.Equal(ResponseCode.Refused, (await connection.ResponseAsync()).Code);
        Assert.Equal(DnsStatistics.None with { Local = 2, Refused = 1 }, _server.Service.Statistics);
    }

    [Fact]
    public async Task Ignores_responses_and_fragments_and_logs_them_once()
    {
        using DnsTestConnection connection = _server.Connect();
        connection.Send(ResponseTo(Query("web"), ResponseCode.NoError));
        connection.Send([]);
        connection.Send([1, 2, 3]);
        connection.Send(Query("web", id: 7));

        Assert.Equal(7, (await connection.ResponseAsync()).Id);
        Assert.Equal(DnsStatistics.None with { Local = 1, Malformed = 3 }, _server.Service.Statistics);
        Assert.Equal(["DNS: task a sent a malformed query"], _server.Log.Lines);
    }

    [Fact]
    public async Task Closes_the_connection_of_an_unknown_source()
    {
        using DnsTestConnection connection = _server.Connect(tcp: true, Stranger);

        Assert.Null(await connection.ReceiveAsync());
        Assert.Equal(1, _server.Service.Statistics.Refused);
    }

    [Fact]
    public async Task Closes_a_connection_that_announces_an_oversized_query()
    {
        using DnsTestConnection connection = _server.Connect(tcp: true);
        connection.Socket.Send([0xff, 0xff]);

        Assert.Null(await connection.ReceiveAsync());
        Assert.Equal(1, _server.Service.Statistics.Malformed);
    }

    [Fact]
    public async Task Limits_the_connections_of_a_task_and_closes_idle_ones()
    {
        DnsTestConnection[] idle = [.. Enumerable.Range(0, TcpServer.MaxConnectionsPerTask).Select(_ => _server.Connect(tcp: true))];
        foreach (DnsTestConnection connection in idle)
        {
            connection.Send(Query("web"));
            await connection.ResponseAsync();
        }

        using DnsTestConnection excess = _server.Connect(tcp: true);
        Assert.Null(await excess.ReceiveAsync());
        Assert.Single((await _server.QueryAsync(Query("web"), tcp: true, ClientB)).Records);
        Assert.Equal(1, _server.Service.Statistics.Dropped);
        Assert.Contains("task a, which is over the limit of TCP connections", Assert.Single(_server.Log.Lines));

        _server.Time.Advance(TcpServer.Timeout);
        foreach (DnsTestConnection connection in idle)
        {
            Assert.Null(await connection.ReceiveAsync());
            connection.Dispose();
        }

        Assert.Single((await _server.QueryAsync(Query("web"), tcp: true)).Records);
    }

    [Fact]
    public void Can_bind_again_after_its_port_was_in_use()
    {
        // No other test binds this address, so the port stays free.
        using var other = new FakeResolver(IPAddress.Parse("127.0.7.53"), closed: true);
        Assert.Equal(SocketError.AddressAlreadyInUse, Assert.Throws<SocketException>(() => new DnsSockets(other.Address)).SocketErrorCode);

        other.Udp.Dispose();
        using var sockets = new DnsSockets(other.Address);

        Assert.Equal(other.Address, sockets.Tcp.LocalEndPoint);
    }

    [Fact]
    public void Does_not_share_its_port_with_a_second_server() =>
        Assert.Throws<SocketException>(() => new DnsSockets(_server.Service.LocalEndPoint!));

    [Fact]
    public async Task Leaves_its_sockets_working_for_its_successor()
    {
        static Socket Share(Socket socket) => Linux.Descriptors.ToSocket(Linux.Descriptors.Duplicate(socket.SafeHandle));
        await using var next = new DnsService(_server.Time, _server.Log, () => []);
        next.PutClient(Entries.Client("a", Entries.On("net", DnsTestServer.ClientA)));
        next.Put(Entries.Service("net", "web", ["127.0.7.3"]));
        using var shared = new DnsSockets(Share(_server.Sockets.Tcp), Share(_server.Sockets.Udp), Share(_server.Sockets.IsolatedUdp));
        next.Start(shared);
        using DnsTestConnection udp = _server.Connect();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _server.Service.DrainAsync(new(canceled: true)));
        await _server.Service.DisposeAsync();

        udp.Send(Query("web"));
        Assert.Equal(["127.0.7.3"], (await udp.ResponseAsync()).Records);
    }

    [Fact]
    public async Task Serves_other_tasks_while_the_queue_of_a_flooding_task_is_full()
    {
        // Logging a malformed query blocks a receive thread, so that its queue fills: first the shared one, then the isolated one.
        using SemaphoreSlim entered = new(0), first = new(0), second = new(0);
        _server.Log.OnLine = line =>
        {
            if (line.Contains("malformed", StringComparison.Ordinal))
            {
                entered.Release();
                (line.Contains("task b", StringComparison.Ordinal) ? first : second).Wait(DnsTestConnection.Timeout);
            }
        };
        using DnsTestConnection flood = _server.Connect(), quiet = _server.Connect(source: ClientB);
        byte[] large = [.. Query("web"), .. new byte[1000]];
        void Flood(int count) => Enumerable.Repeat(large, count).ToList().ForEach(flood.Send);
        quiet.Send([0]);
        Assert.True(await entered.WaitAsync(DnsTestConnection.Timeout));
        Flood(5000);
        first.Release();
        await _server.UntilQueueIsEmptyAsync();
        Assert.Contains("task a sends queries faster", _server.Log.Lines[^1]);
        Assert.InRange(_server.Service.Statistics.Dropped, 1, 5000);

        _server.Time.Advance(DnsLog.Interval);
        flood.Send([0]);
        Assert.True(await entered.WaitAsync(DnsTestConnection.Timeout));
        Flood(5000);
        quiet.Send(Query("web"));

        Assert.Single((await quiet.ResponseAsync()).Records);
        second.Release();
        await _server.Service.DisposeAsync();
    }

    [Fact]
    public void Binds_so_that_the_address_need_not_exist()
    {
        using DnsSockets sockets = OnFreePort(() => new DnsSockets(new(IPAddress.Loopback, 0)));

        Assert.All([sockets.Udp, sockets.IsolatedUdp, sockets.Tcp], socket =>
        {
            byte[] freeBind = new byte[4];
            socket.GetRawSocketOption(0, 15, freeBind);
            Assert.Equal(1, BitConverter.ToInt32(freeBind));
        });
    }

    [Fact]
    public async Task Stops_quietly_with_open_connections_and_forwarded_queries()
    {
        using var resolver = new FakeResolver();
        _server.Resolvers = [resolver.Address];
        using DnsTestConnection udp = _server.Connect(), tcp = _server.Connect(tcp: true);
        udp.Send(Query("example.com"));
        tcp.Send(Query("example.com"));
        await resolver.ReceiveAsync();
        using DnsTestConnection upstream = await resolver.AcceptAsync();
        await upstream.ReceiveAsync();

        await _server.Service.DisposeAsync().AsTask().WaitAsync(DnsTestConnection.Timeout);

        Assert.Null(await tcp.ReceiveAsync());
        Assert.Empty(_server.Log.Lines);
    }
}
