using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Skep.Offers.Core;

namespace Skep.Offers.Http;

/// <summary>Sends each request to its endpoint, or to the leader.</summary>
internal sealed class MasterSite
{
    private readonly OffersOptions _options;
    private readonly SchedulerEndpoint _scheduler;
    private readonly OperatorEndpoints _operators;

    public MasterSite(OffersLoop loop, OffersOptions options, Logins logins, TimeProvider time)
    {
        _options = options;
        (_scheduler, _operators) = (new(loop, logins, time), new(loop, logins, time));
    }

    public async Task HandleAsync(HttpContext http)
    {
        try
        {
            RefuseBrowsers(http.Request);
            await RouteAsync(http);
        }
        catch (CallRefusedException e) when (!http.Response.HasStarted)
        {
            (http.Response.StatusCode, http.Response.ContentType) = (e.Status, "text/plain; charset=utf-8");
            http.Response.Headers.XContentTypeOptions = "nosniff";
            http.Response.Headers.WWWAuthenticate = e.Status == 401 ? "Basic realm=\"skep\"" : default;
            await http.Response.WriteAsync(e.Message.ReplaceLineEndings(" ") + "\n");
        }
        catch (Exception e) when (e is CallRefusedException or OperationCanceledException or IOException)
        {
            // The client has left, or may not continue with its stream.
        }
    }

    // A web page must not use a port without login, not even through a name of its own that resolves to the loopback (DNS rebinding).
    private void RefuseBrowsers(HttpRequest request)
    {
        string host = request.Host.Host;
        if (request.Headers.Origin.Count > 0)
        {
            throw new CallRefusedException(403, "requests from web pages are rejected: omit the Origin header");
        }
        if (_options.IsLoopback && host is not ("" or "localhost") && !IPAddress.TryParse(host, out _))
        {
            throw new CallRefusedException(403, "on a loopback port, the Host header must be its address or localhost");
        }
    }

    // The leader cannot share this manager's port on one machine, so its address is another machine's loopback, and leads back here.
    private void RefuseRedirectLoop(OffersLeader leader)
    {
        if (IPEndPoint.TryParse(leader.Address ?? "", out IPEndPoint? target) && IPAddress.IsLoopback(target.Address) && ListensOn(target))
        {
            throw new CallRefusedException(
                503,
                $"the leader serves frameworks only on the loopback of its own machine: set --offers 0.0.0.0:{target.Port} --offers-tls "
                + "on all managers");
        }
    }

    private bool ListensOn(IPEndPoint address) => _options.Listen is { } listen && listen.Port == address.Port
        && (listen.Address.Equals(address.Address) || listen.Address.Equals(IPAddress.Any) || listen.Address.Equals(IPAddress.IPv6Any));

    // Mesos matches the beginning of a path, and clients rely on it.
    private Task RouteAsync(HttpContext http)
    {
        string[] parts = (http.Request.Path.Value ?? "").Split('/', StringSplitOptions.RemoveEmptyEntries);
        string[] path = parts is ["master", .. var rest] ? rest : parts;
        if (path is ["health" or "version", ..])
        {
            return path[0] == "health" ? Task.CompletedTask : OperatorEndpoints.VersionAsync(http);
        }
        OffersLeader leader = _options.Leader();
        if (!leader.IsSelf || path is ["redirect", ..])
        {
            RefuseRedirectLoop(leader);

            // Clients read this form in four different ways, and all of them accept it.
            string address = leader.IsSelf
                ? http.Request.Host.ToUriComponent()
                : leader.Address ?? throw new CallRefusedException(503, leader.WhyNone);
            http.Response.StatusCode = 307;
            http.Response.Headers.Location = $"//{address}{(path is ["redirect", ..] ? "" : http.Request.GetEncodedPathAndQuery())}";
            return Task.CompletedTask;
        }
        return path switch
        {
            ["api", "v1", "scheduler", ..] => _scheduler.HandleAsync(http),
            ["api", "v1", "executor", ..] =>
                throw new CallRefusedException(501, "Skep does not run custom executors: give tasks a command"),
            ["api", "v1", ..] => _operators.HandleAsync(http),
            [var message, ..] when message.StartsWith("mesos.", StringComparison.Ordinal) => throw new CallRefusedException(
                501, "Skep does not support the v0 protocol of libmesos: use a framework that uses the v1 HTTP API"),
            ["teardown", ..] => _operators.TeardownAsync(http),
            _ => _operators.HandleLegacyAsync(http, path.FirstOrDefault() ?? ""),
        };
    }
}
