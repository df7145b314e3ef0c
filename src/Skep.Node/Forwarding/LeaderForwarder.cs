using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;
using Skep.Access.Calls;
using Skep.Api.Calls;
using Skep.Identity;
using Skep.Identity.Authorization;
using Skep.Identity.Certificates;
using Skep.Identity.Tls;
using Skep.Manager.Certificates;
using Skep.Node.Listeners;
using Skep.Store;
using Skep.Store.Durability;
using Skep.Store.Members;
using Yarp.ReverseProxy.Forwarder;

namespace Skep.Node.Forwarding;

/// <summary>
/// Routes each call to the manager that responds: this one, or the leader. Without a leader, a call waits briefly if an election is
/// possible. After that, reads are served from local state with a warning, and writes fail with the reason.
/// </summary>
internal sealed class LeaderForwarder : IDisposable
{
    // One message of the greatest size that a manager takes, and what gRPC puts around it.
    private const int MaxRequestSizeBytes = (4 * 1024 * 1024) + 1024;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Refresh = TimeSpan.FromMilliseconds(200);

    private static readonly ForwarderRequestConfig Config = new()
    {
        Version = System.Net.HttpVersion.Version20,
        VersionPolicy = HttpVersionPolicy.RequestVersionExact,

        // Streams may be idle for a long time; HTTP/2 pings end those to a partitioned leader.
        ActivityTimeout = TimeSpan.FromDays(1),
        AllowResponseBuffering = false,
    };

    private readonly DurableStore _store;
    private readonly NodeIdentitySource _identity;
    private readonly LeaderWatch _watch;
    private readonly IHttpForwarder _forwarder;
    private readonly CallAdmission _admission;
    private readonly Func<string> _advertised;
    private readonly TimeProvider _time;
    private readonly ConcurrentDictionary<(string Address, bool Pings), HttpMessageInvoker> _leaders = new();
    private volatile bool _isBootstrapped;

    public LeaderForwarder(
        DurableStore store,
        NodeIdentitySource identity,
        LeaderWatch watch,
        IHttpForwarder forwarder,
        CallAdmission admission,
        Func<string> advertised,
        TimeProvider time) =>
        (_store, _identity, _watch, _forwarder, _admission, _advertised, _time) =
        (store, identity, watch, forwarder, admission, advertised, time);

    public required ProxiedRequests Proxy { private get; init; }

