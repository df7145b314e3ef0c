using Skep.Raft.Consensus;
using Skep.Raft.Log;

namespace Skep.Raft;

/// <summary>Applies committed entries to the state machine, in the log's order. Used only in the group's turns.</summary>
/// <param name="proposals">Notified of each applied entry.</param>
/// <param name="applied">The index of the snapshot that the state machine began with.</param>
internal sealed class EntryApplier(ulong group, RaftCore core, IStateMachine machine, ProposalQueue proposals, ulong applied)
{
    /// <summary>The most entries that a turn applies on a borrowed thread, which has other work.</summary>
    public const int MaxEntriesOnLentThread = 512;

    private const long MaxSizeBytesOnLentThread = 64 * 1024;
    private const long BatchSizeBytes = 1024 * 1024;
    private ulong _applied = applied;

    /// <summary>The last entry that the state machine has (the Raft paper's lastApplied). Read on any thread.</summary>
    public ulong Applied => Volatile.Read(ref _applied);

    /// <summary>Applies all entries up to an index.</summary>
    public async ValueTask ApplyAsync(ulong upTo, SerialWork work)
    {
        while (_applied < upTo)
        {
            IReadOnlyList<LogRecord> entries = core.ReadEntries(_applied + 1, upTo, BatchSizeBytes);
            if (entries.Count == 0)
            {
                throw new InvalidOperationException($"entry {_applied + 1} of raft group {group} is committed but missing from the log");
            }

            if (IsTooMuch(entries, work.MaxApplied))
            {
                // The turn continues on the thread pool.
                await work.ChangeThread();
                work.MaxApplied = int.MaxValue;
            }

            Apply(entries);
        }
    }

    /// <summary>The state machine has restored the leader's snapshot.</summary>
    public void Restored(ulong index) => Volatile.Write(ref _applied, index);

    private static bool IsTooMuch(IReadOnlyList<LogRecord> entries, int maxEntries)
    {
        if (maxEntries == int.MaxValue)
        {
            return false;
        }

        long size = 0;
        for (int i = 0; i < entries.Count && size <= MaxSizeBytesOnLentThread; i++)
        {
            size += entries[i].Payload.Length;
        }

        return entries.Count > maxEntries || size > MaxSizeBytesOnLentThread;
    }

    private void Apply(IReadOnlyList<LogRecord> entries)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            LogRecord entry = entries[i];
            if (entry.Type == RecordType.Command)
            {
                machine.Apply(entry.Index, entry.Payload);
            }

            Volatile.Write(ref _applied, entry.Index);
            proposals.Applied(entry.Index);
        }
    }
}
