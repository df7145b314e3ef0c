using System.Diagnostics;
using Skep.Simulation;

namespace Skep.Bench.Simulate;

/// <summary>Simulates consecutive seeds on all cores for the given time.</summary>
internal sealed class SeedSearch(TimeSpan limit, int first)
{
    /// <param name="simulate">Runs one seed. It is called concurrently.</param>
    /// <param name="replayFlags">The command line that replays a failed seed, without <c>--seed</c>.</param>
    /// <param name="totals">Describes what the runs did.</param>
    /// <returns>Whether no seed failed.</returns>
    public bool Run(Action<int> simulate, string replayFlags, Func<string> totals)
    {
        long began = Stopwatch.GetTimestamp();
        long seeds = 0, failed = 0;
        int next = first - 1;
        Parallel.For(0, Environment.ProcessorCount, _ =>
        {
            while (Stopwatch.GetElapsedTime(began) < limit)
            {
                int seed = Interlocked.Increment(ref next);
                try
                {
                    simulate(seed);
                }
                catch (SimulationFailure e)
                {
                    Interlocked.Increment(ref failed);
                    Console.WriteLine($"seed {seed}: {e.Message}; to replay: {replayFlags} --seed {seed}");
                }

                Interlocked.Increment(ref seeds);
            }
        });
        double elapsed = Stopwatch.GetElapsedTime(began).TotalSeconds;
        Console.WriteLine(
            $"{seeds} seeds from {first} in {elapsed:N1} s ({seeds / elapsed:N1} per second), {totals()}, "
            + $"{failed} seeds failed");
        return failed == 0;
    }
}
