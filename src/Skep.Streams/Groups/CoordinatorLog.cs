namespace Skep.Streams.Groups;

/// <summary>The replicated log of consumer groups and transactions: a Raft group, or the simulation's stand-in for it.</summary>
/// <param name="Term">The term in which this manager leads and has applied all earlier entries; null if it does not.</param>
/// <param name="Append">Appends a command in a term, and returns when it is applied. Commands keep the order of the calls.</param>
/// <param name="ReadIndex">Returns when this manager has applied everything that was committed before the call.</param>
internal sealed record CoordinatorLog(Func<ulong?> Term, Func<ReadOnlyMemory<byte>, ulong, Task> Append, Func<Task> ReadIndex);
