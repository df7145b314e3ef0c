using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Skep.V1;
using Skep.WebConsole.Accounts;
using Skep.WebConsole.OpenId;
using Skep.WebConsole.Rules;

namespace Skep.WebConsole.Web;

/// <summary>Guards each request, and finds what answers it.</summary>
internal sealed class ConsoleSite(ConsoleManager manager, RequestGuard guard, ApiEndpoints api, OpenIdLogin? openId)
{
    // Anybody may ask, and finding out reads all accounts. So one that was found counts until the manager starts again.
    private bool _hasAdministrator;

    public async Task AnswerAsync(HttpContext http, CancellationToken stopping)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        try
        {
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
            ("GET", ["api", "v1", "socket"]) => api.ServeSocketAsync(http, ct),
            ("POST", ["api", "v1", var service, var method]) => api.CallAsync(http, ApiMethods.Get($"{service}/{method}"), ct),
            ("GET", ["login", "openid"]) when openId is not null => openId.BeginAsync(http, ct),
            ("GET", ["login", "openid", "done"]) when openId is not null => openId.FinishAsync(http, ct),
            _ => throw Refusal.Of(StatusCode.NotFound, "nothing is here: expected GET / or POST /api/v1/SERVICE/METHOD"),
        };

    private Task SendPageAsync(HttpContext http)
    {
        http.Response.Headers.ContentSecurityPolicy = guard.ContentSecurityPolicy();
        return PageFiles.SendAsync(http, PageFiles.Index);
    }

    private AboutConsole About(HttpContext http)
    {
        _hasAdministrator = _hasAdministrator || manager.Store.Read(StoredAccounts.HasAdministrator);
        return new AboutConsole { HasOpenid = openId is not null && !ApiEndpoints.IsTunnelled(http), HasAdministrator = _hasAdministrator };
    }
}
