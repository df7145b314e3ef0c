using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Agent.Executors.Docker;
using Skep.Linux;
using Skep.Node.Relay;

namespace Skep.Node.EngineSockets;

/// <summary>
/// The two sockets of the Engine API that containers get. Each is served from its first use. Their directory is the daemon's alone, so
/// only a mount reaches them.
/// </summary>
internal sealed class TaskSockets(NodeOptions options, EngineApiBackend backend, ILoggerFactory logs, TimeProvider time)
    : IEngineApiSockets, IAsyncDisposable
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode Everybody =
        OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    private readonly string _directory = Path.Combine(options.StateDirectory, "worker", "sockets");
    private readonly SemaphoreSlim _starting = new(1);
    private readonly Dictionary<EngineApiAccess, EngineApiServer> _servers = [];

    /// <summary>How a worker reaches the read-only API of a manager. The agent sets it, because it knows the managers.</summary>
    public Func<CancellationToken, Task<Stream>> ConnectManager { get; set; } =
        static _ => throw new IOException("no manager is known yet");

    public EngineApiBackend Backend => backend;

    public bool IsManager => backend.IsManager;

    public IEnumerable<string> PrivilegedPaths =>
        new[] { options.ControlSocket, options.EngineApiSocket ?? NodeOptions.UsualEngineApiSocket, PathOf(EngineApiAccess.Full) }
            .Where(static path => path.Length > 0).Select(Path.GetFullPath);

    public string PathOf(EngineApiAccess access) => Path.Combine(_directory, access == EngineApiAccess.Full ? "full" : "read-only");

    public async Task ListenAsync(EngineApiAccess access, CancellationToken ct)
    {
        await _starting.WaitAsync(ct);
        try
        {
            if (!_servers.ContainsKey(access))
            {
                _servers[access] = await StartAsync(access, PathOf(access));
            }
        }
        finally
        {
            _starting.Release();
        }
    }

    /// <summary>Serves the read-only API on an authorized stream of a worker's relay.</summary>
    public async Task ServeRelayAsync(Stream relay, CancellationToken ct)
    {
        try
        {
            await ListenAsync(EngineApiAccess.ReadOnly, ct);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            await RelayProtocol.RefuseAsync(relay, e.Message, ct);
            return;
        }
        if (!IsManager)
        {
            await RelayProtocol.RefuseAsync(relay, "it was demoted", ct);
            return;
        }
        await using var server = new NetworkStream(await UnixSocket.ConnectAsync(PathOf(EngineApiAccess.ReadOnly), ct), ownsSocket: true);
        await RelayProtocol.AcceptAsync(relay, ct);
        await TwoWayCopy.RunAsync(relay, server, ct);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_servers.Values.Select(static server => server.DisposeAsync().AsTask()));
        _starting.Dispose();
    }

    private async Task<EngineApiServer> StartAsync(EngineApiAccess access, string path)
    {
        if (System.Text.Encoding.UTF8.GetByteCount(path) > UnixSocket.MaxPathBytes)
        {
            throw new IOException($"{path} is longer than the {UnixSocket.MaxPathBytes} bytes of a unix socket; use a shorter --state-dir");
        }
        WholeFile.MakeOwnerOnlyDirectory(_directory);
        File.Delete(path);
        var relay = new ReadOnlyRelay(backend, ct => ConnectManager(ct), time, logs.CreateLogger<ReadOnlyRelay>());
        EngineApiServer server = access == EngineApiAccess.Full
            ? await EngineApiServer.StartAsync(path, backend.Options(isReadOnly: false), logs)
            : await EngineApiServer.StartAsync(path, backend.Options(isReadOnly: true), logs, relay.Connections, relay.Requests);
        try
        {
            File.SetUnixFileMode(path, access == EngineApiAccess.Full ? TakeGroupOfEngine(path) : Everybody);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    // A container's user has the same access as to the socket that it asked for. Returns the mode.
    private UnixFileMode TakeGroupOfEngine(string path) =>
        FileStatus.Of(options.EngineAddress["unix://".Length..]) is { } engine && Libc.ChangeOwner(path, uint.MaxValue, engine.Group) == 0
            ? engine.Mode & Everybody
            : OwnerOnly;
}
