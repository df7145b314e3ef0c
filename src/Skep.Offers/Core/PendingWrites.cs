using Skep.Store;

namespace Skep.Offers.Core;

/// <summary>The changes of the store that the master has decided on. Changes of many calls share a transaction.</summary>
internal sealed class PendingWrites
{
    private const int TransactionBytes = 1024 * 1024;

    private readonly List<(Action<WriteTransaction> Change, int Bytes)> _changes = [];
    private readonly List<int> _groupEnds = [];

    public bool IsEmpty => _changes.Count == 0;

    /// <summary>Adds a change of one object, which has about this size.</summary>
    public void Add(int bytes, Action<WriteTransaction> change) => _changes.Add((change, bytes));

    /// <summary>The changes since the last call go into one transaction, if they fit into one.</summary>
    public void EndGroup()
    {
        if (_changes.Count > (_groupEnds.Count > 0 ? _groupEnds[^1] : 0))
        {
            _groupEnds.Add(_changes.Count);
        }
    }

    /// <summary>Writes all changes in their order.</summary>
    /// <exception cref="StoreException">A transaction was rejected; earlier ones are committed.</exception>
    public async Task WriteAsync(ClusterStore store, CancellationToken ct)
    {
        EndGroup();
        for (int first = 0, end; first < _changes.Count; first = end)
        {
            end = EndOfTransaction(first);
            await store.UpdateAsync(tx => _changes[first..end].ForEach(c => c.Change(tx)), ct);
        }
        _changes.Clear();
        _groupEnds.Clear();
    }

    private int EndOfTransaction(int first)
    {
        int end = first + 1;
        for (int bytes = _changes[first].Bytes; end < _changes.Count && end - first < ClusterStore.MaxChanges; end++)
        {
            if ((bytes += _changes[end].Bytes) > TransactionBytes)
            {
                break;
            }
        }
        int found = _groupEnds.BinarySearch(end);
        int before = found >= 0 ? found : ~found - 1;
        return before >= 0 && _groupEnds[before] > first ? _groupEnds[before] : end;
    }
}
