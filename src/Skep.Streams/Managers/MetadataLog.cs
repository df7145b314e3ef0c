namespace Skep.Streams.Managers;

/// <summary>The replicated log of the streams' metadata: a Raft group, or the simulation's stand-in for it.</summary>
/// <param name="Status">Whether this manager leads it and has applied all of it, in which term, and how far it has applied it.</param>
/// <param name="Append">Appends a command, and returns when it is committed.</param>
internal sealed record MetadataLog(
    Func<(bool IsReady, ulong Term, ulong AppliedIndex)> Status, Func<ReadOnlyMemory<byte>, CancellationToken, Task> Append);
