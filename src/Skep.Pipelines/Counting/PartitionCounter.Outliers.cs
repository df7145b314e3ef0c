namespace Skep.Pipelines.Counting;

/// <summary>
/// One wrong time must not close a window, or all the right ones after it would be late. The clock cannot tell in a backlog. So a record
/// that is far ahead of those before it is held back until the next one with a usable time shows whether the time has really moved.
/// </summary>
public sealed partial class PartitionCounter
{
    private const int MaxHeldBytes = 1024 * 1024;
    private const int BytesPerHeldRecord = 64;

    private Suspect? _suspect;

    // The latest time that was believed; none yet, so the first record needs a second too.
    private long _latestMs = long.MinValue;

    // How far apart the times of two neighbors may be without doubt.
    private long ToleranceMs => _graceMs + _disorderMs;

    /// <summary>Believes the record that is held back, because nothing contradicts it. It may end the window before it.</summary>
    /// <returns>Whether there was one.</returns>
    internal bool AcceptSuspect(long nowMs)
    {
        if (_suspect is not { } suspect)
        {
            return false;
        }

        _suspect = null;
        if (EndsBefore(suspect.Offset, suspect.TimeMs, nowMs))
        {
            Next = suspect.Offset;
        }
        else
        {
            Count(suspect);
        }

        return true;
    }

    private bool TryHoldBack(long offset, long? time, ReadOnlySpan<byte> value, long nowMs)
    {
        bool isUsable = time <= nowMs + _graceMs;
        if (_suspect is { HeldBytes: < MaxHeldBytes } suspect && !isUsable)
        {
            suspect.Followers.Add((value.ToArray(), time));
            suspect.HeldBytes += value.Length + BytesPerHeldRecord;
            return true;
        }

        JudgeSuspect(time, nowMs);
        return TrySuspect(offset, time, value, nowMs);
    }

    // Holds a record back if it would open or close a window by a leap.
    private bool TrySuspect(long offset, long? time, ReadOnlySpan<byte> value, long nowMs)
    {
        if (!_rules.IsStrict || HasEnded || _end >= 0 || time is not { } timeMs || timeMs > nowMs + _graceMs
            || timeMs <= _latestMs + ToleranceMs || (IsOpen && timeMs < _start + OpenMs))
        {
            return false;
        }

        _suspect = new(offset, timeMs, value.ToArray());
        return true;
    }

    private void JudgeSuspect(long? nextMs, long nowMs)
    {
        if (_suspect is not { } suspect || !(nextMs < suspect.TimeMs - ToleranceMs))
        {
            AcceptSuspect(nowMs);
            return;
        }

        // The next record opens the window instead, if none is open.
        _suspect = null;
        if (!IsOpen)
        {
            EndsBefore(suspect.Offset, nextMs, nowMs);
        }

        Count(suspect);
    }

    private void Count(Suspect suspect)
    {
        Count(suspect.Value, suspect.TimeMs);
        suspect.Followers.ForEach(follower => Count(follower.Value, follower.TimeMs));
    }

    private sealed record Suspect(long Offset, long TimeMs, byte[] Value)
    {
        /// <summary>The records after it that have no time, or one ahead of the clock.</summary>
        public List<(byte[] Value, long? TimeMs)> Followers { get; } = [];

        public int HeldBytes { get; set; }
    }
}
