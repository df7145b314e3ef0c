using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Skep.Access.Accounts;
using Skep.Access.Auditing;
using Skep.Access.Calls;
using Skep.Api;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Admission;

/// <summary>
/// Runs before every handler. It identifies the user of a call from a gateway, and audits all other calls that the catalogue marks. A
/// cluster that has never had a console has no audit log, and saves the extra write.
/// </summary>
public sealed class CallInterceptor(ClusterStore store, AuditService audit, TimeProvider time) : Interceptor
{
    // The console of a 0.2.0 manager does not send the session.
    private static readonly Principal UnknownUser = new("(console)", IsUser: true);

    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation) =>
        Admit(context) is { } method
            ? audit.Audited.RunAsync(Describe(method, request, context), () => continuation(request, context))
            : continuation(request, context);

    // Streaming calls are backups and connections to tasks, which an operator needs most when the manager's disk is full.
    public override async Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request, IServerStreamWriter<TResponse> responseStream, ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation)
    {
        AuditEntry? stored = Admit(context) is { } method ? await audit.RecordUnlessFullAsync(Describe(method, request, context)) : null;
        try
        {
            await continuation(request, responseStream, context);
        }
        catch (RpcException e) when (stored is not null)
        {
            await audit.Audited.NoteErrorAsync(stored, e);
            throw;
        }
    }

    public override async Task<TResponse> ClientStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream, ServerCallContext context,
        ClientStreamingServerMethod<TRequest, TResponse> continuation)
    {
        Task<TResponse> response = null!;
        await RunAsync(requestStream, context, requests => response = continuation(requests, context));
        return await response;
    }

    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream, IServerStreamWriter<TResponse> responseStream, ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation) =>
        RunAsync(requestStream, context, requests => continuation(requests, responseStream, context));

    /// <returns>The method, if the call needs an audit entry.</returns>
    private ApiMethod? Admit(ServerCallContext context)
    {
        // Agents' calls are frequent, and neither users' nor audited.
        if (CallCatalogue.Find(context.Method) is not { } method || (method.Needs is null && !method.Rule.IsAudited))
        {
            return null;
        }
        if (context.RequestHeaders.Get(GatewayHeaders.Audited) is not null)
        {
            context.UserState[Principal.Key] = context.RequestHeaders.GetValue(GatewayHeaders.Session) is { } token
                ? UserOf(token)
                : UnknownUser;
            return null;
        }
        return method.Rule.IsAudited && store.Read(AuditLog.Last) > 0 ? method : null;
    }

    private Task RunAsync<T>(IAsyncStreamReader<T> requests, ServerCallContext context, Func<IAsyncStreamReader<T>, Task> handler) =>
        Admit(context) is { } method ? RunAuditedAsync(method, requests, context, handler) : handler(requests);

    private async Task RunAuditedAsync<T>(
        ApiMethod method, IAsyncStreamReader<T> requests, ServerCallContext context, Func<IAsyncStreamReader<T>, Task> handler)
    {
        AuditEntry? stored = null;
        try
        {
            await handler(new AuditedStream<T>(requests, RecordAsync));
        }
        catch (RpcException e) when (stored is not null)
        {
            await audit.Audited.NoteErrorAsync(stored, e);
            throw;
        }

        // swarmctl opens a call for each connection to a port or a display, and these would push all other entries out.
        async Task RecordAsync(T first)
        {
            AuditEntry entry = Describe(method, first, context);
            bool repeats = first is ClientFrame { Request: { Port: not null } or { Display: not null } }
                && store.Read(view => AuditLog.Repeats(view, entry, time.GetUtcNow()));
            stored = repeats ? null : await audit.RecordUnlessFullAsync(entry);
        }
    }

    // Not Unauthenticated: a new leader may not have applied the login yet, and the page would discard its token.
    private Principal UserOf(string token) => store.Read(view =>
    {
        LoginSession session = StoredSessions.Find(view, Tokens.Hash(token)) ?? StoredTokens.SessionOf(view, token, new())
            ?? throw Refusal.Of(StatusCode.Unavailable, "the leader does not know this session: try again");
        return new Principal(Principal.NameOf(session), session.Client.Address, IsUser: true)
        {
            Grants = StoredSessions.UserOf(view, session)?.Grants ?? [],
        };
    });

    private AuditEntry Describe(ApiMethod method, object? request, ServerCallContext context)
    {
        var caller = Principal.Of(context);
        return store.Read(view => AuditText.Describe(caller.Name, caller.Address, method.Name, (IMessage)request!, view));
    }

    // The handler gets the first message only after its entry is committed.
    private sealed class AuditedStream<T>(IAsyncStreamReader<T> requests, Func<T, Task> record) : IAsyncStreamReader<T>
    {
        private bool _isRecorded;

        public T Current => requests.Current;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            bool hasNext = await requests.MoveNext(cancellationToken);
            if (hasNext && !_isRecorded)
            {
                await record(Current);
                _isRecorded = true;
            }
            return hasNext;
        }
    }
}
