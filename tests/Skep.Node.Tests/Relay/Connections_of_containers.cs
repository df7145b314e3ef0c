using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;
using Skep.Api;
using Skep.Linux;
using Skep.Node.Relay;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Node.Tests.Relay;

/// <summary>What a node's relay does with a connection. The test plays the container, the engine and the server.</summary>
public sealed class Connections_of_containers : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly KeptLog _log = new();
    private readonly Meter _meter = new("test");
    private readonly Socket _listening = ListeningSocket.Open(new(IPAddress.Loopback, 0));
    private readonly Channel<(Destination To, Socket Socket)> _servers = Channel.CreateUnbounded<(Destination, Socket)>();
    private readonly RelayReports _reports;
    private BuiltInRelay _relay;
    private Func<CancellationToken, Task<RelayClient?>> _engine = static _ => Task.FromResult<RelayClient?>(Using("streams"));
    private string? _serverError;

    public Connections_of_containers()
    {
        _reports = new RelayReports(_time, _log);
        _reports.AddMetrics(_meter);
        _relay = new BuiltInRelay((_, ct) => _engine(ct), ConnectServerAsync, _reports, _time) { MaxConnectionsPerTask = 2 };
    }

    private static CancellationToken Canceled => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _listening.Dispose();
        _meter.Dispose();
    }

    [Theory]
    [InlineData(9092, "streams", null)]
    [InlineData(10_007, "streams", 7)]
    [InlineData(2181, "coordination", null)]
    public async Task Reach_the_service_of_their_port_and_get_the_response_after_a_half_close(int port, string service, int? broker)
    {
        _engine = static _ => Task.FromResult<RelayClient?>(Using("streams,coordination"));
        byte[] request = new byte[1_000_000];
        new Random(1).NextBytes(request);
        (Socket client, Task served) = await ConnectAsync(port);
        (Destination to, Socket server) = await _servers.Reader.ReadAsync(Canceled);

        Task<byte[]> received = ReadToEndAsync(server);
        await client.SendAsync(request, Canceled);
        client.Shutdown(SocketShutdown.Send);
        Assert.Equal(request, await received);
        await server.SendAsync("done"u8.ToArray(), Canceled);
        server.Dispose();

        Assert.Equal("done"u8.ToArray(), await ReadToEndAsync(client));
        await served;
        Assert.Equal((service, broker), (to.Service.Name, to.Broker));
        Assert.Equal([$"{service} relayed 1"], Metrics());
        Assert.Empty(_log.Lines);
    }

    [Theory]
    [InlineData(null, 9092, "streams", "it is not a running task with the label skep.uses; to allow it, add skep.uses=streams")]
    [InlineData("streams", 2181, "coordination", "task app.1.t1: its label skep.uses does not list coordination")]
    [InlineData("coordination", 10_001, "streams", "task app.1.t1: its label skep.uses does not list streams")]
    [InlineData("streams", 4242, "none", "port 4242 belongs to no service; expected streams.skep.internal:9092 or coordination")]
    [InlineData("streams", 10_000, "none", "port 10000 belongs to no service")]
    public async Task Are_denied_unless_the_label_lists_the_service(string? uses, int port, string service, string reason)
    {
        _engine = _ => Task.FromResult(uses is null ? null : Using(uses));

        await AssertClosedAsync(port);
        await AssertClosedAsync(port);

        Assert.False(_servers.Reader.TryPeek(out _));
        Assert.Contains(reason, Assert.Single(_log.Lines), StringComparison.Ordinal);
        Assert.Equal([$"{service} denied 2"], Metrics());
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("127.0.0.2")]
    public async Task Are_limited_for_a_task_whichever_address_it_uses(string third)
    {
        (_, Task first) = await ConnectAsync(9092);
        (_, Socket server) = await _servers.Reader.ReadAsync(Canceled);
        (Socket second, _) = await ConnectAsync(9092);
        (_, Socket secondServer) = await _servers.Reader.ReadAsync(Canceled);

        await AssertClosedAsync(9092, third);
        Assert.EndsWith("it has 2 connections, the limit for one task", Assert.Single(_log.Lines), StringComparison.Ordinal);

        server.Dispose();
        await first.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        (Socket next, _) = await ConnectAsync(9092, third);
        (_, Socket nextServer) = await _servers.Reader.ReadAsync(Canceled);
        Array.ForEach([second, secondServer, next, nextServer], static s => s.Dispose());
    }

    [Fact]
    public async Task To_coordination_leave_most_of_the_nodes_limit_to_other_tasks()
    {
        _relay = new BuiltInRelay((_, ct) => _engine(ct), ConnectServerAsync, _reports, _time);
        _engine = static _ => Task.FromResult<RelayClient?>(Using("streams,coordination"));
        List<Socket> open = [];
        foreach (int port in Enumerable.Repeat(2181, 20).Append(9092))
        {
            open.Add((await ConnectAsync(port)).Client);
            open.Add((await _servers.Reader.ReadAsync(Canceled)).Socket);
        }

        await AssertClosedAsync(2181);

        Assert.Contains(
            "it has 20 connections to coordination, the limit for one task", Assert.Single(_log.Lines), StringComparison.Ordinal);
        open.ForEach(static s => s.Dispose());
    }

    [Fact]
    public async Task Fail_with_the_cause_in_the_log()
    {
        _serverError = "no broker is running";
        await AssertClosedAsync(9092);
        _engine = static _ => throw new IOException("the socket does not exist");
        await AssertClosedAsync(9092, "127.0.0.2");

        Assert.Equal(
            [
                "The connection from 127.0.0.1 to streams.skep.internal is closed: task app.1.t1: no broker is running",
                "The connection from 127.0.0.2 to streams.skep.internal is closed: cannot get its task from the engine: the socket does "
                + "not exist",
            ],
            _log.Lines);
        Assert.Equal(["streams failed 2"], Metrics());
    }

    [Fact]
    public async Task Do_not_wait_forever_for_a_frozen_engine()
    {
        _engine = static ct => new TaskCompletionSource<RelayClient?>().Task.WaitAsync(ct);
        (Socket client, Task served) = await ConnectAsync(9092);

        _time.Advance(BuiltInRelay.SetupTimeout);

        await served;
        Assert.Empty(await ReadToEndAsync(client));
        Assert.EndsWith(
            "cannot get its task from the engine: no response within 20 s", Assert.Single(_log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void Do_not_flood_the_log()
    {
        void Flood() => Enumerable.Range(1, 200).ToList().ForEach(
            i => _reports.Closed(IPAddress.Parse($"10.0.0.{i}"), BuiltInService.Streams, RelayResult.Denied, "no label"));

        Flood();
        Assert.Equal(RelayReports.MaxLines, _log.Lines.Count);
        _time.Advance(TimeSpan.FromMinutes(1));
        Flood();

        Assert.Equal(2 * RelayReports.MaxLines, _log.Lines.Count);
        Assert.Equal(["streams denied 400"], Metrics());
    }

    private static RelayClient Using(string services) => new() { TaskId = "t1", Name = "app.1.t1", Services = { services.Split(',') } };

    private static async Task<byte[]> ReadToEndAsync(Socket socket)
    {
        using var all = new MemoryStream();
        byte[] buffer = new byte[64 * 1024];
        while (await socket.ReceiveAsync(buffer, Canceled) is > 0 and int count)
        {
            all.Write(buffer.AsSpan(0, count));
        }

        return all.ToArray();
    }

    private Task<Stream> ConnectServerAsync(Destination to, string taskId, CancellationToken ct)
    {
        Assert.Equal("t1", taskId);
        (Socket ours, Socket theirs) = _serverError is null ? UnixSocket.Pair() : throw new IOException(_serverError);
        _servers.Writer.TryWrite((to, theirs));
        return Task.FromResult<Stream>(new NetworkStream(ours, ownsSocket: true));
    }

    private async Task<(Socket Client, Task Served)> ConnectAsync(int port, string from = "127.0.0.1")
    {
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        client.Bind(new IPEndPoint(IPAddress.Parse(from), 0));
        await client.ConnectAsync(_listening.LocalEndPoint!, Canceled);
        return (client, ServeAsync(await _listening.AcceptAsync(Canceled)));

        async Task ServeAsync(Socket accepted)
        {
            using (accepted)
            {
                await _relay.ServeAsync(accepted, port, Canceled);
            }
        }
    }

    private async Task AssertClosedAsync(int port, string from = "127.0.0.1")
    {
        (Socket client, Task served) = await ConnectAsync(port, from);
        using (client)
        {
            await served;
            Assert.Empty(await ReadToEndAsync(client));
        }
    }

    private List<string> Metrics()
    {
        List<string> series = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, l) =>
        {
            if (instrument.Meter == _meter)
            {
                l.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, count, tags, _) => series.Add($"{tags[0].Value} {tags[1].Value} {count}"));
        listener.Start();
        listener.RecordObservableInstruments();
        return series;
    }
}
