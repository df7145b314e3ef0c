using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Coordination.Client.Requests;
using Skep.Coordination.Client.Telemetry;
using Skep.Coordination.Client.Watches;
using Skep.Jute;

namespace Skep.Coordination.Client.Session;

/// <summary>
/// A session that may span many connections: one loop connects, exchanges messages, and reconnects until the session ends.
/// </summary>
internal sealed partial class ClientSession : IAsyncDisposable
{
    // A shorter connection counts as a failed attempt, because a server may accept sessions and drop them immediately.
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(1);
    // A request that breaks every connection must not be repeated forever.
    private const int MaxRepeats = 8;
    private readonly CoordinationClientOptions _options;
    private readonly WatchBook _watches;
    private readonly ILogger _logger;
    private readonly Random _random;
    private readonly ServerOrder _servers;
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<Request> _again = [];
    private volatile TaskCompletionSource _renewed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _loop = Task.CompletedTask;
    private Exception? _lastFailure;

    public ClientSession(CoordinationClientOptions options, WatchBook watches)
    {
        _options = options;
        _watches = watches;
        _logger = (options.LoggerFactory ?? NullLoggerFactory.Instance).CreateLogger("Skep.Coordination.Client");
        _random = options.Seed is int seed ? new Random(seed) : new Random();
        _servers = new ServerOrder(options.Servers, _random);
        _slots = new SemaphoreSlim(options.MaxOutstandingRequests);
        _auth = [.. options.Auth];
        Proof = new SessionProof(options.SessionTimeoutMs);
        States = new StateFeed(options.RenewSession);
    }

    public SessionProof Proof { get; }

    public StateFeed States { get; }

    /// <summary>Completes when a new session replaces the current one.</summary>
    public Task Renewed => _renewed.Task;

    /// <summary>The server of the last connection.</summary>
    public ServerAddress Server { get; private set; }

    /// <summary>Starts the session. Requests wait until a server has accepted it.</summary>
    public void Start() => _loop = Task.Run(RunAsync, CancellationToken.None);

    /// <summary>Starts the session, and returns when a server has accepted it.</summary>
    public async Task ConnectAsync(CancellationToken ct)
    {
        Start();
        try
        {
            await _connected.Task.WaitAsync(_options.ConnectTimeout, _options.TimeProvider, ct).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new ConnectionLossException(
                $"none of {string.Join(", ", _options.Servers)} accepted a session within {_options.ConnectTimeout.TotalSeconds:0.#} s: "
                + $"{_lastFailure?.Message ?? "no response"}", _lastFailure);
        }
    }

    public async ValueTask DisposeAsync() => await CloseAsync(CancellationToken.None).ConfigureAwait(false);

    private async Task RunAsync()
    {
        int failures = 0;
        try
        {
            while (!_stop.IsCancellationRequested && !_closing)
            {
                long openedAt = 0;
                try
                {
                    Connection connection = await OpenAsync().ConfigureAwait(false);
                    openedAt = _options.TimeProvider.GetTimestamp();
                    await WorkAsync(connection).ConfigureAwait(false);
                }
                catch (SessionExpiredException) when (_options.RenewSession && !_closing)
                {
                    failures++;
                    Renew();
                }
                catch (Exception e) when (!_stop.IsCancellationRequested && !IsFinal(e))
                {
                    _lastFailure = e;
                    failures = openedAt != 0 && _options.TimeProvider.GetElapsedTime(openedAt) > Settled ? 0 : failures + 1;
                    if (openedAt == 0)
                    {
                        SessionMessages.ServerFailed(_logger, e.Message);
                    }
                }
                await Task.Delay(Backoff.Delay(failures / _servers.Count, _random.NextDouble()), _options.TimeProvider, _stop.Token)
                    .ConfigureAwait(false);
            }
            End(ConnectionState.Closed, null);
        }
        catch (SessionExpiredException e)
        {
            Instruments.Expired.Add(1);
            SessionMessages.Expired(_logger, Proof.Id);
            End(ConnectionState.Expired, e);
        }
        catch (Exception e)
        {
            End(ConnectionState.Closed, _stop.IsCancellationRequested ? null : e);
        }
    }

    private void Renew()
    {
        Instruments.Expired.Add(1);
        SessionMessages.Renewing(_logger, Proof.Id);
        Proof.Forget();
        States.Set(ConnectionState.Expired);
        TaskCompletionSource over = _renewed;
        _renewed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        over.SetResult();
    }

    private static bool IsFinal(Exception e) => e is SessionExpiredException or CoordinationException { ErrorCode: ErrorCode.AuthFailed };

    private async Task<Connection> OpenAsync()
    {
        ServerAddress server = _servers.Next();
        // Short enough to try all servers before the session expires.
        var timeout = TimeSpan.FromMilliseconds(Math.Max(1_000, Proof.TimeoutMs * 2 / 3 / _servers.Count));
        using var late = new CancellationTokenSource(timeout, _options.TimeProvider);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, _stop.Token);
        try
        {
            (Stream stream, FrameReader frames) = await Handshake.OpenAsync(server, _options, Proof, Identities(), either.Token)
                .ConfigureAwait(false);
            Server = server;
            SessionMessages.Connected(_logger, Proof.Id, server.ToString(), Proof.TimeoutMs);
            return new Connection(stream, frames, Proof, _options.TimeProvider, (e, zxid) => _watches.Fire(e, zxid), Ended);
        }
        catch (OperationCanceledException e) when (late.IsCancellationRequested)
        {
            throw new TimeoutException($"{server} did not respond within {timeout.TotalMilliseconds:0} ms", e);
        }
    }

    private async Task WorkAsync(Connection connection)
    {
        Request[] first = [.. _watches.SetAgain(Proof.LastZxid), .. _again];
        _again.Clear();
        States.Set(Proof.IsReadOnly ? ConnectionState.ConnectedReadOnly : ConnectionState.Connected);
        _connected.TrySetResult();
        using var over = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        Task search = Proof.IsReadOnly ? MoveAsync(over) : Task.CompletedTask;
        try
        {
            await connection.RunAsync(first, _queue, over.Token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            if (!_closing)
            {
                Instruments.Lost.Add(1);
                SessionMessages.Lost(_logger, Proof.Id, e.Message);
                States.Set(ConnectionState.Suspended);
            }
            Sort(connection.Unanswered(), e);
            throw;
        }
        finally
        {
            await over.CancelAsync().ConfigureAwait(false);
            await search.ConfigureAwait(false);
        }
    }

    // Leaves a server without a quorum as soon as another server has one.
    private async Task MoveAsync(CancellationTokenSource over)
    {
        try
        {
            _servers.Prefer(await WritableSearch.FindAsync(_servers.All, _options, over.Token).ConfigureAwait(false));
            await over.CancelAsync().ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The connection has ended.
        }
    }

    // Reads are sent again on the next connection; a write fails, because nobody knows whether the server executed it.
    private void Sort(IEnumerable<Request> unanswered, Exception cause)
    {
        foreach (Request request in unanswered)
        {
            if (request.FixedXid == Request.SetWatchesXid)
            {
                continue;
            }
            if (request.IsRepeatable && _options.RetryReads && !request.IsAbandoned && request.TimesSent <= MaxRepeats)
            {
                _again.Add(request);
                continue;
            }
            request.Fail(new ConnectionLossException(
                request.Path,
                $"{request.Op} {request.Path}: the connection was lost before the response arrived; whether it was executed "
                + "is not known",
                cause));
            Ended(request);
        }
    }
}
