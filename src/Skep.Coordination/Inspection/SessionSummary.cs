namespace Skep.Coordination.Inspection;

/// <summary>A session without its password.</summary>
/// <param name="TimeoutMs">How long its client may be silent.</param>
/// <param name="Ephemerals">How many znodes go with it.</param>
/// <param name="Identities">Who its client has proved to be, each as scheme:name, without a password's hash.</param>
public sealed record SessionSummary(long Id, int TimeoutMs, int Ephemerals, IEnumerable<string> Identities);
