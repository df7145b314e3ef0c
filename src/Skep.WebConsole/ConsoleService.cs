using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Access;
using Skep.Linux;
using Skep.V1;
using Skep.WebConsole.Web;

namespace Skep.WebConsole;

/// <summary>
/// The console of one manager. Where no address is given, its web server starts with the first <c>swarmctl console</c>, and costs nothing
/// until then.
/// </summary>
/// <param name="options">How the console is served on the network; null if it is not.</param>
public sealed class ConsoleService(ConsoleManager manager, ConsoleOptions? options, TimeProvider time, ILoggerFactory logs)
    : ConsoleTunnel.ConsoleTunnelBase, IAsyncDisposable
{
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxRetry = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = logs.CreateLogger<ConsoleService>();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();
    private WebServer? _server;
    private Task _started = Task.CompletedTask;
    private Task _offering = Task.CompletedTask;

    /// <summary>Listens, if an address is given.</summary>
    /// <exception cref="IOException">The address is taken.</exception>
    /// <exception cref="System.Net.Sockets.SocketException">It is not this machine's.</exception>
    public async Task StartAsync()
    {
        if (options is null)
        {
            return;
        }
        await ServerAsync();
        _logger.Serving(options.Url);
        if (!PageFiles.AreBuilt)
        {
            _logger.NoPages(PageFiles.WhyMissing);
        }
        _offering = OfferFirstLinkAsync(options.Url, _stopping.Token);
    }

    public override Task<LocateConsoleResponse> Locate(LocateConsoleRequest request, ServerCallContext context) => PageFiles.AreBuilt
        ? Task.FromResult(new LocateConsoleResponse { Url = options?.Url ?? (manager.OtherConsoles() is [var other, ..] ? other : "") })
        : throw Refusal.Of(StatusCode.FailedPrecondition, PageFiles.WhyMissing);

    public override async Task Open(
        IAsyncStreamReader<TunnelBytes> requestStream, IServerStreamWriter<TunnelBytes> responseStream, ServerCallContext context)
    {
        WebServer server = await ServerAsync();
        await context.WriteResponseHeadersAsync([]);
        await server.Tunnels.CarryAsync(requestStream, responseStream, context.CancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        WebServer? server;
        lock (_gate)
        {
            server = _server;
        }
        await Task.WhenAll(_started, _offering).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (server is not null)
        {
            await server.DisposeAsync();
        }
        _stopping.Dispose();
    }

    private async Task<WebServer> ServerAsync()
    {
        // Building the server takes some milliseconds, and a call arrives on the thread that serves the manager's sockets.
        await Task.Yield();
        lock (_gate)
        {
            if (_stopping.IsCancellationRequested)
            {
                throw Refusal.Of(StatusCode.Unavailable, "this manager is shutting down");
            }
            if (_server is null)
            {
                _server = new WebServer(manager, options, time, logs);
                _started = _server.StartAsync();
            }
        }
        await _started;
        return _server;
    }

    private async Task OfferFirstLinkAsync(string url, CancellationToken ct)
    {
        for (TimeSpan pause = FirstRetry; ; pause = Backoff.Next(pause, MaxRetry))
        {
            try
            {
                string link = await manager.Gateway.MakeLinkAsync(new() { FirstAdministrator = true }, ct);
                _logger.FirstLink(url, link);
                return;
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.FailedPrecondition)
            {
                return; // there is an administrator
            }
            catch (RpcException)
            {
                // The control socket is not open yet, or nobody leads.
                await Task.Delay(pause, time, ct);
            }
        }
    }
}
