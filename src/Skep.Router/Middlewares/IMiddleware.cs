using Skep.Router.Requests;

namespace Skep.Router.Middlewares;

/// <summary>A step before forwarding. Constructors throw <see cref="FormatException"/> for settings that cannot be served.</summary>
internal interface IMiddleware
{
    /// <summary>Changes the request, or ends it with <see cref="Exchange.Respond"/>.</summary>
    ValueTask RunAsync(Exchange exchange);
}
