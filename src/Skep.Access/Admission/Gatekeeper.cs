using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Access.Accounts;
using Skep.Access.Auditing;
using Skep.Access.Calls;
using Skep.Access.Rules;
using Skep.Api;
using Skep.Specs.Schedules;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Admission;

/// <summary>
/// Applies the rules to this manager's replica of the store. A follower can lag, so it catches up before it allows a change or denies
/// anything. Reads that the replica allows need no leader.
/// </summary>
internal sealed class Gatekeeper(ClusterStore store, Func<CancellationToken, Task<bool>> catchUp, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(2);

    private readonly Quota _calls = new("calls", maxPerKey: 256, max: 8_192);
    private readonly ConcurrentDictionary<string, UserLimits> _limits = [];

    /// <summary>Authenticates the credentials, and runs a function with the caller.</summary>
    /// <exception cref="RpcException">The credentials are invalid.</exception>
    public T As<T>(Credentials credentials, Func<Caller, T> decide) => store.Read(view =>
    {
        (Person person, LoginSession session) = StoredSessions.Authenticate(view, credentials, time.GetUtcNow());
        return decide(new Caller(person, session, view));
    });

    /// <summary>Checks a session, and counts one more open call of its user until the result is disposed.</summary>
    public async Task<IDisposable> EnterAsync(Credentials credentials, CancellationToken ct) =>
        _calls.Take(await DecideAsync(credentials, static caller => caller.Person.Name, ct));

    /// <summary>Checks a request.</summary>
    /// <returns>The request as the manager is to get it, and its entry if it is audited.</returns>
    public async Task<(IMessage Request, AuditEntry? Entry)> AllowAsync(
        ApiMethod method, IMessage original, Credentials credentials, CancellationToken ct)
    {
        if (method.Rule.IsAudited)
        {
            await CatchUpAsync(ct);
        }
        string address = credentials.Client.Address;
        try
        {
            return await DecideAsync(credentials, Allow, ct);
        }
        catch (RpcException e) when (method.Rule.IsAudited && e.StatusCode == StatusCode.PermissionDenied)
        {
            logger.Denied(method.Name, address, LogText.Printable(e.Status.Detail));
            throw;
        }

        (IMessage, AuditEntry?) Allow(Caller caller)
        {
            IMessage request = Checked(method, original, caller);
            if (!method.Rule.IsAudited)
            {
                return (request, null);
            }
            if (!caller.Has(Permission.Administer))
            {
                LimitsOf(caller).CountChange(time.GetUtcNow());
            }
            return (request, AuditText.Describe(Principal.NameOf(caller.Session), address, method.Name, request, caller.View));
        }
    }

    public UserLimits LimitsOf(Caller caller) => _limits.GetOrAdd(caller.Person.Name, static _ => new());

    /// <summary>Throws if a call in progress is no longer allowed.</summary>
    public void Recheck(ApiMethod method, IMessage original, Credentials credentials) =>
        As(credentials, caller => Checked(method, original, caller));

    /// <summary>Brings the replica up to date; false if no leader responds in time.</summary>
    public async Task<bool> CatchUpAsync(CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(CatchUpTimeout, time);
        await using CancellationTokenRegistration leaving = ct.Register(timeout.Cancel);
        Task<bool> catching = catchUp(timeout.Token);
        await ((Task)catching).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return catching is { IsCompletedSuccessfully: true, Result: true };
    }

    // Rules narrow a copy, because a watch repeats the request with later permissions.
    private static IMessage Checked(ApiMethod method, IMessage original, Caller caller)
    {
        IMessage request = original.Descriptor.Parser.ParseFrom(original.ToByteArray());
        method.Rule.Users.Check(caller, request);
        return request;
    }

    private async Task<T> DecideAsync<T>(Credentials credentials, Func<Caller, T> decide, CancellationToken ct)
    {
        try
        {
            return As(credentials, decide);
        }
        catch (RpcException e) when (credentials.Token.Length > 0)
        {
            // A page forgets a token that is refused, and another manager may know it.
            return await CatchUpAsync(ct) || e.StatusCode != StatusCode.Unauthenticated
                ? As(credentials, decide)
                : throw Refusal.Of(StatusCode.Unavailable, "this manager has no leader and cannot verify the session: try another one");
        }
    }
}
