namespace Skep.Coordination.Inspection;

/// <summary>A session without its password.</summary>
/// <param name="Ephemerals">The number of its ephemeral znodes.</param>
/// <param name="Identities">Its authenticated identities, each as scheme:name, without a password hash.</param>
public sealed record SessionSummary(long Id, int TimeoutMs, int Ephemerals, IEnumerable<string> Identities);
