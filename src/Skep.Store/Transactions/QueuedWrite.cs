namespace Skep.Store.Transactions;

/// <summary>A transaction that waits for its turn, and then for the commit of its group.</summary>
internal sealed class QueuedWrite(Action<WriteTransaction> change)
    : TaskCompletionSource<ulong>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public Action<WriteTransaction> Change => change;

    /// <summary>How many log entries its group had after it.</summary>
    public int Entries { get; set; }

    /// <summary>Why the transaction was discarded, or null.</summary>
    public Exception? Error { get; set; }

    /// <param name="versionBefore">The index before the first entry of its group.</param>
    public void Complete(ulong versionBefore)
    {
        if (Error is null)
        {
            SetResult(versionBefore + (ulong)Entries);
        }
        else
        {
            SetException(Error);
        }
    }
}
