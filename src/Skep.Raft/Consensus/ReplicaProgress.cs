namespace Skep.Raft;

/// <summary>What a leader knows of a member.</summary>
/// <param name="LagEntries">How many entries it lacks on its disk.</param>
/// <param name="SilentMs">How long ago it last responded, in milliseconds; 0 for the leader itself.</param>
/// <param name="IsCaughtUp">Whether it lacks so little that it may become a voter.</param>
public sealed record ReplicaProgress(ulong Id, ulong LagEntries, long SilentMs, bool IsCaughtUp)
{
    /// <summary>Whether it has lost entries that it had acknowledged, and does not vote until it has them again.</summary>
    public bool IsRecovering { get; init; }
}
