using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Skep.Specs.Patterns;

namespace Skep.Router.Requests;

/// <param name="Value">Empty removes the header.</param>
/// <param name="Appends">Whether present values stay.</param>
internal readonly record struct HeaderEdit(string Name, string Value, bool Appends = false);

/// <summary>A request and its response. One object serves the successive requests of a connection or an HTTP/2 stream.</summary>
internal sealed class Exchange(HttpContext http, ClientConnection client)
{
    private int _patternSteps;

    public HttpContext Http => http;

    public ClientConnection Client => client;

    public long StartedAt { get; set; }

    public RequestHost Host { get; set; }

    public RequestTarget Target { get; set; }

    /// <summary>Whether the user's connection has TLS, to this router or to a trusted proxy.</summary>
    public bool IsSecure { get; set; }

    /// <summary>The port for redirects to HTTPS; 0 for the default.</summary>
    public int HttpsPort { get; set; }

    /// <summary>What middlewares have removed from the path, without a trailing slash.</summary>
    public string? StrippedPrefix { get; set; }

    /// <summary>Applied in order, after the client's headers have been filtered.</summary>
    public List<HeaderEdit> RequestEdits { get; } = [];

    /// <summary>Applied in reverse order, so that the first middleware has the last word.</summary>
    public List<HeaderEdit> ResponseEdits { get; } = [];

    /// <summary>The body of the router's own response; null while there is none.</summary>
    public ReadOnlyMemory<byte>? OwnResponse { get; private set; }

    public void Reset()
    {
        (Host, Target, StrippedPrefix, OwnResponse) = (default, default, null, null);
        _patternSteps = 0;
        RequestEdits.Clear();
        ResponseEdits.Clear();
    }

    /// <summary>Matches a part of the request. All these matches share one limit, because a request can repeat a header.</summary>
    public bool Matches(RoutePattern pattern, ReadOnlySpan<char> text) => pattern.IsMatch(text, ref _patternSteps);

    /// <summary>Decides that the router responds itself.</summary>
    public void Respond(int status, string text)
    {
        http.Response.ContentType = "text/plain; charset=utf-8";
        Respond(status, Encoding.UTF8.GetBytes(text + "\n"));
    }

    /// <inheritdoc cref="Respond(int, string)"/>
    public void Respond(int status, ReadOnlyMemory<byte> body) => (http.Response.StatusCode, OwnResponse) = (status, body);

    /// <summary>Redirects with Traefik's status codes, which preserve every method but GET.</summary>
    public void Redirect(string location, bool isPermanent)
    {
        http.Response.Headers.Location = location;
        bool isGet = HttpMethods.IsGet(http.Request.Method);
        Respond(isPermanent ? (isGet ? 301 : 308) : (isGet ? 302 : 307), isPermanent ? "Moved permanently." : "Moved temporarily.");
    }

    public void EditResponseHeaders()
    {
        for (int i = ResponseEdits.Count - 1; i >= 0; i--)
        {
            (string name, string value, bool appends) = ResponseEdits[i];
            StringValues kept = appends ? http.Response.Headers[name] : StringValues.Empty;
            http.Response.Headers[name] = value.Length == 0 ? kept : StringValues.Concat(kept, value);
        }
    }

    public Task WriteOwnResponseAsync()
    {
        ReadOnlyMemory<byte> body = OwnResponse.GetValueOrDefault();
        http.Response.ContentLength = body.Length;
        EditResponseHeaders();
        return body.IsEmpty ? Task.CompletedTask : http.Response.Body.WriteAsync(body).AsTask();
    }
}
