using Microsoft.AspNetCore.Http;
using Skep.Router.Requests;
using Skep.Specs.Patterns;
using Skep.V1;

namespace Skep.Router.Middlewares;

/// <summary>Responds to preflight requests, and adds the CORS headers to other responses, as Traefik's <c>headers</c> does.</summary>
internal sealed class Cors(HttpMiddleware.Types.Cors spec) : IMiddleware
{
    private readonly RoutePattern[] _patterns = [.. spec.OriginRegexes.Select(static pattern => SharedPatterns.Compile(pattern))];
    private readonly HeaderEdit[] _preflight = Edits(spec.Preflight), _response = Edits(spec.Response);

    public ValueTask RunAsync(Exchange exchange)
    {
        HttpRequest request = exchange.Http.Request;
        string origin = request.Headers.Origin.ToString();
        if (Allowed(origin) is { } allowed)
        {
            exchange.ResponseEdits.Add(new HeaderEdit("Access-Control-Allow-Origin", allowed));
        }
        if (HttpMethods.IsOptions(request.Method) && origin.Length > 0 && request.Headers.AccessControlRequestMethod.Count > 0)
        {
            exchange.ResponseEdits.AddRange(_preflight);
            exchange.Respond(StatusCodes.Status200OK, ReadOnlyMemory<byte>.Empty);
            return default;
        }
        exchange.ResponseEdits.AddRange(_response);
        if (spec.AddsVary)
        {
            exchange.ResponseEdits.Add(new HeaderEdit("Vary", "Origin", Appends: true));
        }
        return default;
    }

    private static HeaderEdit[] Edits(IEnumerable<HttpMiddleware.Types.Header> headers) =>
        [.. headers.Select(static h => new HeaderEdit(HeaderText.ConfiguredName(h.Name), HeaderText.ConfiguredValue(h.Value)))];

    private string? Allowed(string origin)
    {
        foreach (string listed in spec.Origins)
        {
            if (listed == "*" || listed == origin)
            {
                return listed;
            }
        }
        bool isPrintable = origin.Length > 0 && !origin.AsSpan().ContainsAnyExceptInRange('!', '~');
        return isPrintable && Array.Exists(_patterns, pattern => pattern.IsMatch(origin)) ? origin : null;
    }
}
