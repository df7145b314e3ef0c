using System.Diagnostics.Metrics;
using System.Net;
using Skep.V1;

namespace Skep.Router;

public sealed record RouterOptions
{
    public IPEndPoint? Http { get; init; }

    public IPEndPoint? Https { get; init; }

    /// <summary>The clients whose <c>X-Forwarded-*</c> headers are believed and passed on.</summary>
    public IReadOnlyList<IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>Connects to a port of a task. Throws <see cref="IOException"/> or a socket's exception.</summary>
    public required Func<RouteTaskEntry, int, CancellationToken, ValueTask<Stream>> Connect { get; init; }

    public required TimeProvider Time { get; init; }

    public required Meter Meter { get; init; }

    internal RouterLimits Limits { get; init; } = new();
}
