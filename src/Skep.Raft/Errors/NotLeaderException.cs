namespace Skep.Raft;

/// <summary>This member is not the leader, so it accepted nothing; <see cref="LeaderId"/> may be.</summary>
public sealed class NotLeaderException : Exception
{
    /// <param name="leader">The leader; null if unknown.</param>
    public NotLeaderException(RaftMember? leader)
        : base(leader is null
        ? "the group has no known leader: fewer than a majority may be up"
        : $"member {leader.Id:x} at {leader.Address} leads the group")
        => LeaderId = leader?.Id ?? 0;

    /// <summary>The leader; 0 if unknown.</summary>
    public ulong LeaderId { get; }
}
