using Skep.Router.Requests;
using Skep.V1;

namespace Skep.Router.Middlewares;

internal sealed class CustomHeaders(HttpMiddleware.Types.Headers spec) : IMiddleware
{
    private readonly HeaderEdit[] _request = Edits(spec.Request, isSecure: false);
    private readonly HeaderEdit[] _secureRequest = Edits(spec.Request, isSecure: true);
    private readonly HeaderEdit[] _response = Edits(spec.Response.Reverse(), isSecure: false);
    private readonly HeaderEdit[] _secureResponse = Edits(spec.Response.Reverse(), isSecure: true);

    public ValueTask RunAsync(Exchange exchange)
    {
        exchange.RequestEdits.AddRange(exchange.IsSecure ? _secureRequest : _request);
        exchange.ResponseEdits.AddRange(exchange.IsSecure ? _secureResponse : _response);
        return default;
    }

    // Stacks often set Connection and Upgrade for WebSockets, which work without them.
    private static HeaderEdit[] Edits(IEnumerable<HttpMiddleware.Types.Header> headers, bool isSecure) =>
    [
        .. from header in headers
           where (isSecure || !header.HttpsOnly) && !HeaderText.IsFraming(header.Name)
           select new HeaderEdit(HeaderText.ConfiguredName(header.Name), HeaderText.ConfiguredValue(header.Value)),
    ];
}
