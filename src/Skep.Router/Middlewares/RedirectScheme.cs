using Skep.Router.Requests;
using Skep.V1;

namespace Skep.Router.Middlewares;

internal sealed class RedirectScheme(HttpMiddleware.Types.RedirectScheme spec) : IMiddleware
{
    private readonly bool _toHttps = spec.Scheme switch
    {
        "https" => true,
        "http" => false,
        _ => throw new FormatException("the scheme of its redirect is unknown; expected http or https"),
    };

    public static RedirectScheme ToHttps { get; } = new(new() { Scheme = "https", Permanent = true });

    public bool IsToDefaultHttps => _toHttps && spec.Port == 0;

    public ValueTask RunAsync(Exchange exchange)
    {
        int defaultPort = _toHttps ? 443 : 80;
        int presentPort = exchange.Host.Port == 0 ? defaultPort : exchange.Host.Port;
        if (exchange.IsSecure != _toHttps || (spec.Port != 0 && spec.Port != presentPort))
        {
            int port = spec.Port == 0 && _toHttps ? exchange.HttpsPort : (int)spec.Port;
            string portText = port == 0 || port == defaultPort ? "" : $":{port}";
            (string path, string query) = exchange.Target;
            exchange.Redirect($"{spec.Scheme}://{exchange.Host.Name}{portText}{path}{query}", spec.Permanent);
        }
        return default;
    }
}
