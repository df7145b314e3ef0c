using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Coordination.Replication;
using Skep.Coordination.Serving;
using Skep.Coordination.Sockets;

namespace Skep.Coordination.Tests;

/// <summary>A listener on the loopback, which has addresses enough for clients on several machines.</summary>
public sealed partial class Who_is_taken_in : IAsyncDisposable
{
    private const int HandshakeMs = 15_000;
    private static readonly CoordinationOptions Options = new()
    {
        MemberId = 1,
        Listen = new IPEndPoint(IPAddress.Loopback, 0),
        MaxConnectionsPerAddress = 2,
    };
    private readonly FakeGroup _group = new(static o => o with { Words = new HashSet<string> { "ruok" } })
    {
        GroupStatus = new GroupStatus(1, 1, Leads: true, 1),
    };
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromSeconds(20));
    private readonly Listener _listener;

    /// <summary>What the log has of clients that were rejected.</summary>
    private IEnumerable<string> Rejections => _group.Log.FullLines.Select(static l => Port().Replace(l, ":#"));

    public Who_is_taken_in() => _listener = new Listener(Options, _group.Member, NullLogger.Instance);

    public async ValueTask DisposeAsync()
    {
        await _listener.DisposeAsync();
        _timeout.Dispose();
    }

    [Fact]
    public async Task One_address_has_so_many_connections_and_no_more_until_one_of_them_leaves_while_others_have_their_own()
    {
        using Socket first = await ConnectAsync("127.0.0.1");
        using Socket second = await ConnectAsync("127.0.0.1");
        Assert.Equal("", await AskAsync("127.0.0.1"));
        Assert.Equal("", await AskAsync("127.0.0.1"));
        Assert.Equal(2, _group.Member.Look(static v => v.Stats.ConnectionsRefused));
        const string Line =
            "Warning: The coordination client at 127.0.0.1:# was rejected: its address already has 2 connections, "
            + "the limit for one address; "
                + "share connections between the clients there, or start swarmd with a higher "
                + "--coordination-max-connections-per-address (0 for no limit)";
        Assert.Equal([Line], Rejections);
        _group.NowMs += 60_000;
        Assert.Equal("", await AskAsync("127.0.0.1"));
        Assert.Equal([Line, Line + " (1 more since the last message)"], Rejections);
        Assert.Equal("imok", await AskAsync("127.0.0.2"));

        first.Dispose();
        while (await AskAsync("127.0.0.1") != "imok")
        {
            // The listener has yet to see that it left.
        }
        Assert.Equal("imok", await AskAsync(second));
    }

    [Fact]
    public async Task A_connection_without_a_connect_request_is_closed_and_one_with_a_session_stays()
    {
        _group.Tick(0);
        Connection client = _group.Connect(timeoutMs: 40_000);
        using Socket silent = await ConnectAsync("127.0.0.1");
        using Socket slow = await ConnectAsync("127.0.0.1");
        await slow.SendAsync(new byte[] { 0, 0, 0, 44, 0 }, _timeout.Token);
        await Poll.UntilAsync(() => _group.Member.Look(static v => v.Connections.Count) >= 3);
        _group.Tick(HandshakeMs);
        Assert.Equal(3, _group.Member.Look(static v => v.Connections.Count(static c => c.State < ConnectionState.Closing)));

        _group.Tick(1_000);
        Assert.Equal("", await HeardAsync(silent));
        Assert.Equal("", await HeardAsync(slow));
        Assert.Equal(
            ["Warning: The coordination client at 127.0.0.1:# was rejected: it did not request a session within 15 s; close "
            + "unused connections"],
            Rejections);
        Assert.Equal(ConnectionState.Open, client.State);
    }

    [GeneratedRegex(@"(?<=127\.0\.0\.\d):\d+")]
    private static partial Regex Port();

    private async Task<Socket> ConnectAsync(string from)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Parse(from), 0));
        await socket.ConnectAsync(_listener.Endpoint, _timeout.Token);
        return socket;
    }

    private async Task<string> AskAsync(string from)
    {
        using Socket socket = await ConnectAsync(from);
        return await AskAsync(socket);
    }

    private async Task<string> AskAsync(Socket socket)
    {
        try
        {
            await socket.SendAsync("ruok"u8.ToArray(), _timeout.Token);
            return await HeardAsync(socket);
        }
        catch (SocketException)
        {
            // Closed before it was read.
            return "";
        }
    }

    private async Task<string> HeardAsync(Socket socket)
    {
        byte[] heard = new byte[64];
        int length = 0;
        for (int count = -1; count != 0; length += count)
        {
            count = await socket.ReceiveAsync(heard.AsMemory(length), _timeout.Token);
        }
        return Encoding.ASCII.GetString(heard, 0, length);
    }
}
