using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Skep.Router.Balancing;
using Skep.Router.Matching;
using Skep.Router.Monitoring;
using Skep.Router.Requests;
using Skep.V1;
using Yarp.ReverseProxy.Forwarder;

namespace Skep.Router.Forwarding;

/// <summary>Sends a request to a task of its route, holds it while there is none, and repeats it where that is safe.</summary>
internal sealed class RequestForwarder(IHttpForwarder forwarder, RouterOptions options, RouterMetrics metrics, RouterLog log)
{
    private static readonly ForwarderRequestConfig Http1 = Using(HttpVersion.Version11);
    private static readonly ForwarderRequestConfig Http2 = Using(HttpVersion.Version20);

    /// <summary>Ends with the task's response, or with <see cref="Exchange.Respond"/>.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask ForwardAsync(Relay relay, Route route)
    {
        Exchange exchange = relay.Exchange;
        HttpContext http = exchange.Http;
        bool isGrpc = Relay.IsGrpc(http.Request.ContentType) && HttpProtocol.IsHttp2(http.Request.Protocol);
        bool usesHttp2 = (isGrpc || route.Spec.Protocol == HttpRoute.Types.Protocol.CleartextHttp2) && !IsWebSocket(http.Request);
        WatchedBody? body = null;
        if (http.Features.Get<IHttpRequestBodyDetectionFeature>()!.CanHaveBody)
        {
            http.Request.Body = body = new WatchedBody(http.Request.Body, http.Request.ContentLength, relay.Attempt, options.Time);
            WatchedBody.Current = body;
        }

        bool mayResend = body is null && Relay.IsIdempotent(http.Request.Method);
        Backend? failed = null;
        for (long now = exchange.StartedAt; ; now = options.Time.GetTimestamp())
        {
            Backend? backend = (failed is null ? StickyOf(http.Request, route) : null) ?? Choose(route, failed)
                ?? await HoldAsync(exchange, route, failed);
            if (backend is null)
            {
                return;
            }

            // A gRPC stream may send its headers with its first message, hours later, and has a deadline of its own.
            relay.Attempt.Reset(now, isGrpc ? route.Spec.ResponseTimeout?.ToTimeSpan() : route.ResponseTimeout, mayResend);
            if (backend.TryBegin(relay.Attempt) is not { } connections)
            {
                continue;
            }
            ForwarderError error;
            try
            {
                relay.Begin(route, backend, connections);
                error = await forwarder.SendAsync(
                    http, backend.Origin, relay.Sender, usesHttp2 ? Http2 : Http1, relay, relay.Attempt.TimedOut);
                await (error == ForwarderError.None && relay.Compressed is { } compressed ? compressed.CompleteAsync() : default);
            }
            finally
            {
                relay.Compressed?.Dispose();
                relay.Compressed = null;
                backend.End(relay.Attempt);
            }
            if (error == ForwarderError.None)
            {
                return;
            }

            Exception? cause = http.GetForwarderErrorFeature()?.Exception;
            bool isUnsent = cause?.InnerException is TaskUnreachableException && body?.IsStarted != true;
            bool isAbandoned = relay is { Attempt.IsAbandoned: true, TaskStatus: 0 };
            if (!isAbandoned && (error != ForwarderError.Request || !(isUnsent || (mayResend && IsBrokenConnection(cause)))))
            {
                Fail(relay, route, backend, error, cause);
                return;
            }
            metrics.Retried();
            http.Response.Clear();
            mayResend &= isUnsent;
            failed = backend;
            if (isUnsent && options.Time.GetElapsedTime(exchange.StartedAt) >= RouterLimits.HoldTimeout)
            {
                RefuseWithoutTask(exchange, route);
                return;
            }
        }
    }

    private static ForwarderRequestConfig Using(Version version) =>
        new() { Version = version, VersionPolicy = HttpVersionPolicy.RequestVersionExact, ActivityTimeout = Timeout.InfiniteTimeSpan };

    private static bool IsWebSocket(HttpRequest request) => HttpMethods.IsConnect(request.Method)
        || string.Equals(request.Headers.Upgrade, "websocket", StringComparison.OrdinalIgnoreCase);

    private static bool IsBrokenConnection(Exception? cause) =>
        cause is HttpRequestException { HttpRequestError: HttpRequestError.ResponseEnded or HttpRequestError.Unknown }
        && cause.InnerException is IOException;

