using Microsoft.AspNetCore.Http;
using Skep.Router.Requests;
using Skep.Specs.Patterns;
using Skep.V1;

namespace Skep.Router.Middlewares;

/// <summary>Rewrites the path, in the client's encoding.</summary>
internal sealed class ReplacePath(HttpMiddleware.Types.ReplacePath spec) : IMiddleware
{
    private readonly RoutePattern _regex = SharedPatterns.Compile(spec.Regex);

    public ValueTask RunAsync(Exchange exchange)
    {
        string path = exchange.Target.Path;
        if (!_regex.IsMatch(path))
        {
            return default;
        }

        // Joining two groups may form a dot segment that the client's path did not have, and leave the intended directory.
        string replaced = "/" + _regex.Replace(path, spec.Replacement).Replace("?", "%3F").TrimStart('/');
        if (RequestTarget.TryParse(replaced, out RequestTarget target) && !HasDotSegment(replaced))
        {
            exchange.Target = exchange.Target with { Path = target.Path };
            exchange.RequestEdits.Add(new HeaderEdit("X-Replaced-Path", path));
        }
        else
        {
            exchange.Respond(StatusCodes.Status400BadRequest, "The rewritten path is invalid.");
        }
        return default;
    }

    private static bool HasDotSegment(string path) => RequestTarget.Decode(path).Split('/').Any(static segment => segment is "." or "..");
}
