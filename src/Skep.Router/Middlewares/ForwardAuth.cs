using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Skep.Router.Monitoring;
using Skep.Router.Requests;
using Skep.Specs.Patterns;
using Skep.V1;

namespace Skep.Router.Middlewares;

/// <summary>Lets a request pass only if another server responds with 2xx to its headers. Any other response goes to the client.</summary>
internal sealed class ForwardAuth(HttpMiddleware.Types.ForwardAuth spec, AuthServer server, TimeProvider time, RouterLog log) : IMiddleware
{
    // Keeps an address that leads back to a route with this middleware from multiplying one request.
    private const string LoopHeader = "Skep-Forward-Auth";

    // It outlasts two reports. One failure is then over before it would cause an alert.
    private static readonly TimeSpan FailureLifetime = TimeSpan.FromSeconds(20);

    private readonly string[] _identity = [.. spec.ResponseHeaders.Select(HeaderText.ConfiguredName).Where(n => !HeaderText.IsFraming(n))];
    private readonly RoutePattern? _identityPattern =
        spec.ResponseHeadersRegex.Length == 0 ? null : SharedPatterns.Compile(spec.ResponseHeadersRegex, RegexOptions.IgnoreCase);
    private long _failedAt;
    private string? _failure;

    public AuthServer Server => server;

    /// <summary>Why the server did not respond to the last request; null if it did, or if that was long ago.</summary>
    public string? Failure => time.GetElapsedTime(_failedAt) < FailureLifetime ? _failure : null;

    public async ValueTask RunAsync(Exchange exchange)
    {
        HttpContext http = exchange.Http;
        if (http.Request.Headers.ContainsKey(LoopHeader))
        {
            exchange.Respond(StatusCodes.Status508LoopDetected, "The authentication server is behind its own authentication.");
            return;
        }

        // Only the server may say who the client is. It gets the client's credentials, and the task does not.
        ILookup<bool, HeaderEdit> removals = ClientsIdentity(exchange).ToLookup(IsCredential, static name => new HeaderEdit(name, ""));
        exchange.RequestEdits.AddRange(removals[false]);
        using var timeout = new CancellationTokenSource(RouterLimits.AuthTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, http.RequestAborted);
        try
        {
            using HttpResponseMessage response = await server.SendAsync(() => RequestOf(exchange), either.Token);

            // Also of an accepting response, so that its connection can be reused.
            await response.Content.LoadIntoBufferAsync(RouterLimits.AuthBodyBytes, either.Token);
            _failure = null;
            if (response.IsSuccessStatusCode)
            {
                exchange.RequestEdits.AddRange(removals[true]);
                Accept(exchange, response.Headers.NonValidated);
            }
            else
            {
                Refuse(exchange, response, await response.Content.ReadAsByteArrayAsync(either.Token));
            }
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            exchange.Respond(StatusCodes.Status499ClientClosedRequest, ReadOnlyMemory<byte>.Empty);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException or InvalidOperationException)
        {
            string reason = e is OperationCanceledException ? "it did not respond in time" : e.GetBaseException().Message;
            _failedAt = time.GetTimestamp();
            _failure = $"its authentication server {server.Address.Authority} fails: {HeaderText.Printable(reason)}";
            log.AuthFailed(server.Address.Authority, HeaderText.Printable(reason));
            http.Response.Clear();
            exchange.Respond(StatusCodes.Status500InternalServerError, "The authentication server is unavailable.");
        }
    }

    private bool MatchesPattern(string name) => _identityPattern is { } pattern
        && (pattern.IsMatch(name) || pattern.IsMatch(HeaderText.Hyphenated(name))) && !HeaderText.IsFraming(name);

    // What the router or an earlier middleware sets is not the client's, and a client must not get it removed by sending a copy.
    private IEnumerable<string> ClientsIdentity(Exchange exchange) =>
        _identity.Concat(exchange.Http.Request.Headers.Keys.Where(MatchesPattern))
        .Where(name => !ForwardedHeaders.IsWritten(name)
            && !exchange.RequestEdits.Exists(edit => !edit.Appends && edit.Name.Equals(name, StringComparison.OrdinalIgnoreCase)));

    // A pattern such as ^X- also covers what the server may need, such as X-Api-Key.
    private bool IsCredential(string name) => !_identity.Contains(name, StringComparer.OrdinalIgnoreCase)
        || spec.RequestHeaders.Append("Authorization").Append("Cookie").Contains(name, StringComparer.OrdinalIgnoreCase);

    private HttpRequestMessage RequestOf(Exchange exchange)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, server.Address);
        RequestHeaders.Copy(exchange, request, replacesHost: true);
        request.Content = null;
        HttpRequestHeaders headers = request.Headers;
        bool IsWanted(string name) =>
            spec.RequestHeaders.Count == 0 || spec.RequestHeaders.Contains(name, StringComparer.OrdinalIgnoreCase)
                || ForwardedHeaders.Includes(name);
        foreach (string name in headers.NonValidated.Select(static h => h.Key).Where(n => !IsWanted(n) || n == "Expect").ToList())
        {
            headers.Remove(name);
        }

        // The server decides by these, so they describe what the router has matched, whatever a proxy has sent.
        Set("X-Forwarded-Method", exchange.Http.Request.Method);
        Set("X-Forwarded-Host", exchange.Host.Header);
        Set("X-Forwarded-Uri", exchange.Target.Path + exchange.Target.Query);
        Set(LoopHeader, "1");
        return request;

        void Set(string name, string value)
        {
            headers.Remove(name);
            headers.TryAddWithoutValidation(name, value);
        }
    }

    private void Accept(Exchange exchange, HttpHeadersNonValidated headers)
    {
        foreach ((string name, HeaderStringValues values) in headers)
        {
            if (_identity.Contains(name, StringComparer.OrdinalIgnoreCase) || MatchesPattern(name))
            {
                exchange.RequestEdits.Add(new HeaderEdit(name, values.ToString()));
            }
        }
        if (headers.TryGetValues("Set-Cookie", out HeaderStringValues cookies))
        {
            exchange.ResponseEdits.AddRange(cookies.Where(cookie => spec.Cookies.Contains(cookie.Split('=')[0]))
                .Select(static cookie => new HeaderEdit("Set-Cookie", cookie, Appends: true)));
        }
    }

    private void Refuse(Exchange exchange, HttpResponseMessage response, byte[] body)
    {
        IHeaderDictionary headers = exchange.Http.Response.Headers;
        ResponseHeaders.Copy(response, headers);
        if (!spec.KeepsLocation && response.Headers.Location is { IsAbsoluteUri: false } relative)
        {
            headers.Location = new Uri(server.Address, relative).AbsoluteUri;
        }
        exchange.Respond((int)response.StatusCode, body);
    }
}
