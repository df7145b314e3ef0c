namespace Skep.Raft;

/// <summary>A command that waits for its index. Continuations run on the thread that completes it.</summary>
/// <param name="inTerm">The only term in which it may be accepted; 0 for any.</param>
/// <param name="options">Where continuations run.</param>
/// <param name="isAwaitedBriefly">Whether the continuation is short, so that it may run on the group's own thread.</param>
/// <param name="members">Members whose callers wait for it, too.</param>
internal sealed class Proposal(
    ReadOnlyMemory<byte> command,
    ulong inTerm = 0,
    TaskCreationOptions options = TaskCreationOptions.None,
    bool isAwaitedBriefly = false,
    ulong[]? members = null)
    : TaskCompletionSource<ulong>(options)
{
    public ReadOnlyMemory<byte> Command => command;

    /// <summary>Commands that enter the log directly before it.</summary>
    public byte[][] Preceding { get; init; } = [];

    public ulong InTerm => inTerm;

    public bool IsAwaitedBriefly => isAwaitedBriefly;

    public ulong[] Members => members ?? [];
}
