namespace Skep.Raft.Consensus;

/// <summary>Bugs that the core can be made to have, so that the simulation can show that it finds them. Never set outside tests.</summary>
[Flags]
internal enum CoreFaults
{
    None = 0,

    /// <summary>Followers, and the leader for itself, acknowledge entries that are not on disk yet.</summary>
    AcknowledgeBeforeSync = 1,

    /// <summary>Commits the median of the replies so far instead of what a majority of all voters holds.</summary>
    MedianOfReplies = 2,

    /// <summary>Commits entries of earlier terms by counting replicas.</summary>
    CommitEarlierTerm = 4,

    /// <summary>The vote is forgotten over a restart.</summary>
    VoteNotDurable = 8,

    /// <summary>The leader serves reads without confirming its leadership.</summary>
    ReadWithoutLeaseCheck = 16,

    /// <summary>The lease stays valid during a leadership transfer.</summary>
    LeaseKeptThroughTransfer = 32,

    /// <summary>Replaces any number of voters in one step.</summary>
    SingleStepChange = 64,

    /// <summary>A follower forgets its promise to the leader when the leader's stream ends.</summary>
    PromiseForgotten = 128,

    /// <summary>A member that has lost acknowledged entries keeps voting.</summary>
    VotesAfterLoss = 256,
}
