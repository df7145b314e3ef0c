using System.Net;
using Docker.Swarmkit.V1;
using Skep.Agent.Executors.Docker;
using Skep.Api;
using Skep.Identity;
using Skep.Identity.Files;
using Skep.Identity.Keys;
using Skep.Identity.Tokens;
using Skep.Linux;
using Skep.Manager.Certificates;
using Skep.Node.EngineSockets;
using Skep.Node.Managers;
using Skep.Node.Relay;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Node.Tests.EngineSockets;

/// <summary>The sockets of a real manager, which runs in this process without an engine.</summary>
public sealed class Sockets_of_the_Engine_API : IAsyncLifetime
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-api-").FullName;
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromSeconds(60));
    private readonly KeptLog _log = new();
    private readonly NodeOptions _options;
    private readonly StateDirectory _state;
    private readonly NodeKeyFile _keys;
    private readonly NodeIdentitySource _identity;
    private readonly EngineApiBackend _backend;
    private readonly OperatorSocket _operator;
    private readonly TaskSockets _tasks;
    private ManagerHost? _manager;

    public Sockets_of_the_Engine_API()
    {
        using System.Net.Sockets.Socket free = ListeningSocket.Open(new(IPAddress.Loopback, 0));
        _options = new()
        {
            StateDirectory = _directory,
            ControlSocket = Path.Combine(_directory, "swarm.sock"),
            EngineApiSocket = Path.Combine(_directory, "api.sock"),
            EngineAddress = $"unix://{_directory}/engine.sock",
            RemoteApi = $"{free.LocalEndPoint}",
            DataPathAddress = "none",
        };
        _state = new StateDirectory(_directory);
        _keys = new NodeKeyFile(_state, TimeProvider.System);
        _identity = new NodeIdentitySource(ClusterBootstrap.Found(_state, _keys, TimeProvider.System));
        _keys.WriteDataKeys(DataKeys.Generate());
        _backend = new(_options) { Identity = _identity };
        _operator = new(_options, _backend, _log);
        _tasks = new(_options, _backend, _log, TimeProvider.System);
    }

    private CancellationToken Canceled => _timeout.Token;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await (_manager?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _tasks.DisposeAsync();
        await _operator.DisposeAsync();
        _backend.Dispose();
        _timeout.Dispose();
        _log.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task The_operators_socket_is_its_owners_alone_and_its_changes_are_audited()
    {
        await StartManagerAsync();
        await _operator.StartAsync();
        var audit = new Audit.AuditClient(_backend.Options(isReadOnly: false).Manager());
        await audit.RecordAsync(new() { Method = "starts the log" }, cancellationToken: Canceled);
        using var client = new SocketClient(_options.EngineApiSocket!);

        (HttpStatusCode status, _) = await client.SendAsync(HttpMethod.Post, "/configs/create", """{"Name": "motd", "Data": "aGk="}""");

        Assert.Equal((HttpStatusCode.Created, Owner), (status, File.GetUnixFileMode(_options.EngineApiSocket!)));
        Assert.Contains(
            (await audit.ListAsync(new(), cancellationToken: Canceled)).Entries,
            static entry => entry is { Method: "Control/CreateConfig", Who: "(control socket)" });
    }

    [Fact]
    public async Task The_operators_socket_is_refused_where_others_could_replace_it()
    {
        File.SetUnixFileMode(_directory, (UnixFileMode)0b111_111_111);

        NodeStartException refusal = await Assert.ThrowsAsync<NodeStartException>(_operator.StartAsync);

        Assert.StartsWith($"--listen-engine-api {_options.EngineApiSocket}: other users can write", refusal.Message);
    }

    [Fact]
    public async Task A_locked_manager_says_how_to_unlock_it()
    {
        _keys.Rewrap(new KeyEncryptionKey(UnlockKey.Generate(), 7));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Canceled);
        Task running = new NodeHost(_options, _log, TimeProvider.System).RunAsync(stop.Token);
        await _log.UntilLoggedAsync(8300);
        using var client = new SocketClient(_options.EngineApiSocket!);

        await Poll.UntilAsync("the response says how to unlock", async () =>
            (await client.GetAsync("/services")).Body.Contains("swarmctl cluster unlock", StringComparison.Ordinal));

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Assert.False(File.Exists(_options.EngineApiSocket));
    }

    [Fact]
    public async Task Only_a_mount_reaches_the_sockets_of_tasks_and_the_full_one_has_the_engines_mode()
    {
        await File.WriteAllTextAsync($"{_directory}/engine.sock", "", Canceled);
        File.SetUnixFileMode($"{_directory}/engine.sock", (UnixFileMode)0b110_110_000);

        await _tasks.ListenAsync(EngineApiAccess.Full, Canceled);
        await _tasks.ListenAsync(EngineApiAccess.ReadOnly, Canceled);

        string full = _tasks.PathOf(EngineApiAccess.Full);
        Assert.Equal(
            [0b111_000_000, 0b110_110_000, 0b110_110_110],
            ((string[])[Path.GetDirectoryName(full)!, full, _tasks.PathOf(EngineApiAccess.ReadOnly)])
                .Select(static path => (int)File.GetUnixFileMode(path)));
    }

    [Fact]
    public async Task A_relay_gets_the_read_only_API_only_while_its_node_has_a_task_with_the_label()
    {
        await StartManagerAsync();
        var servers = new BuiltInServers(RelayDialer.As(_identity), () => [_options.RemoteApi], new Random(1), TimeProvider.System);
        await AddTaskAsync("ended", _identity.Current.NodeId, TaskState.Failed);
        await AddTaskAsync("elsewhere", "another-node", TaskState.Running);
        Assert.EndsWith(
            "it knows no running task with the label skep.engine-api on this node",
            (await Assert.ThrowsAsync<IOException>(() => servers.ConnectEngineApiAsync(Canceled))).Message);

        await AddTaskAsync("proxy", _identity.Current.NodeId, TaskState.Starting);

        using var http = new HttpClient(
            new SocketsHttpHandler { UseProxy = false, ConnectCallback = async (_, ct) => await servers.ConnectEngineApiAsync(ct) });
        using HttpResponseMessage services = await http.GetAsync(new Uri("http://localhost/services"), Canceled);
        using HttpResponseMessage secrets = await http.GetAsync(new Uri("http://localhost/secrets"), Canceled);
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.Forbidden), (services.StatusCode, secrets.StatusCode));
    }

    private Task AddTaskAsync(string id, string node, TaskState state) => _manager!.Store.Store.UpdateAsync(
        tx => tx.Create(new SwarmTask
        {
            Id = id,
            NodeId = node,
            Spec = new() { Container = new() { Image = "traefik" } },
            ServiceAnnotations = new() { Labels = { ["skep.engine-api"] = "read-only" } },
            SpecVersion = LabelLevel.Record(1, SkepLabels.Level),
            DesiredState = TaskState.Running,
            Status = new() { State = state },
        }),
        Canceled);

    private async Task StartManagerAsync()
    {
        var node = new NodeContext(_options, _state, _keys, _identity, TimeProvider.System, _log) { TaskSockets = _tasks };
        _manager = await ManagerHost.StartAsync(node, Canceled);
        using StoreSubscription changes = _manager.Store.Store.Subscribe();
        while (_manager.Store.Store.Read(static view => view.List<Cluster>().FirstOrDefault()) is null)
        {
            await changes.Commits.ReadAsync(Canceled);
        }
    }
}
