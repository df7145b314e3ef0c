using Skep.Raft.Consensus;

namespace Skep.Raft;

/// <summary>An input for a group's next turn; commands have their own queue (<see cref="ProposalQueue"/>).</summary>
internal abstract record ReplicaInput
{
    public sealed record Received(Message Message) : ReplicaInput;

    public sealed record ReadRequest(TaskCompletionSource Done) : ReplicaInput;

    public sealed record TransferRequest(ulong Target, TaskCompletionSource Done) : ReplicaInput;

    public sealed record ChangeRequest(
        IReadOnlyList<RaftMember> Voters, IReadOnlyList<RaftMember> Learners, TaskCompletionSource Done) : ReplicaInput;

    public sealed record ProgressRequest(TaskCompletionSource<IReadOnlyList<ReplicaProgress>> Done) : ReplicaInput;

    /// <summary>Completed with a task whose result is whether the snapshot was written.</summary>
    public sealed record SnapshotRequest(TaskCompletionSource<Task<bool>> Done) : ReplicaInput;

    /// <summary>The stream on which a member sends its messages has ended.</summary>
    public sealed record StreamEnded(ulong Member) : ReplicaInput;

    public sealed record SnapshotSent(ulong Member, bool Arrived) : ReplicaInput;

    public sealed record SnapshotTaken(ulong Index) : ReplicaInput;
}
