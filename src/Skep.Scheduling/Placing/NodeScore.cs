namespace Skep.Scheduling;

/// <summary>A node's rank as one comparable number: failures, then tasks of the service, then all tasks, then its number.</summary>
internal static class NodeScore
{
    private const int FailuresShift = 56;
    private const int ServiceShift = 38;
    private const int TotalShift = 18;

    /// <summary>Encodes a score; a value that overflows its field is clamped.</summary>
    public static ulong Of(int failures, int serviceTasks, int allTasks, int number) =>
        ((ulong)Math.Min(failures, 0xFF) << FailuresShift)
        | ((ulong)Math.Min(serviceTasks, 0x3FFFF) << ServiceShift)
        | ((ulong)Math.Min(allTasks, 0xFFFFF) << TotalShift)
        | (uint)Math.Min(number, 0x3FFFF);

    /// <summary>The same score with another failure count.</summary>
    public static ulong WithFailures(ulong score, int failures) =>
        (score & ~(0xFFUL << FailuresShift)) | ((ulong)Math.Min(failures, 0xFF) << FailuresShift);

    public static int Failures(ulong score) => (int)(score >> FailuresShift);

    public static int ServiceTasks(ulong score) => (int)(score >> ServiceShift) & 0x3FFFF;
}
