using System.Threading.Channels;
using Skep.Coordination.Client.Requests;
using Skep.Coordination.Client.Telemetry;
using Skep.Jute;

namespace Skep.Coordination.Client.Session;

/// <summary>This part accepts requests: they wait in one queue, with or without a connection.</summary>
internal sealed partial class ClientSession
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(3);
    private readonly Channel<Request> _queue = Channel.CreateUnbounded<Request>(new UnboundedChannelOptions { SingleReader = true });
    // Limits the queue: a caller without a slot waits outside.
    private readonly SemaphoreSlim _slots;
    private readonly Lock _gate = new();
    private readonly List<AuthInfo> _auth;
    private Func<Exception>? _over;
    private volatile bool _closing;

    /// <summary>Queues a request in the order of the calls, and waits for its response.</summary>
    /// <param name="ct">Cancels the wait; the server may still execute a request that was sent.</param>
    /// <param name="atQueue">
    /// Runs when the request is queued, while the lock of the watches is held, so that the server sees both in the same order.
    /// </param>
    public Task<T> SendAsync<T>(Request<T> request, CancellationToken ct, Action? atQueue = null) =>
        Instruments.AreRead ? SendMeasuredAsync(request, atQueue, ct) : SendUnseenAsync(request, atQueue, ct);

    // A separate method, so that calls without measurement do not allocate its state.
    private Task<T> SendMeasuredAsync<T>(Request<T> request, Action? atQueue, CancellationToken ct) =>
        Instruments.MeasureAsync(request, () => SendUnseenAsync(request, atQueue, ct), () => Server);

    private async Task<T> SendUnseenAsync<T>(Request<T> request, Action? atQueue, CancellationToken ct)
    {
        await _slots.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            Enqueue(request, atQueue);
        }
        catch
        {
            _slots.Release();
            throw;
        }
        if (!ct.CanBeCanceled)
        {
            return await request.Task.ConfigureAwait(false);
        }
        using (ct.UnsafeRegister(static (state, token) => ((Request<T>)state!).Cancel(token), request))
        {
            return await request.Task.ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Queues a request without waiting for its response, unless the queue is full. The caller must hold the lock of the watches.
    /// </summary>
    public void TryPost(Request request)
    {
        if (!_slots.Wait(0))
        {
            return;
        }
        lock (_gate)
        {
            if (_over is null && !_closing && _queue.Writer.TryWrite(request))
            {
                return;
            }
        }
        _slots.Release();
    }

    /// <summary>Authenticates with credentials, now and on every later connection.</summary>
    public async Task AddAuthAsync(AuthInfo info, CancellationToken ct)
    {
        await SendAsync(new Request<bool>(OpCode.Auth, "", Handshake.AuthFrame(info), (error, _) =>
        {
            if (error != ErrorCode.Ok)
            {
                throw new CoordinationException(error, "", $"the server refused the credentials of scheme '{info.Scheme}' ({error})");
            }
            lock (_gate)
            {
                _auth.Add(info);
            }
            return true;
        })
        { FixedXid = Request.AuthXid, IsRepeatable = true }, ct).ConfigureAwait(false);
    }

    /// <summary>Ends the session at the server if it can be reached, and stops the client in any case.</summary>
    public async Task CloseAsync(CancellationToken ct)
    {
        Request<bool>? close = null;
        lock (_gate)
        {
            bool isOpen = !_closing && _over is null && States.Current is ConnectionState.Connected or ConnectionState.ConnectedReadOnly;

            // Before the request is queued: the server disconnects after it, and the loop reads this without the lock.
            _closing = true;
            if (isOpen)
            {
                close = new Request<bool>(OpCode.CloseSession, "", RequestFrame.Make(OpCode.CloseSession), static (_, _) => true);
                _queue.Writer.TryWrite(close);
            }
        }
        try
        {
            if (close is not null)
            {
                await close.Task.WaitAsync(CloseTimeout, _options.TimeProvider, ct).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is TimeoutException or CoordinationException or ObjectDisposedException)
        {
            // Without this request, the server ends the session when its timeout has passed.
        }
        finally
        {
            await _stop.CancelAsync().ConfigureAwait(false);
            await _loop.ConfigureAwait(false);
            End(ConnectionState.Closed, null);
        }
    }

    private void Enqueue(Request request, Action? atQueue)
    {
        if (atQueue is null)
        {
            EnqueueCore(request);
            return;
        }
        lock (_watches.Gate)
        {
            atQueue();
            EnqueueCore(request);
        }
    }

    private void EnqueueCore(Request request)
    {
        lock (_gate)
        {
            if (_over is not null)
            {
                throw _over();
            }
            ObjectDisposedException.ThrowIf(_closing, typeof(CoordinationClient));
            if (_options.RenewSession && !request.IsRepeatable && !request.IsForAnySession && request.SessionId == 0)
            {
                // In a later session another client may hold what the caller held when it made this request.
                request.SessionId = Proof.Id;
            }
            _queue.Writer.TryWrite(request);
        }
    }

    private AuthInfo[] Identities()
    {
        lock (_gate)
        {
            return [.. _auth];
        }
    }

    // Pings, setWatches and closeSession do not use a slot.
    private void Ended(Request request)
    {
        if (request.FixedXid is 0 or Request.AuthXid && request.Op != OpCode.CloseSession)
        {
            _slots.Release();
        }
    }

    private void End(ConnectionState state, Exception? reason)
    {
        Func<Exception> over = reason switch
        {
            null => static () => new ObjectDisposedException(nameof(CoordinationClient), "the client is closed"),
            SessionExpiredException => static () => new SessionExpiredException(),
            CoordinationException e => () => new CoordinationException(e.ErrorCode, e.Path, e.Message, e),
            _ => () => new CoordinationException(ErrorCode.SystemError, "", $"the client has stopped: {reason.Message}", reason),
        };
        lock (_gate)
        {
            if (_over is not null)
            {
                return;
            }
            _over = over;
        }
        foreach (Request request in _again)
        {
            request.Fail(over());
            Ended(request);
        }
        while (_queue.Reader.TryRead(out Request? request))
        {
            request.Fail(over());
            Ended(request);
        }
        States.Set(state);
        _watches.EndAll(reason is null ? null : over());
        _connected.TrySetException(over());
        // Observes the exception, since no caller may be waiting for it.
        _ = _connected.Task.Exception;
    }
}
