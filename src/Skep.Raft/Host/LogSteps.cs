using Skep.Raft.Consensus;
using Skep.Raft.Log;

namespace Skep.Raft;

/// <summary>
/// Splits a core's write into steps for <see cref="LogEngine.Store"/>, in the core's order. Records that may share a sync are grouped; a
/// truncation or a snapshot marker is a step of its own.
/// </summary>
internal static class LogSteps
{
    private const long MaxStepSizeBytes = 2 * 1024 * 1024;

    public static IEnumerable<IReadOnlyList<LogRecord>> Of(ulong group, IReadOnlyList<LogWrite> writes)
    {
        List<LogRecord> records = [];
        long size = 0;
        foreach (LogWrite write in writes)
        {
            if (write.HardState is { } hardState)
            {
                records.Add(hardState.ToRecord(group));
            }

            if (records.Count > 0 && (write.TruncateFrom is not null || write.Snapshot is not null))
            {
                yield return records;
                (records, size) = ([], 0);
            }

            if (write.TruncateFrom is { } from)
            {
                yield return [LogRecord.Truncate(group, from)];
            }

            if (write.Snapshot is { } snapshot)
            {
                yield return [LogRecord.SnapshotMarker(group, snapshot.Index, snapshot.Term)];
            }

            foreach (LogRecord entry in write.Entries)
            {
                records.Add(entry);
                size += entry.Payload.Length;
                if (size >= MaxStepSizeBytes)
                {
                    yield return records;
                    (records, size) = ([], 0);
                }
            }
        }

        if (records.Count > 0)
        {
            yield return records;
        }
    }
}
