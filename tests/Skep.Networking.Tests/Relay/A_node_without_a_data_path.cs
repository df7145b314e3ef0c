using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging.Abstractions;

namespace Skep.Networking.Tests.Relay;

public sealed class A_node_without_a_data_path : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);
    private readonly ConcurrentQueue<(string Task, string Problem)> _problems = new();
    private readonly SemaphoreSlim _reported = new(0);
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("skep-network-");
    private readonly NodeNetwork _network;
    private readonly CancellationTokenSource _deadline = new(Timeout);

    public A_node_without_a_data_path()
    {
        var options = new NodeNetworkOptions
        {
            Directory = _directory.FullName,
            NodeId = () => "self",
            OnPortProblem = (task, problem) =>
            {
                _problems.Enqueue((task, problem));
                _reported.Release();
            },
        };
        _network = new(options, NullLogger.Instance);
        _network.Start();
    }

    public async ValueTask DisposeAsync()
    {
        await _network.DisposeAsync();
        _directory.Delete(recursive: true);
        _deadline.Dispose();
    }

    private static SwarmTask Published(
        string id, int published, int target, PortConfig.Types.Protocol protocol = PortConfig.Types.Protocol.Tcp) => new()
        {
            Id = id,
            Endpoint = new Endpoint
            {
                Ports = { new PortConfig { Protocol = protocol, PublishedPort = (uint)published, TargetPort = (uint)target } },
            },
        };

    private static int PortOf(Socket socket) => ((IPEndPoint)socket.LocalEndPoint!).Port;

    private static Socket Listen(IPAddress address, int port = 0)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(address, port));
        socket.Listen();
        return socket;
    }

    private async Task UntilAsync(string task, string problem)
    {
        while (!_problems.Any(
            p => p.Task == task && p.Problem.Contains(problem, StringComparison.Ordinal) && (problem.Length > 0 || p.Problem.Length == 0)))
        {
            Assert.True(await _reported.WaitAsync(Timeout), $"nothing was reported for {task}: {problem}");
        }
    }

    private async Task<Socket> ConnectAsync(int port)
    {
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(new IPEndPoint(IPAddress.Loopback, port), _deadline.Token);
        return client;
    }

    private async Task<string> ReadToEndAsync(Socket socket)
    {
        using var reader = new StreamReader(new NetworkStream(socket));
        return await reader.ReadToEndAsync(_deadline.Token);
    }

    [Fact]
    public async Task Data_sent_to_the_published_port_reaches_the_task_and_each_direction_closes_separately()
    {
        using Socket task = Listen(IPAddress.Loopback);
        int port = Ports.Free();
        await _network.ServeAsync(Published("t", port, PortOf(task)), IPAddress.Loopback, _deadline.Token);

        using Socket client = await ConnectAsync(port);
        using Socket server = await task.AcceptAsync(_deadline.Token);
        await client.SendAsync("question"u8.ToArray(), _deadline.Token);
        client.Shutdown(SocketShutdown.Send);
        Assert.Equal("question", await ReadToEndAsync(server));

        using Socket second = await ConnectAsync(port);
        using Socket responder = await task.AcceptAsync(_deadline.Token);
        await responder.SendAsync(Encoding.UTF8.GetBytes(new string('x', 1_000_000)), _deadline.Token);
        responder.Shutdown(SocketShutdown.Send);
        Assert.Equal(1_000_000, (await ReadToEndAsync(second)).Length);
    }

    [Fact]
    public async Task Connections_alternate_between_the_tasks_of_a_port_and_skip_one_that_does_not_respond()
    {
        using Socket one = Listen(IPAddress.Parse("127.0.0.2"));
        using Socket two = Listen(IPAddress.Parse("127.0.0.3"), PortOf(one));
        int port = Ports.Free();
        await _network.ServeAsync(Published("one", port, PortOf(one)), IPAddress.Parse("127.0.0.2"), _deadline.Token);
        await _network.ServeAsync(Published("two", port, PortOf(one)), IPAddress.Parse("127.0.0.3"), _deadline.Token);
        await _network.ServeAsync(Published("dead", port, PortOf(one)), IPAddress.Parse("127.0.0.4"), _deadline.Token);

        var clients = new List<Socket>();
        for (int i = 0; i < 6; i++)
        {
            clients.Add(await ConnectAsync(port));
        }

        int toOne = 0;
        int toTwo = 0;
        while (toOne + toTwo < 6)
        {
            Task<Socket> first = one.AcceptAsync(_deadline.Token).AsTask();
            Task<Socket> second = two.AcceptAsync(_deadline.Token).AsTask();
            for (int left = 6 - toOne - toTwo; left > 0 && toOne + toTwo < 6; left--)
            {
                Task<Socket> accepted = await Task.WhenAny(first, second);
                (await accepted).Dispose();
                if (accepted == first)
                {
                    toOne++;
                    first = one.AcceptAsync(_deadline.Token).AsTask();
                }
                else
                {
                    toTwo++;
                    second = two.AcceptAsync(_deadline.Token).AsTask();
                }
            }
        }

        Assert.True(toOne >= 2 && toTwo >= 2, $"{toOne} went to one, {toTwo} to two");
        clients.ForEach(c => c.Dispose());
    }

    [Fact]
    public async Task A_port_in_use_is_reported_and_opened_once_it_is_free()
    {
        using Socket task = Listen(IPAddress.Loopback);
        int port = Ports.Free();
        Socket other = Listen(IPAddress.Any, port);
        await _network.ServeAsync(Published("t", port, PortOf(task)), IPAddress.Loopback, _deadline.Token);
        await UntilAsync("t", $"published port {port}/tcp is not open on this node: it is in use by another process");

        await _network.ServeAsync(Published("later", port, PortOf(task)), IPAddress.Loopback, _deadline.Token);
        await UntilAsync("later", "another process");
        other.Dispose();
        await UntilAsync("later", "");
        using Socket client = await ConnectAsync(port);
    }

    [Fact]
    public async Task A_port_without_tasks_is_closed_but_open_connections_continue()
    {
        using Socket task = Listen(IPAddress.Loopback);
        int port = Ports.Free();
        await _network.ServeAsync(Published("t", port, PortOf(task)), IPAddress.Loopback, _deadline.Token);
        using Socket client = await ConnectAsync(port);
        using Socket server = await task.AcceptAsync(_deadline.Token);

        await _network.RemoveAsync("t", _deadline.Token);
        await Assert.ThrowsAsync<SocketException>(() => ConnectAsync(port));
        await client.SendAsync("still"u8.ToArray(), _deadline.Token);
        client.Shutdown(SocketShutdown.Send);
        Assert.Equal("still", await ReadToEndAsync(server));
    }

    [Fact]
    public async Task Datagrams_reach_the_task_and_its_responses_the_client()
    {
        using var task = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        int port = Ports.Free();
        await _network.ServeAsync(
            Published("t", port, PortOf(task.Client), PortConfig.Types.Protocol.Udp), IPAddress.Loopback, _deadline.Token);

        using var one = new UdpClient(0, AddressFamily.InterNetwork);
        using var two = new UdpClient(0, AddressFamily.InterNetwork);
        foreach ((UdpClient? client, string? text) in new[] { (one, "1"), (two, "2"), (one, "3") })
        {
            await client.SendAsync(Encoding.UTF8.GetBytes(text), "127.0.0.1", port, _deadline.Token);
            UdpReceiveResult request = await task.ReceiveAsync(_deadline.Token);
            byte[] response = [.. "re:"u8, .. request.Buffer];
            await task.SendAsync(response, request.RemoteEndPoint, _deadline.Token);
            Assert.Equal("re:" + text, Encoding.UTF8.GetString((await client.ReceiveAsync(_deadline.Token)).Buffer));
        }
    }

    [Fact]
    public async Task A_UDP_response_comes_from_the_address_that_the_request_was_sent_to()
    {
        using var task = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        using var client = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        int port = Ports.Free();
        await _network.ServeAsync(
            Published("t", port, PortOf(task.Client), PortConfig.Types.Protocol.Udp), IPAddress.Loopback, _deadline.Token);

        foreach (string address in (string[])["127.0.0.2", "127.0.0.3", "127.0.0.1"])
        {
            var entry = new IPEndPoint(IPAddress.Parse(address), port);
            await client.SendAsync("request"u8.ToArray(), entry, _deadline.Token);
            UdpReceiveResult request = await task.ReceiveAsync(_deadline.Token);
            await task.SendAsync("response"u8.ToArray(), request.RemoteEndPoint, _deadline.Token);

            Assert.Equal(entry, (await client.ReceiveAsync(_deadline.Token)).RemoteEndPoint);
        }
    }

    [Fact]
    public async Task A_UDP_client_moves_to_another_task_when_its_task_is_withdrawn()
    {
        using UdpClient old = new(new IPEndPoint(IPAddress.Loopback, 0)), next = new(new IPEndPoint(IPAddress.Loopback, 0));
        using var client = new UdpClient(0, AddressFamily.InterNetwork);
        int port = Ports.Free();
        Task ServeAsync(string id, UdpClient task) => _network.ServeAsync(
            Published(id, port, PortOf(task.Client), PortConfig.Types.Protocol.Udp), IPAddress.Loopback, _deadline.Token);
        await ServeAsync("old", old);
        await client.SendAsync("1"u8.ToArray(), "127.0.0.1", port, _deadline.Token);
        await old.ReceiveAsync(_deadline.Token);

        await ServeAsync("next", next);
        await _network.WithdrawAsync("old", _deadline.Token);
        await client.SendAsync("2"u8.ToArray(), "127.0.0.1", port, _deadline.Token);

        Assert.Equal("2"u8.ToArray(), (await next.ReceiveAsync(_deadline.Token)).Buffer);
    }
}
