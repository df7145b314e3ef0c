using System.Net;
using Skep.Router.Requests;
using Skep.V1;

namespace Skep.Router.Middlewares;

/// <summary>Chooses the address that counts as the client's, as Traefik's <c>ipStrategy</c> does.</summary>
internal sealed class ClientAddresses(HttpMiddleware.Types.ClientAddress? spec)
{
    private readonly int _depth = (int)Math.Min(spec?.Depth ?? 0, int.MaxValue);
    private readonly Networks _excluded = Networks.Parse(spec?.Excluded ?? []);

    /// <summary>Null if the strategy needs an entry of <c>X-Forwarded-For</c> that no trusted proxy has sent.</summary>
    public IPAddress? Of(Exchange exchange)
    {
        if (_depth == 0 && _excluded.IsEmpty)
        {
            return exchange.Client.Ip;
        }
        IEnumerable<IPAddress?> nearestFirst = ForwardedHeaders.ClientsOf(exchange);
        return _depth > 0 ? nearestFirst.ElementAtOrDefault(_depth - 1) : nearestFirst.FirstOrDefault(a => !_excluded.Contain(a));
    }
}
