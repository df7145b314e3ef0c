namespace Skep.Streams.Brokers;

/// <summary>
/// A replica on a full disk. Compaction waits for the markers of open transactions, and may be the only way to free space. So a compacted
/// replica with such a transaction keeps replicating and writing markers, within the disk's margin. It still refuses producers.
/// </summary>
internal sealed partial class Replica
{
    private bool _usesMargin;

    private bool IsOutOfSpace => _log.Space.IsFull && !_usesMargin;

    /// <summary>The disk has become full, or has space again.</summary>
    public void OnSpaceChanged()
    {
        lock (_log.Gate)
        {
            (_needsTick, _usesMargin) = (true, _usesMargin && _log.Space.IsFull);
            FetchFromLeader();
        }
    }

    /// <summary>To be called periodically while the disk is full.</summary>
    public void UseMarginIfNeeded()
    {
        lock (_log.Gate)
        {
            // A leader that has a successor resigns instead.
            bool isNeeded = IsCompacted && _log.StableOffset < HighWatermark && _log.Space is { IsFull: true, HasMarginForMarkers: true }
                && (_usesMargin || _leader is not { HasEnoughInSync: true, State.InSync.Length: > 1 });
            if (isNeeded != _usesMargin)
            {
                _usesMargin = isNeeded;
                OnSpaceChanged();
            }
        }
    }

    private bool TryTakeSpace(int bytes, bool mayUseMargin) =>
        _log.Space.TryTake(bytes) || (mayUseMargin && _usesMargin && _log.Space.TryTakeForMarkers(bytes));
}