    public async Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        CallRule rule = CallCatalogue.Of(http.Request.Path.Value);
        if (rule.Nodes == NodeAccess.Nobody)
        {
            GrpcRefusal.Write(http, StatusCode.Unimplemented, $"unknown method {http.Request.Path.Value}");
            return;
        }
        if (rule.Responder == Responder.Local)
        {
            await RespondAsync(http, next);
            return;
        }
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        timeout.CancelAfter(Timeout);
        try
        {
            if (await RouteAsync(http, rule, next, timeout.Token))
            {
                return;
            }
        }
        catch (OperationCanceledException) when (!http.RequestAborted.IsCancellationRequested)
        {
            // No leader was elected in time.
        }
        catch (StoreException e)
        {
            GrpcRefusal.Write(http, StatusCode.Unavailable, e.Message);
            return;
        }
        if (rule.Responder != Responder.LeaderForReads)
        {
            GrpcRefusal.Write(http, StatusCode.Unavailable, _watch.WhyNoLeader());
            return;
        }
        bool needsStore = !rule.WorksWithoutStore || http.Features.Get<ControlSocketFeature>() is null;
        if (needsStore && !IsBootstrapped())
        {
            GrpcRefusal.Write(http, StatusCode.Unavailable, _watch.WhyNothingIsKnown());
            return;
        }
        http.Response.Headers[ResponseHeader.Stale] = _watch.WhyStale();
        await RespondAsync(http, next);
    }

    public void Dispose()
    {
        foreach (HttpMessageInvoker invoker in _leaders.Values)
        {
            invoker.Dispose();
        }
    }

    private async Task RespondAsync(HttpContext http, RequestDelegate next)
    {
        IDisposable? open;
        try
        {
            (_, open) = _admission.Admit(http);
        }
        catch (RpcException e)
        {
            GrpcRefusal.Write(http, e.StatusCode, e.Status.Detail);
            return;
        }
        using (open)
        {
            await next(http);
        }
    }

    /// <returns>Whether the call got a response; false if no leader can be elected.</returns>
    private async Task<bool> RouteAsync(HttpContext http, CallRule rule, RequestDelegate next, CancellationToken timeout)
    {
        while (!_watch.IsHopeless)
        {
            MembersView view = _store.Members.View;
            if (view.LeaderId != 0 && await TryProxyAsync(http, rule, next, timeout))
            {
                return true;
            }
            if (view.IsLeading)
            {
                await BootstrappedAsync(timeout);
                if (rule.Responder == Responder.LeaderForReads && !await IsCurrentAsync(timeout))
                {
                    await WaitForAsync(v => v != view, timeout);
                    continue;
                }
                await RespondAsync(http, next);
                return true;
            }
            if (view.LeaderId != view.SelfId && view.Find(view.LeaderId) is { } leader)
            {
                var replacement = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                using CancellationTokenRegistration watching = _watch.UntilReplaced(leader.Id).Register(replacement.SetResult);
                Task replaced = replacement.Task;
                if (await ForwardAsync(http, rule, _store.Members.AddressOf(leader), replaced, timeout))
                {
                    return true;
                }

                // It was not reached: it may be gone without anyone having noticed yet.
                await replaced.WaitAsync(RetryPause, _time, timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                timeout.ThrowIfCancellationRequested();
                continue;
            }
            await WaitForAsync(v => v.IsLeading || (v.LeaderId != 0 && v.LeaderId != v.SelfId && v.Find(v.LeaderId) is not null), timeout);
        }
        return false;
    }

    private async Task<bool> TryProxyAsync(HttpContext http, CallRule rule, RequestDelegate next, CancellationToken timeout)
    {
        if (rule.ProxiedAs is not { } method || Proxy.IsBypassed || http.Request.Headers.ContainsKey(CallAdmission.Redirect)
            || http.Request.Body is MemoryStream)
        {
            return false;
        }
        if (method == V1.ProxiedCall.Types.Method.HoldSession)
        {
            // The local service sends the assignments, and proxies only the check of the session.
            await RespondAsync(http, next);
            return true;
        }
        bool hasResponse = true;
        await RespondAsync(http, async admitted => hasResponse = await Proxy.TryRespondAsync(admitted, method, timeout));
        return hasResponse;
    }

    // A bootstrapping manager leads briefly before it has written the cluster object, and a restarted member learns its commit index late.
    // Until then they would wrongly report that the object does not exist.
    private bool IsBootstrapped() => _isBootstrapped || (_isBootstrapped = _store.Store.Read(ClusterObject.Find) is not null);

    private async Task BootstrappedAsync(CancellationToken ct)
    {
        while (!IsBootstrapped())
        {
            await Task.Delay(RetryPause, _time, ct);
        }
    }

    /// <summary>Returns when the members match the condition, or when the caller should check again.</summary>
    /// <exception cref="StoreException">This manager stops, or had to.</exception>
    private async Task WaitForAsync(Func<MembersView, bool> wanted, CancellationToken ct)
    {
        using var look = CancellationTokenSource.CreateLinkedTokenSource(ct);
        look.CancelAfter(Refresh);
        try
        {
            await _store.Members.WaitForAsync(wanted, look.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            // The caller checks again.
        }
        catch (ObjectDisposedException e)
        {
            throw new StoreException(StoreErrorKind.Stopped, "this manager is shutting down", e);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            throw new StoreException(StoreErrorKind.Stopped, $"this manager cannot continue: {e.Message}", e);
        }
    }

    private async Task<bool> IsCurrentAsync(CancellationToken ct)
    {
        try
        {
            await _store.ReadBarrierAsync(ct);
            return true;
        }
        catch (StoreException)
        {
            return false;
        }
    }

    /// <returns>False if no response was written and the call may be retried.</returns>
    private async Task<bool> ForwardAsync(HttpContext http, CallRule rule, string address, Task replaced, CancellationToken timeout)
    {
        CallerIdentity? caller;
        IDisposable? open;
        try
        {
            (caller, open) = _admission.Admit(http);
        }
        catch (RpcException e)
        {
            GrpcRefusal.Write(http, e.StatusCode, e.Status.Detail);
            return true;
        }
        using (open)
        {
            return await ForwardAsync(http, rule, address, caller, replaced, timeout);
        }
    }

    private async Task<bool> ForwardAsync(
        HttpContext http, CallRule rule, string address, CallerIdentity? caller, Task replaced, CancellationToken timeout)
    {
        if (http.Request.Headers.ContainsKey(CallAdmission.Redirect))
        {
            GrpcRefusal.Write(http, StatusCode.Unavailable, $"leadership has moved from this manager to {address}; try again");
            http.Response.Headers[CallHeaders.NotLeading] = address;
            return true;
        }
        if (!rule.StreamsRequest && !await BufferAsync(http, timeout))
        {
            GrpcRefusal.Write(http, StatusCode.ResourceExhausted, $"the request exceeds the limit of {MaxRequestSizeBytes} bytes");
            return true;
        }
        using HttpMessageInvoker? own = rule.HasOwnConnection ? ManagerChannel.InvokerAs(_identity, address) : null;

        // A late ping would end the sessions of all agents on the connection, although the leader is only slow. They need none, since
        // they end when the leader is replaced.
        HttpMessageInvoker invoker = own
            ?? _leaders.GetOrAdd((address, !rule.EndsWithLeader), to => ManagerChannel.InvokerAs(_identity, to.Address, to.Pings));
        var headers = new CallHeaders(caller, _advertised());
        ForwarderError error = await SendAsync(http, rule, invoker, headers, replaced);
        if (http.RequestAborted.IsCancellationRequested || ((error == ForwarderError.None || HasStatus(http)) && !headers.MetNoLeader))
        {
            return true;
        }

        // A read does nothing, wherever it broke off; anything else only where the leader cannot have seen it.
        bool neverArrived = error == ForwarderError.Request && NeverArrived(http);
        bool again = rule.StreamsRequest
            ? rule.EndsWithLeader && neverArrived
            : headers.MetNoLeader || rule.Responder == Responder.LeaderForReads || neverArrived;
        if (again && !http.Response.HasStarted)
        {
            http.Response.Clear();
            if (!rule.StreamsRequest)
            {
                http.Request.Body.Position = 0;
            }
            return false;
        }
        if (headers.MetNoLeader || (rule.EndsWithLeader && replaced.IsCompleted))
        {
            GrpcRefusal.Write(http, StatusCode.Unavailable, $"the manager at {address} is no longer the leader; try again");
            return true;
        }
        GrpcRefusal.Write(
            http,
            StatusCode.Unavailable,
            $"lost the connection to the leader at {address}; the request may or may not have been applied: check before retrying");
        return true;
    }

    // Pings find a frozen leader only after seconds. Sessions, and a read without a response yet, go to its successor immediately.
    private async Task<ForwarderError> SendAsync(
        HttpContext http, CallRule rule, HttpMessageInvoker invoker, CallHeaders headers, Task replaced)
    {
        using var ending = new CancellationTokenSource();
        Task<ForwarderError> sending =
            _forwarder.SendAsync(http, $"https://{RoleNames.Manager}", invoker, Config, headers, ending.Token).AsTask();
        if ((rule.EndsWithLeader || rule.Responder == Responder.LeaderForReads)
            && await Task.WhenAny(sending, replaced) != sending
            && (rule.EndsWithLeader || !http.Response.HasStarted))
        {
            await ending.CancelAsync();
        }
        return await sending;
    }

    // The leader may end a call while the caller's side is open, as when a shell exits. The forwarder reports that as an error of the
    // request, though the response is complete; a reset would make the caller drop what it has not read yet.
    private static bool HasStatus(HttpContext http) =>
        http.Response.Headers.ContainsKey(HeaderNames.GrpcStatus)
        || http.Features.Get<IHttpResponseTrailersFeature>()?.Trailers.ContainsKey(HeaderNames.GrpcStatus) == true;

    // A connection that was never made has carried nothing.
    private static bool NeverArrived(HttpContext http) =>
        http.Features.Get<IForwarderErrorFeature>()?.Exception is HttpRequestException
        {
            HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError
                or HttpRequestError.NameResolutionError,
        };

    private static async Task<bool> BufferAsync(HttpContext http, CancellationToken ct)
    {
        if (http.Request.Body is MemoryStream)
        {
            return true;
        }
        var body = new MemoryStream();
        using IMemoryOwner<byte> chunk = MemoryPool<byte>.Shared.Rent();
        int read;
        while ((read = await http.Request.Body.ReadAsync(chunk.Memory, ct)) > 0)
        {
            if (body.Length + read > MaxRequestSizeBytes)
            {
                return false;
            }
            body.Write(chunk.Memory.Span[..read]);
        }
        body.Position = 0;
        http.Request.Body = body;
        return true;
    }
}
