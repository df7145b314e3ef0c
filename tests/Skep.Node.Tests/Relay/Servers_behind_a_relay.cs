using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;
using Skep.Identity;
using Skep.Identity.Certificates;
using Skep.Identity.Files;
using Skep.Identity.Keys;
using Skep.Identity.Tls;
using Skep.Kafka;
using Skep.Linux;
using Skep.Manager.Certificates;
using Skep.Node.Managers;
using Skep.Node.Relay;
using Skep.Node.Services;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Node.Tests.Relay;

/// <summary>What a relayed client gets from a real manager and a real broker, which run in this process.</summary>
public sealed class Servers_behind_a_relay : IAsyncLifetime
{
    private static readonly Destination Streams = new(BuiltInService.Streams), Coordination = new(BuiltInService.Coordination);

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-relay-").FullName;
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromSeconds(60));
    private readonly NodeServiceHost _services = new();
    private readonly KeptLog _log = new();
    private readonly List<string> _managers = [];
    private readonly StateDirectory _state;
    private readonly NodeKeyFile _keys;
    private readonly NodeIdentitySource _identity;
    private RelayCredential _credential;
    private BuiltInServers _servers;
    private ManagerHost? _manager;

    public Servers_behind_a_relay()
    {
        _state = new StateDirectory(_directory);
        _keys = new NodeKeyFile(_state, TimeProvider.System);
        _identity = new NodeIdentitySource(ClusterBootstrap.Found(_state, _keys, TimeProvider.System));
        _keys.WriteDataKeys(DataKeys.Generate());
        _credential = RelayCredential.Issue(_identity.Current);
        _servers = ServersWith(RelayDialer.With(() => (_identity.Current.Root, _credential)));
    }

    private CancellationToken Canceled => _timeout.Token;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _services.DisposeAsync();
        await (_manager?.DisposeAsync() ?? ValueTask.CompletedTask);
        _timeout.Dispose();
        _log.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task A_broker_advertises_the_relay_and_needs_no_manager_for_further_connections()
    {
        await StartAsync("--streams", FreeAddress(), "--streams-peers", FreeAddress());
        await using Stream any = await ConnectBrokerAsync();
        MetadataBroker broker = Assert.Single((await CallAsync<MetadataResponse>(any, new MetadataRequest(), 1)).Brokers);
        Assert.Equal(("streams.skep.internal", 10_001), (broker.Host, broker.Port));

        _managers.Clear();
        await using Stream one = await _servers.ConnectAsync(Destination.Of(broker.Port)!, "t1", Canceled);

        FindCoordinatorResponse coordinator = await CallAsync<FindCoordinatorResponse>(one, new FindCoordinatorRequest { Key = "g" }, 1);
        Assert.Equal((broker.Host, broker.Port), (coordinator.Host, coordinator.Port));
        Assert.Contains("PLAIN", (await CallAsync<SaslHandshakeResponse>(one, new SaslHandshakeRequest { Mechanism = "x" }, 1)).Mechanisms);
        Assert.StartsWith("broker 2 is not running", await RefusalAsync(Streams with { Broker = 2 }), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_broker_requires_the_TLS_and_the_login_of_its_listener()
    {
        await StartAsync("--streams", FreeAddress(), "--streams-peers", FreeAddress(), "--streams-tls", "--streams-login");
        await using Stream plain = await ConnectBrokerAsync();
        await Assert.ThrowsAnyAsync<IOException>(() => CallAsync<ApiVersionsResponse>(plain, new ApiVersionsRequest(), 0));

        await using Stream secure = await SecureAsync(await ConnectBrokerAsync(), _identity.Current.NodeId);

        Assert.NotEmpty((await CallAsync<ApiVersionsResponse>(secure, new ApiVersionsRequest(), 0)).ApiKeys);
        await Assert.ThrowsAnyAsync<IOException>(() => CallAsync<MetadataResponse>(secure, new MetadataRequest(), 1));
    }

    [Fact]
    public async Task Coordination_is_reached_past_other_managers_and_does_not_see_the_loopback()
    {
        await StartAsync("--coordination", FreeAddress(), "--coordination-words", "cons");
        await using TcpServer released = Serve(SslApplicationProtocol.Http2, static _ => Task.CompletedTask);
        _managers.AddRange([FreeAddress(), released.Endpoint.ToString()]);
        await using Stream server = await _servers.ConnectAsync(Coordination, "t1", Canceled);

        await server.WriteAsync("cons"u8.ToArray(), Canceled);
        await ((SslStream)server).ShutdownAsync();

        Assert.Contains("/169.254.64.3:", await ReadToEndAsync(server), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Coordination_requires_the_TLS_of_its_listener_and_has_a_certificate_for_the_name()
    {
        await StartAsync("--coordination", FreeAddress(), "--coordination-tls");
        await using Stream plain = await _servers.ConnectAsync(Coordination, "t1", Canceled);
        await using Stream secure =
            await SecureAsync(await _servers.ConnectAsync(Coordination, "t1", Canceled), "coordination.skep.internal");

        await plain.WriteAsync("ruok"u8.ToArray(), Canceled);
        await secure.WriteAsync("ruok"u8.ToArray(), Canceled);

        Assert.Equal(("", "imok"), (await ReadToEndAsync(plain), await ReadToEndAsync(secure)));
    }

    [Fact]
    public async Task An_accepted_connection_tolerates_a_pause_of_a_minute_and_has_keepalive()
    {
        const int TcpUserTimeout = 18;
        await StartAsync("--streams", FreeAddress(), "--streams-peers", FreeAddress(), "--coordination", FreeAddress());
        await using Stream broker = await ConnectBrokerAsync();
        await using Stream manager = await _servers.ConnectAsync(Coordination, "t1", Canceled);

        Assert.All([((SocketSslStream)broker).Socket, ((SocketSslStream)manager).Socket], static socket =>
        {
            byte[] timeout = new byte[sizeof(int)];
            socket.GetRawSocketOption((int)ProtocolType.Tcp, TcpUserTimeout, timeout);
            Assert.Equal(60_000, BitConverter.ToInt32(timeout));
            Assert.Equal(1, socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
        });
    }

    [Fact]
    public async Task A_manager_serves_a_node_only_for_its_own_running_tasks_with_the_label()
    {
        await StartAsync("--coordination", FreeAddress());
        await AddTaskAsync("of-another-node", static t => t.NodeId = "other");
        await AddTaskAsync("ended", static t => t.Status.State = TaskState.Complete);
        await AddTaskAsync("streams-only", static t => t.ServiceAnnotations.Labels["skep.uses"] = "streams");

        foreach (string task in (string[])["unknown", "of-another-node", "ended", "streams-only"])
        {
            Assert.Equal(
                $"manager {_managers[0]}: it knows no running task {task} on this node whose label skep.uses lists coordination",
                await RefusalAsync(Coordination, task));
        }
    }

    [Fact]
    public async Task A_manager_says_which_flag_is_missing()
    {
        await StartAsync();

        Assert.EndsWith(": it runs without --coordination", await RefusalAsync(Coordination), StringComparison.Ordinal);
        Assert.EndsWith("no running broker; start a node with --streams", await RefusalAsync(Streams), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_released_manager_is_named_with_the_fix()
    {
        await using TcpServer released = Serve(SslApplicationProtocol.Http2, static _ => Task.CompletedTask);
        _managers.Add(released.Endpoint.ToString());

        await Assert.ThrowsAsync<EarlierServerException>(() => _servers.ConnectAsync(Coordination, "t1", Canceled));
        await Assert.ThrowsAsync<EarlierServerException>(() => _servers.ConnectAsync(Streams, "t1", Canceled));
        _servers = ServersWith(RelayDialer.As(_identity));
        Assert.Equal(
            $"manager {released.Endpoint}: it does not support skep.uses; upgrade it to Skep 0.3 or later",
            await RefusalAsync(Coordination));
    }

    [Fact]
    public async Task A_released_broker_is_named_with_the_fix()
    {
        var brokers = new StreamsRecords { Records = { new StreamsRecord { Broker = new() { Id = 4, NodeId = "n4", Start = new() } } } };
        await using TcpServer manager = Serve(RelayStream.Protocol, async relay =>
        {
            await RelayProtocol.ReadRequestAsync(relay, Canceled);
            await RelayProtocol.AcceptAsync(relay, Canceled);
            await RelayProtocol.WriteAsync(relay, brokers.ToByteArray(), Canceled);
        });
        _managers.Add(manager.Endpoint.ToString());
        _servers = ServersWith(RelayDialer.As(_identity));

        Assert.Equal("broker 4: it does not support skep.uses; upgrade node n4 to Skep 0.3 or later", await RefusalAsync(Streams));
    }

    [Fact]
    public async Task A_credential_of_another_cluster_is_refused()
    {
        await StartAsync("--streams", FreeAddress(), "--streams-peers", FreeAddress(), "--coordination", FreeAddress());
        await (await ConnectBrokerAsync()).DisposeAsync();
        var other = new StateDirectory(Path.Combine(_directory, "other"));
        other.Create();

        _credential = RelayCredential.Issue(ClusterBootstrap.Found(other, new(other, TimeProvider.System), TimeProvider.System));

        Assert.Contains("is not valid for this cluster", await RefusalAsync(Coordination), StringComparison.Ordinal);
        Assert.StartsWith("broker 1: ", await RefusalAsync(Streams), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_credential_opens_neither_the_Engine_API_nor_a_connection_between_brokers()
    {
        await StartAsync();
        Assert.Contains("engine-api", (await Assert.ThrowsAsync<IOException>(() => _servers.ConnectEngineApiAsync(Canceled))).Message);

        var accepted = new TaskCompletionSource<string>();
        await using var broker = new TcpServer(
            new IPEndPoint(IPAddress.Loopback, 0),
            maxConnections: 1,
            async (socket, ct) =>
                accepted.SetResult((await BrokerStream.AcceptAsync(new(_identity), new NetworkStream(socket), ct)).NodeId),
            static _ => { },
            (_, e) => accepted.SetException(e));
        await using Stream? relay = await RelayStream.TryDialAsync(
            _identity.Current.Root, _credential, _identity.Current.NodeId, $"{broker.Endpoint}", Canceled);
        Assert.Empty(await accepted.Task.WaitAsync(Canceled));
    }

    [Fact]
    public async Task A_proof_that_one_server_has_received_is_useless_at_another()
    {
        using var proof = new MemoryStream(_credential.ProveTo("another-node"));

        CertificateException e = await Assert.ThrowsAsync<CertificateException>(
            () => RelayCredential.VerifyAsync(proof, _identity.Current, TimeProvider.System.GetUtcNow(), Canceled));

        Assert.Equal("the relay's proof is for another server", e.Message);
    }

    [Fact]
    public async Task A_credential_expires_with_the_certificate_of_its_node()
    {
        using var proof = new MemoryStream(_credential.ProveTo(_identity.Current.NodeId));

        CertificateException e = await Assert.ThrowsAsync<CertificateException>(
            () => RelayCredential.VerifyAsync(proof, _identity.Current, TimeProvider.System.GetUtcNow().AddDays(91), Canceled));

        Assert.Contains("it expired at", e.Message, StringComparison.Ordinal);
    }

    private static string FreeAddress() => $"127.0.0.1:{Ports.Free()}";

    private BuiltInServers ServersWith(RelayDialer dialer) => new(dialer, () => _managers, new Random(1), TimeProvider.System);

    // A stand-in for a manager that supports one protocol.
    private TcpServer Serve(SslApplicationProtocol protocol, Func<Stream, Task> serve) => new(
        new IPEndPoint(IPAddress.Loopback, 0),
        maxConnections: 10,
        async (socket, ct) =>
        {
            await using var secure = new SslStream(new NetworkStream(socket));
            SslServerAuthenticationOptions options = new ServerTls(_identity).ForClients();
            options.ApplicationProtocols = [protocol];
            await secure.AuthenticateAsServerAsync(options, ct);
            await serve(secure);
        },
        static _ => { },
        static (_, _) => { });

    private async Task StartAsync(params string[] flags)
    {
        var options = new NodeOptions
        {
            StateDirectory = _directory,
            ControlSocket = Path.Combine(_directory, "swarm.sock"),
            RemoteApi = FreeAddress(),
            ServiceFlags = NodeServices.Parse(flags),
        };
        var node = new NodeContext(options, _state, _keys, _identity, TimeProvider.System, _log);
        _manager = await ManagerHost.StartAsync(node, Canceled);
        _managers.Add(options.RemoteApi);
        ClusterStore store = _manager.Store.Store;
        using (StoreSubscription changes = store.Subscribe())
        {
            while (store.Read(static view => view.List<Cluster>().FirstOrDefault()) is null)
            {
                await changes.Commits.ReadAsync(Canceled);
            }
        }

        await _services.StartAsync(NodeServices.CreateOnNode(node), () => _ => ManagerChannel.As(_identity, options.RemoteApi), Canceled);
        await AddTaskAsync("t1", static _ => { });
    }

    private async Task AddTaskAsync(string id, Action<SwarmTask> change)
    {
        var task = new SwarmTask
        {
            Slot = 1,
            ServiceAnnotations = new() { Name = "app", Labels = { ["skep.uses"] = "streams,coordination" } },
            SpecVersion = LabelLevel.Record(1, SkepLabels.Level),
            Id = id,
            NodeId = _identity.Current.NodeId,
            DesiredState = TaskState.Running,
            Status = new() { State = TaskState.Starting },
        };
        change(task);
        await _manager!.Store.Store.UpdateAsync(tx => tx.Create(task), Canceled);
    }

    private async Task<Stream> ConnectBrokerAsync()
    {
        const int BrokerIsRunning = 7401;
        await _log.UntilLoggedAsync(BrokerIsRunning);
        return await _servers.ConnectAsync(Streams, "t1", Canceled);
    }

    private async Task<string> RefusalAsync(Destination to, string task = "t1") =>
        (await Assert.ThrowsAsync<IOException>(() => _servers.ConnectAsync(to, task, Canceled))).Message;

    private async Task<Stream> SecureAsync(Stream stream, string name)
    {
        var secure = new SslStream(stream);
        SslClientAuthenticationOptions options = ClientTls.Joining(_identity.Current.Root);
        (options.TargetHost, options.ApplicationProtocols) = (name, null);
        await secure.AuthenticateAsClientAsync(options, Canceled);
        return secure;
    }

    private async Task<string> ReadToEndAsync(Stream stream)
    {
        using var all = new MemoryStream();
        await stream.CopyToAsync(all, Canceled);
        return Encoding.UTF8.GetString(all.ToArray());
    }

    private async Task<T> CallAsync<T>(Stream broker, IKafkaStructure request, short version)
        where T : IKafkaMessage<T>
    {
        var writer = new KafkaWriter();
        int frame = writer.BeginFrame();
        writer.Int16(T.Api.Key);
        writer.Int16(version);
        writer.Int32(1);
        writer.Text("client", isFlexible: false);
        request.Write(writer, version);
        writer.EndFrame(frame);
        await broker.WriteAsync(writer.Written, Canceled);

        // Kafka's frames have the same form. The response starts with the correlation ID.
        byte[] response = await RelayProtocol.ReadAsync(broker, 100_000, Canceled);
        Assert.Equal(1, BinaryPrimitives.ReadInt32BigEndian(response));
        var reader = new KafkaReader(response.AsMemory(sizeof(int)));
        return T.Read(ref reader, version);
    }
}
