using Skep.V1;

namespace Skep.Manager;

/// <summary>What the control plane reads from streams, which it does not reference.</summary>
/// <param name="NodesOfDownBrokers">The IDs of the nodes whose brokers do not respond.</param>
/// <param name="LagOf">The lag of a consumer group; null while it is unknown.</param>
public sealed record StreamsFacts(
    Func<StreamsStatus> Status, Func<IEnumerable<string>> NodesOfDownBrokers, Func<string, (long Records, bool IsComplete)?> LagOf)
{
    /// <summary>A cluster without brokers.</summary>
    public static readonly StreamsFacts None = new(static () => new(), static () => [], static _ => null);
}
