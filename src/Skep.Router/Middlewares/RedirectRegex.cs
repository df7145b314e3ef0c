using Skep.Router.Requests;
using Skep.Specs.Patterns;
using Skep.V1;

namespace Skep.Router.Middlewares;

internal sealed class RedirectRegex(HttpMiddleware.Types.RedirectRegex spec) : IMiddleware
{
    private readonly RoutePattern _regex = SharedPatterns.Compile(spec.Regex);
    private readonly string _replacement = HeaderText.ConfiguredValue(spec.Replacement);

    public ValueTask RunAsync(Exchange exchange)
    {
        string url = $"{(exchange.IsSecure ? "https" : "http")}://{exchange.Host.Header}{exchange.Target.Path}{exchange.Target.Query}";
        if (_regex.IsMatch(url) && _regex.Replace(url, _replacement) is var location && location != url)
        {
            exchange.Redirect(location, spec.Permanent);
        }
        return default;
    }
}
