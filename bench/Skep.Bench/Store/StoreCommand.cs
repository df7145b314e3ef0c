using System.CommandLine;
using Skep.Bench.Commands;

namespace Skep.Bench.Store;

internal static class StoreCommand
{
    public static Benchmark Create()
    {
        Argument<string> captureParent = Inputs.DiskDirectory();
        var capture = new Command("capture", "Write stalls during a snapshot of 500,000 objects") { captureParent };
        capture.SetAction((parsed, _) => InDirectoryAsync(parsed.GetRequiredValue(captureParent), CaptureBench.RunAsync));

        Argument<string> parent = Inputs.DiskDirectory();
        Argument<int> runs = Inputs.Number("runs", "Runs of each row", 9);
        var command = new Benchmark("store", "The cluster store, in memory and on the log")
        {
            Arguments = { parent, runs },
            Subcommands = { capture },

            // A background GC would cost more than the writes, and the daemon has no dynamic PGO.
            Runtime = new() { [RuntimeSettings.ConcurrentGc] = "false", [RuntimeSettings.TieredPgo] = "false" },
        };
        command.SetAction((parsed, _) => InDirectoryAsync(
            parsed.GetRequiredValue(parent), directory => StoreBench.RunAsync(directory, parsed.GetValue(runs))));
        return command;
    }

    private static async Task InDirectoryAsync(string parent, Func<string, Task> run)
    {
        string directory = Path.Combine(parent, $"skep-bench-store-{Environment.ProcessId}");
        try
        {
            await run(directory);
        }
        finally
        {
            if (Directory.Exists(directory))
            {
                Directory.Delete(directory, recursive: true);
            }
        }
    }
}
