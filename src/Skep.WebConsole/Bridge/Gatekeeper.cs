using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.V1;
using Skep.WebConsole.Accounts;
using Skep.WebConsole.Auditing;
using Skep.WebConsole.Rules;

namespace Skep.WebConsole.Bridge;

/// <summary>
/// Applies the rules to this manager's copy of the store. A follower's copy can lag, so it catches up before a change is allowed and
/// before anything is refused. Reads that the copy allows go on without a leader.
/// </summary>
internal sealed class Gatekeeper(ConsoleManager manager, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(2);

    private readonly Quota _calls = new("calls", maxPerKey: 256, max: 8_192);
    private readonly ConcurrentDictionary<string, PersonalLimits> _limits = [];

    /// <summary>Runs a function with the caller whom the credentials stand for.</summary>
    /// <exception cref="RpcException">They stand for nobody.</exception>
    public T As<T>(Credentials credentials, Func<Caller, T> decide) => manager.Store.Read(view =>
    {
        (Person person, LoginSession session) = StoredSessions.Authenticate(view, credentials, time.GetUtcNow());
        return decide(new Caller(person, session, view));
    });

    /// <summary>Checks a session, and counts one more open call of its person until the result is disposed of.</summary>
    public async Task<IDisposable> EnterAsync(Credentials credentials, CancellationToken ct) =>
        _calls.Take(await DecideAsync(credentials, static caller => caller.Person.Name, ct));

    /// <summary>Checks a request.</summary>
    /// <returns>The request as the manager is to get it, and its entry if it is audited.</returns>
    public async Task<(IMessage Request, AuditEntry? Entry)> AllowAsync(
        ApiMethod method, IMessage asked, Credentials credentials, CancellationToken ct)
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
            logger.Refused(method.Name, address, ConsoleLog.Printable(e.Status.Detail));
            throw;
        }

        (IMessage, AuditEntry?) Allow(Caller caller)
        {
            IMessage request = Checked(method, asked, caller);
            if (!method.Rule.IsAudited)
            {
                return (request, null);
            }
            if (!caller.Has(Right.Administer))
            {
                LimitsOf(caller).CountChange(time.GetUtcNow());
            }
            return (request, AuditWords.Describe(caller.Person.Name, address, method.Name, request, caller.View));
        }
    }

    public PersonalLimits LimitsOf(Caller caller) => _limits.GetOrAdd(caller.Person.Name, static _ => new());

    /// <summary>Throws if a call that is under way would be refused at this moment.</summary>
    public void Recheck(ApiMethod method, IMessage asked, Credentials credentials) =>
        As(credentials, caller => Checked(method, asked, caller));

    /// <summary>Brings the copy up to date; false if no leader answers soon.</summary>
    public async Task<bool> CatchUpAsync(CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(CatchUpTimeout, time);
        await using CancellationTokenRegistration leaving = ct.Register(timeout.Cancel);
        Task<bool> catching = manager.CatchUp(timeout.Token);
        await ((Task)catching).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return catching is { IsCompletedSuccessfully: true, Result: true };
    }

    // Rules narrow a copy, because a watch asks again with the rights of a later moment.
    private static IMessage Checked(ApiMethod method, IMessage asked, Caller caller)
    {
        IMessage request = asked.Descriptor.Parser.ParseFrom(asked.ToByteArray());
        method.Rule.Check(caller, request);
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
                : throw Refusal.Of(StatusCode.Unavailable, "this manager reaches no leader, and cannot confirm the session: try another");
        }
    }
}