    private static Backend? StickyOf(HttpRequest request, Route route) =>
        route.Spec.Sticky is { } sticky && request.Cookies[sticky.Name] is { } id ? route.Backends.Find(id) : null;

    // If all tasks are unreachable, a request still tries one of them before it waits.
    private static Backend? Choose(Route route, Backend? failed) =>
        route.Backends.Choose(failed) is { } backend && (failed is null || backend.Health != TaskHealth.Unreachable) ? backend : null;

    private async ValueTask<Backend?> HoldAsync(Exchange exchange, Route route, Backend? failed)
    {
        ServiceTasks service = route.Backends.Service;
        CancellationToken aborted = exchange.Http.RequestAborted;
        try
        {
            if (service.AddHeld(1) > options.Limits.HeldRequestsPerService)
            {
                metrics.Refused(Refusal.HoldLimit);
                exchange.Respond(StatusCodes.Status503ServiceUnavailable, "The service is unavailable, and too many requests wait for it.");
                return null;
            }
            while (!aborted.IsCancellationRequested)
            {
                Task changed = service.Changed;
                if (Choose(route, failed) is { } backend)
                {
                    return backend;
                }
                TimeSpan remaining = RouterLimits.HoldTimeout - options.Time.GetElapsedTime(exchange.StartedAt);
                if (remaining <= TimeSpan.Zero)
                {
                    RefuseWithoutTask(exchange, route);
                    return null;
                }
                remaining = TimeSpan.FromMilliseconds(Math.Ceiling(remaining.TotalMilliseconds));
                await changed.WaitAsync(remaining, options.Time, aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            exchange.Http.Response.StatusCode = StatusCodes.Status499ClientClosedRequest;
            return null;
        }
        finally
        {
            service.AddHeld(-1);
        }
    }

    private void RefuseWithoutTask(Exchange exchange, Route route)
    {
        metrics.Refused(Refusal.NoTask);
        if (route.Backends.Choose(avoided: null) is null)
        {
            log.RequestFailed(route.Counters, "the service has no serving task");
            exchange.Respond(StatusCodes.Status503ServiceUnavailable, "The service has no running task.");
        }
        else
        {
            log.RequestFailed(route.Counters, "no task of the service accepts connections");
            exchange.Respond(StatusCodes.Status502BadGateway, "The service does not accept connections.");
        }
    }

    private void Fail(Relay relay, Route route, Backend backend, ForwarderError error, Exception? cause)
    {
        Exchange exchange = relay.Exchange;
        HttpResponse response = exchange.Http.Response;
        bool hasTimedOut = relay.Attempt.TimedOut.IsCancellationRequested;
        bool isTasksFault = hasTimedOut || error is ForwarderError.Request or ForwarderError.RequestCreation
            or ForwarderError.ResponseHeaders or ForwarderError.ResponseBodyDestination or ForwarderError.UpgradeResponseDestination
            || (error == ForwarderError.RequestBodyDestination && relay.TaskStatus == 0);
        if (isTasksFault)
        {
            string reason = hasTimedOut ? $"no response in {route.ResponseTimeout.TotalSeconds} s" : Describe(cause);
            log.RequestFailed(route.Counters, $"task {backend.Entry.Name}: {reason}");
            if (relay.TaskStatus is > 0 and < 500)
            {
                route.Counters.AddError();
            }
        }
        if (response.HasStarted)
        {
            return;
        }

        int status = response.StatusCode;
        response.Clear();
        if (isTasksFault)
        {
            exchange.Respond(
                hasTimedOut ? StatusCodes.Status504GatewayTimeout : StatusCodes.Status502BadGateway,
                hasTimedOut ? "The service did not respond in time." : "The service did not send a valid response.");
        }
        else if (error == ForwarderError.RequestBodyClient && !exchange.Http.RequestAborted.IsCancellationRequested)
        {
            exchange.Respond(status, "The request's body is invalid, or arrived too slowly.");
        }
        else
        {
            response.StatusCode = StatusCodes.Status499ClientClosedRequest;
        }
    }

    // A message can quote what the task sent.
    private static string Describe(Exception? cause) => HeaderText.Printable(cause?.GetBaseException().Message ?? "");
}
