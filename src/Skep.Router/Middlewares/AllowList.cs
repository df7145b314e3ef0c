using Microsoft.AspNetCore.Http;
using Skep.Router.Monitoring;
using Skep.Router.Requests;
using Skep.V1;

namespace Skep.Router.Middlewares;

internal sealed class AllowList(HttpMiddleware.Types.AllowList spec, RouterMetrics metrics) : IMiddleware
{
    private readonly Networks _networks = Networks.Parse(spec.Networks);
    private readonly ClientAddresses _addresses = new(spec.Address);

    public ValueTask RunAsync(Exchange exchange)
    {
        if (!_networks.Contain(_addresses.Of(exchange)))
        {
            metrics.Refused(Refusal.AddressNotAllowed);
            exchange.Respond(spec.Status is >= 400 and <= 599 ? (int)spec.Status : StatusCodes.Status403Forbidden, "Access is denied.");
        }
        return default;
    }
}
