namespace Skep.Streams.Brokers;

internal sealed partial class Replica
{
    /// <summary>Deletes the committed records that a mirror's source has deleted, whatever the cleanup policy.</summary>
    public void FollowSourceStart(long sourceStart, int leaderEpoch)
    {
        lock (_log.Gate)
        {
            if (CheckEpoch(leaderEpoch) == 0 && !_log.IsBusy)
            {
                DeleteBefore(Math.Min(sourceStart, HighWatermark));
            }
        }
    }
}
