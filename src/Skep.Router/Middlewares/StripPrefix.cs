using Skep.Router.Requests;
using Skep.V1;

namespace Skep.Router.Middlewares;

internal sealed class StripPrefix(HttpMiddleware.Types.StripPrefix spec) : IMiddleware
{
    private readonly (string Decoded, string Header)[] _prefixes =
        [.. spec.Prefixes.Select(static prefix => (RequestTarget.DecodeConfigured(prefix), HeaderText.ConfiguredValue(prefix)))];

    public ValueTask RunAsync(Exchange exchange)
    {
        string path = exchange.Target.Path;
        string decoded = RequestTarget.Decode(path);
        foreach ((string prefix, string header) in _prefixes)
        {
            if (prefix.Length == 0 || !decoded.StartsWith(prefix, StringComparison.Ordinal))
            {
                continue;
            }
            string rest = path[RequestTarget.EncodedLength(path, prefix.Length)..];
            exchange.StrippedPrefix += path[..^rest.Length].TrimEnd('/');
            exchange.Target = exchange.Target with { Path = rest.StartsWith('/') ? rest : RequestTarget.Normalize("/" + rest) };
            exchange.RequestEdits.Add(new HeaderEdit("X-Forwarded-Prefix", header, Appends: true));
            break;
        }
        return default;
    }
}
