using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Skep.Access.Accounts;
using Skep.Access.Auditing;
using Skep.Access.Calls;
using Skep.Api.Calls;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Admission;

/// <summary>
/// The one way in for users' calls: it authenticates, authorizes and audits a call, sends it to the control socket, and filters the
/// response. An entry point only translates its requests and passes the credentials on. All of this happens on the manager that the user
/// has called, so it does not depend on the leader's version.
/// </summary>
/// <param name="store">This manager's replica of the store.</param>
/// <param name="catchUp">Brings the replica up to date; false if no leader responds.</param>
/// <param name="controlSocket">The path of this manager's control socket.</param>
public sealed class UserGateway(
    ClusterStore store, Func<CancellationToken, Task<bool>> catchUp, string controlSocket, TimeProvider time, ILogger<UserGateway> logger)
    : IDisposable
{
    /// <summary>A stream ends within this time after its session ends or its permission is revoked.</summary>
    public static readonly TimeSpan RecheckPeriod = TimeSpan.FromSeconds(1);

    // Failed logins hold their quota for this time, which limits how many reach the leader per second.
    private static readonly TimeSpan RefusedLoginPause = TimeSpan.FromMilliseconds(250);

    private readonly Quota _logins = new("logins", maxPerKey: 4, max: 64);
    private readonly Gatekeeper _gatekeeper = new(store, catchUp, time, logger);

    // Unary calls share it.
    private readonly Lazy<GrpcChannel> _channel = new(() => ManagerConnection.Open(controlSocket));

    /// <summary>Raised with the token of a session that has changed something.</summary>
    public event Action<string>? Changed;

    /// <summary>Rises whenever the cluster's objects change.</summary>
    public ulong StoreVersion => store.Version;

    /// <summary>Whether a user administers the whole cluster. It reads all users.</summary>
    public bool HasAdministrator => store.Read(StoredAccounts.HasAdministrator);

    private CallInvoker Calls => _channel.Value.CreateCallInvoker();

    private AuditedCall Audited => new(RecordAsync, logger);

    private TokenUses TokenUses => LazyInitializer.EnsureInitialized(ref field, () => new(() => Calls, time, logger));

    /// <summary>Checks a session, and counts one more open call of its user until the result is disposed.</summary>
    public async Task<IDisposable> EnterAsync(Credentials credentials, CancellationToken ct)
    {
        IDisposable place = await _gatekeeper.EnterAsync(credentials, ct);
        TokenUses.Note(credentials.Token);
        return place;
    }

    /// <summary>The user, with the current roles, and the session.</summary>
    public (Person User, LoginSession Session) Identify(Credentials credentials) =>
        _gatekeeper.As(credentials, static caller => (caller.Person, caller.Session));

    /// <summary>Creates a single-use login link. The caller vouches for its purpose.</summary>
    public async Task<string> MakeLinkAsync(MakeLinkRequest purpose, CancellationToken ct) =>
        (await new Logins.LoginsClient(Calls).MakeLinkAsync(purpose, cancellationToken: ct)).Link;

    /// <summary>Starts a session that is bound to a client.</summary>
    public async Task<LogInResponse> LogInAsync(LogInRequest request, LoginClient client, CancellationToken ct)
    {
        request.Client = client;
        IDisposable? place = null;
        try
        {
            // Nothing is hashed for a wrong link, so a storm of passwords need not keep links out.
            place = request.Link.Length > 0 ? null : _logins.Take(client.Address);
            return await new Logins.LoginsClient(Calls).LogInAsync(request, cancellationToken: ct);
        }
        catch (RpcException)
        {
            await Task.Delay(RefusedLoginPause, time, ct);
            throw;
        }
        finally
        {
            place?.Dispose();
        }
    }

    /// <summary>Calls a unary method.</summary>
    public async Task<CallResponse> CallAsync(ApiMethod method, IMessage original, Credentials credentials, CancellationToken ct)
    {
        (IMessage request, AuditEntry? entry) = await _gatekeeper.AllowAsync(method, original, credentials, ct);
        CallResponse response = entry is null
            ? await ReadAsync(method, request, credentials, ct)
            : await ChangeAsync(method, request, entry, credentials);
        return method.Rule.Users.Filter is not { } filter ? response : _gatekeeper.As(credentials, caller =>
        {
            filter(caller, response.Message);
            return response;
        });
    }

    /// <summary>Calls a streaming method, until it ends or the user loses the permission.</summary>
    /// <param name="original">The first message.</param>
    /// <param name="further">Further messages, if the method takes a stream.</param>
    /// <param name="deliver">Receives each message of the response.</param>
    /// <param name="credentials">Who calls.</param>
    /// <param name="ct">Ends the call.</param>
    public async Task StreamAsync(
        ApiMethod method,
        IMessage original,
        IAsyncEnumerable<IMessage> further,
        Func<IMessage, CancellationToken, Task> deliver,
        Credentials credentials,
        CancellationToken ct)
    {
        (IMessage request, AuditEntry? entry) = await _gatekeeper.AllowAsync(method, original, credentials, ct);
        Task Relay() => RelayAsync(
            method, further.Prepend(request), deliver, () => _gatekeeper.Recheck(method, original, credentials), credentials, ct);
        await (entry is null ? Relay() : Audited.RunAsync(entry, Relay));
    }

    public void Dispose()
    {
        if (_channel.IsValueCreated)
        {
            _channel.Value.Dispose();
        }
    }

    private async Task<CallResponse> ReadAsync(ApiMethod method, IMessage request, Credentials credentials, CancellationToken ct)
    {
        SemaphoreSlim turn = _gatekeeper.As(credentials, _gatekeeper.LimitsOf).Reads;
        await turn.WaitAsync(ct);
        try
        {
            return await SendAsync(method, request, credentials, ct);
        }
        finally
        {
            turn.Release();
        }
    }

    // A change that has its entry is made even if the browser leaves.
    private async Task<CallResponse> ChangeAsync(ApiMethod method, IMessage request, AuditEntry entry, Credentials credentials)
    {
        CallResponse response = await Audited.RunAsync(entry, () => SendAsync(method, request, credentials, default));
        await _gatekeeper.CatchUpAsync(default);
        Changed?.Invoke(credentials.Token);
        return response;
    }

    private async Task RelayAsync(
        ApiMethod method, IAsyncEnumerable<IMessage> input, Func<IMessage, CancellationToken, Task> deliver, Action recheck,
        Credentials credentials, CancellationToken ct)
    {
        // A connection of its own: a reader that stalls fills the window that all calls of a connection share.
        using GrpcChannel channel = ManagerConnection.Open(controlSocket);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        using AsyncDuplexStreamingCall<IMessage, IMessage> call = channel.CreateCallInvoker().AsyncDuplexStreamingCall(
            method.Call, null, new CallOptions(GatewayHeaders.For(credentials), cancellationToken: ending.Token));
        Task guarding = GuardAsync(), sending = SendAllAsync(), receiving = ReceiveAllAsync();

        // The response has the reason if sending failed.
        Task first = await Task.WhenAny(guarding, receiving);
        await ending.CancelAsync();
        await Task.WhenAll(guarding, sending, receiving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;

        async Task GuardAsync()
        {
            using var timer = new PeriodicTimer(RecheckPeriod, time);
            while (await timer.WaitForNextTickAsync(ending.Token))
            {
                recheck();
            }
        }

        async Task SendAllAsync()
        {
            await foreach (IMessage message in input.WithCancellation(ending.Token))
            {
                await call.RequestStream.WriteAsync(message, ending.Token);
            }
            await call.RequestStream.CompleteAsync();
        }

        async Task ReceiveAllAsync()
        {
            await foreach (IMessage message in call.ResponseStream.ReadAllAsync(ending.Token))
            {
                await deliver(message, ending.Token);
            }
        }
    }

    private Task<AuditEntry> RecordAsync(AuditEntry entry) => new Audit.AuditClient(Calls).RecordAsync(entry).ResponseAsync;

    private async Task<CallResponse> SendAsync(ApiMethod method, IMessage request, Credentials credentials, CancellationToken ct)
    {
        var options = new CallOptions(GatewayHeaders.For(credentials), cancellationToken: ct);
        using AsyncUnaryCall<IMessage> call = Calls.AsyncUnaryCall(method.Call, null, options, request);
        IMessage message = await call;
        return new CallResponse(message, (await call.ResponseHeadersAsync).GetValue(ResponseHeader.Stale));
    }
}

/// <summary>A manager's response.</summary>
/// <param name="Stale">Why it may be out of date; null if it is current.</param>
public sealed record CallResponse(IMessage Message, string? Stale);
