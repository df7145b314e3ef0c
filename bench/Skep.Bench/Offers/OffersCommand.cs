using Skep.Bench.Commands;
using Skep.Bench.Shared;

namespace Skep.Bench.Offers;

internal static class OffersCommand
{
    public static Benchmark Create()
    {
        var modes = new Modes(
            ("rounds", "allocation rounds, in this process"),
            ("latency", "time from ACCEPT to TASK_RUNNING on a real node. Needs root"),
            ("launches", "launches per second on simulated nodes. Needs root"));
        var command = new Benchmark("offers", "Resource offers: allocation rounds and task launches")
        {
            Arguments = { modes },
            Runtime = new()
            {
                // The daemon is compiled ahead of time, so it has no dynamic PGO either.
                [RuntimeSettings.TieredCompilation] = "false",
                [RuntimeSettings.TieredPgo] = "false",

                // The framework and the agents share the cores with the managers, so their threads do not spin.
                [RuntimeSettings.ThreadPoolSpinLimit] = "0",
            },
        };
        command.SetAction(async (parsed, _) =>
        {
            Machine.PrintLoad();
            await modes.RunAsync(
                parsed,
                ("rounds", RoundsAsync),
                ("latency", static () => LaunchBench.LatencyAsync(tasks: 200)),
                ("launches", static () => LaunchBench.RateAsync(managers: 3, nodes: 200, tasks: 20_000)));
        });
        return command;
    }

    private static async Task RoundsAsync()
    {
        await RoundBench.RunAsync(nodes: 1_000, frameworks: 100);
        await RoundBench.RunAsync(nodes: 5_000, frameworks: 200);
    }
}
