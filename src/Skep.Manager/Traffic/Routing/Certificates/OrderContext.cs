using Microsoft.Extensions.Logging;
using Skep.Manager.Routing.Acme;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Certificates;

/// <summary>What orders use of the manager, and their counts.</summary>
internal sealed record OrderContext(ClusterStore Store, TimeProvider Time, ILogger Logger)
{
    /// <summary>Whether a router with an HTTP listener is connected.</summary>
    public required Func<bool> HasRouter { get; init; }

    /// <summary>Returns the IDs of the routers that lack a challenge at the timeout; null if there is no router.</summary>
    public required Func<AcmeChallenge, TimeSpan, CancellationToken, Task<IReadOnlyList<string>?>> UntilAppliedAsync { get; init; }

    /// <summary>Creates the HTTP handler for the settings' <c>acme_ca</c>.</summary>
    public Func<string, HttpMessageHandler> CreateHandler { get; init; } = AcmeTransport.CreateHandler;

    public OrderCounts Counts { get; } = new();
}
