using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Skep.Access;
using Skep.Access.Calls;
using Skep.V1;
using Skep.WebConsole.OpenId;

namespace Skep.WebConsole.Web;

/// <summary>Checks and routes each request.</summary>
internal sealed class ConsoleSite(ConsoleManager manager, RequestGuard guard, ApiEndpoints api, OpenIdLogin? openId)
{
    // This request needs no login, and the check reads all users. So a positive result is cached until the manager restarts.
    private bool _hasAdministrator;

    public async Task RespondAsync(HttpContext http, CancellationToken stopping)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        try
        {
            // A load balancer's probe may have any Host header.
            if (http.Request is { Method: "GET" or "HEAD", Path.Value: "/healthz" })
            {
                http.Response.Headers.CacheControl = "no-store";
                await (manager.HasLeader()
                    ? HttpJson.SendAsync(http, static json => json.WriteString("status", "ok"), ending.Token)
                    : HttpJson.SendAsync(http, new Status(StatusCode.Unavailable, "this manager has no leader")));
                return;
            }
            guard.Check(http);
            await RouteAsync(http, ending.Token);
        }
        catch (RpcException e)
        {
            await HttpJson.SendAsync(http, e.Status);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            http.Abort();
        }
    }

    private Task RouteAsync(HttpContext http, CancellationToken ct) =>
        (http.Request.Method, (http.Request.Path.Value ?? "").Split('/', StringSplitOptions.RemoveEmptyEntries)) switch
        {
            ("OPTIONS", _) => Task.CompletedTask, // the guard has set the headers that a browser asks for
            ("GET" or "HEAD", []) => SendPageAsync(http),
            ("GET", ["assets", var name and not PageFiles.Index]) => PageFiles.SendAsync(http, name),
            ("GET", ["api", "v1", "about"]) => HttpJson.SendAsync(http, About(http)),
            ("GET", ["api", "v1", "methods"]) => ApiEndpoints.ListMethodsAsync(http),
            ("GET", ["api", "v1", "openapi.json"]) => OpenApiDocument.SendAsync(http),
            ("GET", ["api", "v1", "socket"]) => api.ServeSocketAsync(http, ct),
            ("POST", ["api", "v1", var service, var method]) => api.CallAsync(http, CallCatalogue.Get($"{service}/{method}"), ct),
            ("POST", [var service, var method]) when GrpcWebCall.IsFor(http) => api.CallGrpcAsync(http, service, method, ct),
            ("GET", ["login", "openid"]) when openId is not null => openId.BeginAsync(http, ct),
            ("GET", ["login", "openid", "done"]) when openId is not null => openId.FinishAsync(http, ct),
            _ => throw Refusal.Of(StatusCode.NotFound, "not found: expected GET / or POST /api/v1/SERVICE/METHOD"),
        };

    private Task SendPageAsync(HttpContext http)
    {
        http.Response.Headers.ContentSecurityPolicy = guard.ContentSecurityPolicy();
        return PageFiles.SendAsync(http, PageFiles.Index);
    }

    private AboutConsole About(HttpContext http)
    {
        _hasAdministrator = _hasAdministrator || manager.Gateway.HasAdministrator;
        return new AboutConsole { HasOpenid = openId is not null && !ApiEndpoints.IsTunnelled(http), HasAdministrator = _hasAdministrator };
    }
}
