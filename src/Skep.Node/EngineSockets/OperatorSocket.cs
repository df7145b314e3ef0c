using Microsoft.Extensions.Logging;
using Skep.Agent.Executors;
using Skep.Identity;
using Skep.Linux;
using Skep.Node.Listeners;

namespace Skep.Node.EngineSockets;

/// <summary>
/// The socket of <c>--listen-engine-api</c>. Its file is protected like the control socket's. The control socket's group has access only
/// while the node is a manager: on a worker that group controls nothing, and the engine would make it root.
/// </summary>
internal sealed partial class OperatorSocket(NodeOptions options, EngineApiBackend backend, ILoggerFactory logs) : IAsyncDisposable
{
    private const string Flag = "--listen-engine-api";

    private readonly ILogger _logger = logs.CreateLogger<OperatorSocket>();
    private readonly CancellationTokenSource _stopping = new();
    private EngineApiServer? _server;
    private Task _following = Task.CompletedTask;

    /// <exception cref="NodeStartException">The flag's path is too long, or belongs to another socket of the node.</exception>
    public static void Check(NodeOptions options, string engineSocket)
    {
        if (options.EngineApiSocket is not { } path)
        {
            return;
        }
        if (System.Text.Encoding.UTF8.GetByteCount(path) > UnixSocket.MaxPathBytes)
        {
            throw new NodeStartException($"{Flag} {path}: a unix socket's path has at most {UnixSocket.MaxPathBytes} bytes");
        }
        string? taken = HostPath.Resolve(path) == HostPath.Resolve(engineSocket) ? "the container engine's own socket (--engine-addr)"
            : HostPath.Resolve(path) == HostPath.Resolve(options.ControlSocket) ? "the control socket (--listen-control-api)"
            : null;
        if (taken is not null)
        {
            throw new NodeStartException(
                $"{Flag} {path}: this is {taken}; choose another path, such as {NodeOptions.UsualEngineApiSocket}");
        }
    }

    /// <summary>Listens if the flag is set. Call it when the node turns out to be locked, and when it has its identity.</summary>
    /// <exception cref="NodeStartException">The path is not safe, or is taken.</exception>
    public async Task StartAsync()
    {
        if (options.EngineApiSocket is not { } path)
        {
            return;
        }
        NodeIdentity? seen = backend.Identity?.Current;
        try
        {
            if (_server is null)
            {
                ControlSocketFile.Prepare(path, Flag);
                _server = await EngineApiServer.StartAsync(path, backend.Options(isReadOnly: false), logs);
                LogListening(_logger, path);
            }
            Restrict(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new NodeStartException($"{Flag}: {e.Message}", e);
        }
        if (seen is not null)
        {
            _following = FollowRoleAsync(path, backend.Identity!, seen, _stopping.Token);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (_server?.DisposeAsync() ?? ValueTask.CompletedTask);
        _stopping.Dispose();
    }

    private void Restrict(string path) => ControlSocketFile.Restrict(path, backend.IsManager ? options.ControlGroup : null);

    private async Task FollowRoleAsync(string path, NodeIdentitySource identity, NodeIdentity seen, CancellationToken ct)
    {
        while (true)
        {
            seen = await identity.NextAsync(seen, ct);
            try
            {
                Restrict(path);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or NodeStartException)
            {
                LogNotRestricted(_logger, path, e.Message);
            }
        }
    }

    [LoggerMessage(EventId = 8300, Level = LogLevel.Information, Message = "Serving Docker's Engine API at {Socket}")]
    private static partial void LogListening(ILogger logger, string socket);

    [LoggerMessage(EventId = 8301, Level = LogLevel.Error, Message = "Failed to set the permissions of {Socket}: {Reason}")]
    private static partial void LogNotRestricted(ILogger logger, string socket, string reason);
}
