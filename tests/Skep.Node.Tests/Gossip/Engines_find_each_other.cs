using System.Net;
using System.Net.Sockets;
using System.Text;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Skep.Api;
using Skep.Node.Gossip;
using Skep.Store;

namespace Skep.Node.Tests.Gossip;

/// <summary>
/// The machine's loopback has a whole network of addresses: the manager is at the first, engines are at others, all on one
/// port.
/// </summary>
public sealed class Engines_find_each_other : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);
    private static readonly IPAddress Manager = IPAddress.Parse("127.0.0.1");
    private static readonly IPAddress One = IPAddress.Parse("127.0.0.2");
    private static readonly IPAddress Two = IPAddress.Parse("127.0.0.3");

    private readonly ClusterStore _store = new(TimeProvider.System);
    private readonly KeptLog _log = new(LogLevel.Information);
    private readonly FakeTimeProvider _time = new();
    private readonly int _port;
    private readonly GossipRelay _relay;

    public Engines_find_each_other()
    {
        using var free = new TcpListener(Manager, 0);
        free.Start();
        _port = ((IPEndPoint)free.LocalEndpoint).Port;
        _relay = new GossipRelay(_store, new IPEndPoint(Manager, _port), _time, _log.For<GossipRelay>())
        {
            OwnAddresses = () => new HashSet<IPAddress> { Manager },
        };
        _relay.Start();
    }

    [Fact]
    public async Task A_connection_is_handed_on_byte_for_byte_to_another_engine()
    {
        await HaveAsync(Engine("one", One), Engine("two", Two));
        using Socket ownEar = Listen(One);
        using Socket otherEar = Listen(Two);
        await AssertLoggedAsync("Relaying gossip between");

        for (int i = 0; i < 5; i++)
        {
            using Socket caller = await CallAsync(One);
            await caller.SendAsync("who is there"u8.ToArray());
            caller.Shutdown(SocketShutdown.Send);
            using Socket called = await otherEar.AcceptAsync().WaitAsync(Timeout);
            Assert.Equal("who is there", await ReadAsync(called));
            await called.SendAsync("two"u8.ToArray());
            called.Shutdown(SocketShutdown.Send);
            Assert.Equal("two", await ReadAsync(caller));
        }
        Assert.False(ownEar.Poll(0, SelectMode.SelectRead));
    }

    [Fact]
    public async Task Nobody_else_is_served_and_an_engine_alone_is_led_nowhere()
    {
        await HaveAsync(Engine("one", One), Skep("skep", Two));
        using Socket ownEar = Listen(One);
        using Socket otherEar = Listen(Two);
        await AssertLoggedAsync("Relaying gossip between");

        using Socket stranger = await CallAsync(Two);
        Assert.Equal("", await ReadAsync(stranger));
        using Socket alone = await CallAsync(One);
        Assert.Equal("", await ReadAsync(alone));
        Assert.False(ownEar.Poll(0, SelectMode.SelectRead) || otherEar.Poll(0, SelectMode.SelectRead));
    }

    [Fact]
    public async Task The_port_is_the_engines_that_is_on_the_same_machine()
    {
        await HaveAsync(Engine("one", One));
        await AssertLoggedAsync("Relaying gossip between");

        await HaveAsync(Engine("here", Manager));
        await AssertLoggedAsync("Stopped relaying");

        Listen(Manager).Dispose();
        await _store.UpdateAsync(tx =>
        {
            Docker.Swarmkit.V1.Node gone = Engine("here", Manager);
            gone.Status.State = NodeStatus.Types.State.Down;
            gone.Meta = tx.Get<Docker.Swarmkit.V1.Node>("here")!.Meta;
            tx.Update(gone);
        });
        await AssertLoggedAsync("Relaying gossip between");
    }

    [Fact]
    public async Task A_port_that_another_has_is_said_once_and_tried_again()
    {
        using (Socket taken = Listen(Manager))
        {
            await HaveAsync(Engine("one", One));
            await AssertLoggedAsync("failed to listen");
            await HaveAsync(Engine("two", Two));
        }
        while (!_log.HasNext)
        {
            _time.Advance(TimeSpan.FromSeconds(30));
            await Task.Yield();
        }
        await AssertLoggedAsync("Relaying gossip between");
    }

    [Fact]
    public async Task A_cluster_without_engines_leaves_the_port_alone()
    {
        await HaveAsync(Skep("skep", One));
        Listen(Manager).Dispose();
        Assert.False(_log.HasNext);
    }

    public async ValueTask DisposeAsync()
    {
        await _relay.DisposeAsync();
        _store.Dispose();
    }

    private static Docker.Swarmkit.V1.Node Engine(string id, IPAddress address) => new()
    {
        Id = id,
        Description = new() { Engine = new() { EngineVersion = "20.10.24" } },
        Status = new() { State = NodeStatus.Types.State.Ready, Addr = address.ToString() },
    };

    private static Docker.Swarmkit.V1.Node Skep(string id, IPAddress address)
    {
        Docker.Swarmkit.V1.Node node = Engine(id, address);
        node.Description.Engine.Labels[SkepMark.EngineLabel] = "1";
        return node;
    }

    private static async Task<string> ReadAsync(Socket socket)
    {
        byte[] buffer = new byte[100];
        int length = 0;
        try
        {
            while (await socket.ReceiveAsync(buffer.AsMemory(length)).AsTask().WaitAsync(Timeout) is var read and > 0)
            {
                length += read;
            }
        }
        catch (SocketException)
        {
            // Refused.
        }
        return Encoding.ASCII.GetString(buffer, 0, length);
    }

    private Task HaveAsync(params Docker.Swarmkit.V1.Node[] nodes) => _store.UpdateAsync(tx => Array.ForEach(nodes, tx.Create));

    private Socket Listen(IPAddress address)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(address, _port));
        socket.Listen();
        return socket;
    }

    private async Task<Socket> CallAsync(IPAddress from)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(from, 0));
        await socket.ConnectAsync(Manager, _port).WaitAsync(Timeout);
        return socket;
    }

    private async Task AssertLoggedAsync(string part) =>
        Assert.Contains(part, (await _log.NextAsync()).Message, StringComparison.Ordinal);
}
