namespace Skep.Acceptance.Examples;

/// <summary>What a daemon uses at one moment.</summary>
internal sealed record Footprint(int ResidentMiB, int Threads, int OpenFiles)
{
    public const int MinSamples = 4;

    public static Footprint Of(Daemon daemon) => new(
        Posix.ResidentMiB(daemon.Pid),
        Directory.GetFileSystemEntries($"/proc/{daemon.Pid}/task").Length,
        Directory.GetFileSystemEntries($"/proc/{daemon.Pid}/fd").Length);

    /// <summary>
    /// Describes what has grown: where the median of the last quarter of the samples exceeds the peak of the first quarter by more than
    /// garbage collection, the thread pool and the node's changing roles explain.
    /// </summary>
    public static IEnumerable<string> GrowthIn(IReadOnlyList<Footprint> samples)
    {
        int quarter = Math.Max(samples.Count / 4, MinSamples / 2);
        (string Name, Func<Footprint, int> Of, int Margin)[] measures =
            [("MiB", static f => f.ResidentMiB, 32), ("threads", static f => f.Threads, 8), ("open files", static f => f.OpenFiles, 16)];
        return from measure in measures
               let early = samples.Take(quarter).Max(measure.Of)
               let late = samples.TakeLast(quarter).Select(measure.Of).Order().ElementAt((quarter - 1) / 2)
               where late > early + measure.Margin
               select $"from {early} to {late} {measure.Name}";
    }
}
