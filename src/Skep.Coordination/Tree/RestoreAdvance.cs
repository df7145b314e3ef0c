namespace Skep.Coordination.Tree;

/// <summary>
/// How far a restore advances the counters of a tree. The lost cluster, and any earlier restore of the same backup, continued to hand out
/// numbers after the backup. Nobody knows how many, but the time that they had is known.
/// </summary>
/// <param name="Zxid">The zxid of the restored tree.</param>
/// <param name="SequenceStep">What is added to the counter of sequential names of each znode.</param>
internal readonly record struct RestoreAdvance(long Zxid, int SequenceStep)
{
    /// <summary>
    /// No counter is advanced beyond this. Counters have 31 bits and recipes fail when they overflow, so more than half remains.
    /// </summary>
    public const int MaxSequence = 1_000_000_000;

    private const int MinSequenceStep = 1_000_000;
    private const int SequencesPerSecond = 100;

    /// <summary>
    /// Allows for one write per microsecond. Counting from 1970 also covers backups without a zxid, and restores of different backups. The
    /// result stays below 2^53, so that JSON and JavaScript keep it exact.
    /// </summary>
    public static RestoreAdvance Of(long backupZxid, DateTimeOffset takenAt, DateTimeOffset now)
    {
        TimeSpan age = now > takenAt ? now - takenAt : TimeSpan.Zero;
        return new(
            Math.Max(Microseconds(now - DateTimeOffset.UnixEpoch), backupZxid + 1 + Microseconds(age)),
            (int)Math.Min(MinSequenceStep + (age.TotalSeconds * SequencesPerSecond), MaxSequence));
    }

    private static long Microseconds(TimeSpan time) => time.Ticks / TimeSpan.TicksPerMicrosecond;
}
