using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Skep.Api.Calls;
using Skep.V1;
using Skep.WebConsole.Accounts;
using Skep.WebConsole.Auditing;
using Skep.WebConsole.Rules;

namespace Skep.WebConsole.Bridge;

/// <summary>Makes a person's calls at the manager: checks the rule, writes the audit entry, calls, and filters the answer.</summary>
/// <param name="calls">The connection that calls with one answer share.</param>
/// <param name="gatekeeper">Checks sessions and rules.</param>
internal sealed class ApiBridge(ConsoleManager manager, CallInvoker calls, Gatekeeper gatekeeper, TimeProvider time)
{
    /// <summary>A stream ends at most so long after its session, or after the right that opened it.</summary>
    public static readonly TimeSpan RecheckPeriod = TimeSpan.FromSeconds(1);

    // Refused logins keep their place for this time, which bounds how many a second reach the leader.
    private static readonly TimeSpan RefusedLoginPause = TimeSpan.FromMilliseconds(250);

    private readonly Quota _logins = new("logins", maxPerKey: 4, max: 64);

    /// <summary>Tells the token of a session that has changed something.</summary>
    public event Action<string>? Changed;

    public Gatekeeper Gatekeeper => gatekeeper;

    /// <summary>Rises whenever the cluster's objects change.</summary>
    public ulong StoreVersion => manager.Store.Version;

    public async Task<LogInResponse> LogInAsync(LogInRequest request, LoginClient client, CancellationToken ct)
    {
        request.Client = client;
        IDisposable? place = null;
        try
        {
            // Nothing is hashed for a wrong link, so a storm of passwords need not keep links out.
            place = request.Link.Length > 0 ? null : _logins.Take(client.Address);
            return await new Logins.LoginsClient(calls).LogInAsync(request, cancellationToken: ct);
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

    /// <summary>Calls a method with one answer.</summary>
    public async Task<Answer> CallAsync(ApiMethod method, IMessage asked, Credentials credentials, CancellationToken ct)
    {
        (IMessage request, AuditEntry? entry) = await gatekeeper.AllowAsync(method, asked, credentials, ct);
        Answer answer = entry is null
            ? await ReadAsync(method, request, credentials, ct)
            : await ChangeAsync(method, request, entry, credentials);
        return method.Rule.Filter is not { } filter ? answer : gatekeeper.As(credentials, caller =>
        {
            filter(caller, answer.Message);
            return answer;
        });
    }

    /// <summary>Calls a method that answers with a stream, until it ends or the person loses the right to it.</summary>
    /// <param name="asked">The first message.</param>
    /// <param name="further">Further messages, if the method takes a stream.</param>
    /// <param name="deliver">Takes each message of the answer.</param>
    /// <param name="credentials">Who calls.</param>
    /// <param name="ct">Ends the call.</param>
    public async Task StreamAsync(
        ApiMethod method,
        IMessage asked,
        IAsyncEnumerable<IMessage> further,
        Func<IMessage, CancellationToken, Task> deliver,
        Credentials credentials,
        CancellationToken ct)
    {
        (IMessage request, AuditEntry? entry) = await gatekeeper.AllowAsync(method, asked, credentials, ct);
        Task Relay() => RelayAsync(method, further.Prepend(request), deliver, () => gatekeeper.Recheck(method, asked, credentials), ct);
        await (entry is null ? Relay() : AuditedCall.RunAsync(entry, RecordAsync, Relay));
    }

    private async Task<Answer> ReadAsync(ApiMethod method, IMessage request, Credentials credentials, CancellationToken ct)
    {
        SemaphoreSlim turn = gatekeeper.As(credentials, gatekeeper.LimitsOf).Reads;
        await turn.WaitAsync(ct);
        try
        {
            return await SendAsync(method, request, ct);
        }
        finally
        {
            turn.Release();
        }
    }

    // A change that has its entry is made even if the browser leaves.
    private async Task<Answer> ChangeAsync(ApiMethod method, IMessage request, AuditEntry entry, Credentials credentials)
    {
        Answer answer = await AuditedCall.RunAsync(entry, RecordAsync, () => SendAsync(method, request, default));
        await gatekeeper.CatchUpAsync(default);
        Changed?.Invoke(credentials.Token);
        return answer;
    }

    private async Task RelayAsync(
        ApiMethod method, IAsyncEnumerable<IMessage> input, Func<IMessage, CancellationToken, Task> deliver, Action recheck,
        CancellationToken ct)
    {
        // A connection of its own: a reader that stalls fills the window that all calls of a connection share.
        using GrpcChannel channel = ManagerConnection.Open(manager.ControlSocket);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        using AsyncDuplexStreamingCall<IMessage, IMessage> call =
            channel.CreateCallInvoker().AsyncDuplexStreamingCall(method.Call, null, new CallOptions(cancellationToken: ending.Token));
        Task guarding = GuardAsync(), sending = SendAllAsync(), receiving = ReceiveAllAsync();

        // The answer says why sending failed.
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

    private Task<AuditEntry> RecordAsync(AuditEntry entry) => new Audit.AuditClient(calls).RecordAsync(entry).ResponseAsync;

    private async Task<Answer> SendAsync(ApiMethod method, IMessage request, CancellationToken ct)
    {
        var options = new CallOptions(new Metadata { { AuditedCall.Header, "yes" } }, cancellationToken: ct);
        using AsyncUnaryCall<IMessage> call = calls.AsyncUnaryCall(method.Call, null, options, request);
        IMessage message = await call;
        return new Answer(message, (await call.ResponseHeadersAsync).GetValue(CallRule.StaleHeader));
    }
}

/// <summary>A manager's answer.</summary>
/// <param name="Stale">Why it may be out of date; null if it is current.</param>
internal sealed record Answer(IMessage Message, string? Stale);
