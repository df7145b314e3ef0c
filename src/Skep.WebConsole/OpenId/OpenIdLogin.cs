using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Skep.Access;
using Skep.Access.Accounts;
using Skep.Access.Admission;

namespace Skep.WebConsole.OpenId;

/// <summary>Sends a browser to the provider. When it returns as a user of the cluster, it gets a link that logs this user in.</summary>
/// <param name="url">The console's origin.</param>
internal sealed class OpenIdLogin(OpenIdProvider provider, string url, UserGateway gateway, ILogger logger)
{
    private const string Path = "/login/openid";
    private const string Cookie = "skep-openid";

    private readonly Quota _logins = new("logins", maxPerKey: 4, max: 32);
    private readonly CookieOptions _cookie = new()
    {
        Path = Path,
        HttpOnly = true,
        Secure = url.StartsWith("https:", StringComparison.Ordinal),
        SameSite = SameSiteMode.Lax,
        MaxAge = TimeSpan.FromMinutes(10),
    };

    public Task BeginAsync(HttpContext http, CancellationToken ct) => RedirectAsync(http, async () =>
    {
        // The cookie must be set under the name that the browser comes back to.
        if (!http.Request.Query.ContainsKey("here"))
        {
            return $"{url}{Path}?here";
        }
        LoginAttempt attempt = AttemptOf(Tokens.New());
        http.Response.Cookies.Append(Cookie, attempt.Secret, _cookie);
        return await provider.LoginUrlAsync(attempt, ct);
    });

    public Task FinishAsync(HttpContext http, CancellationToken ct) => RedirectAsync(http, async () =>
    {
        IQueryCollection query = http.Request.Query;
        if (http.Request.Cookies[Cookie] is not { } secret || AttemptOf(secret).State != query["state"])
        {
            throw Refusal.Denied("this login was not started in this browser, or has expired: try again");
        }
        http.Response.Cookies.Delete(Cookie, _cookie);
        string code = (string?)query["code"]
            ?? throw Refusal.Denied($"the provider returned an error: {query["error"]} {query["error_description"]}");
        return "/#link=" + await gateway.MakeLinkAsync(await provider.IdentifyAsync(code, AttemptOf(secret), ct), ct);
    });

    private LoginAttempt AttemptOf(string secret) => new(secret, $"{url}{Path}/done");

    private async Task RedirectAsync(HttpContext http, Func<Task<string>> target)
    {
        using IDisposable place = _logins.Take($"{http.Connection.RemoteIpAddress}");
        try
        {
            http.Response.Redirect(await target());
        }
        catch (RpcException e)
        {
            string reason = LogText.Printable(e.Status.Detail);
            logger.OpenIdFailed(reason);
            http.Response.Redirect("/#refused=" + Uri.EscapeDataString(reason));
        }
    }
}
