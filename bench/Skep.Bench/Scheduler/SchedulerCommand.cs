using System.CommandLine;
using Skep.Bench.Commands;

namespace Skep.Bench.Scheduler;

internal static class SchedulerCommand
{
    private static readonly Workload ManyServices = new("5,000 nodes / 150,000 tasks", 5_000, 150_000, 1_000, false, null);
    private static readonly Workload FewServices = new("5,000 nodes / 150,000 tasks", 5_000, 150_000, 15, false, null);

    private static readonly Workload[] Placements =
    [
        new("1,000 nodes / 10,000 tasks", 1_000, 10_000, 0, false, 0.95),
        new("the same, with constraints", 1_000, 10_000, 0, true, 1.7),
        new("10,000 services of one task", 1_000, 10_000, 10_000, false, null),
        new("the same, with constraints", 1_000, 10_000, 10_000, true, null),
        new("100 services of 100 tasks", 1_000, 10_000, 100, false, null),
        ManyServices,
    ];

    public static Benchmark Create()
    {
        Argument<int> runs = Inputs.Number("runs", "Runs of each row", 7);
        Argument<string> mode = new Argument<string>("mode")
        {
            Description = "fit: only the fit check\nreads: the calls that the console polls",
            Arity = ArgumentArity.ZeroOrOne,
        }.AcceptOnlyFromAmong("fit", "reads");
        var command = new Benchmark("scheduler", "Placement and the fit check, in memory") { runs, mode };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(runs), parsed.GetValue(mode)));
        return command;
    }

    private static async Task RunAsync(int runs, string? mode)
    {
        if (mode == "reads")
        {
            await ReadBench.RunAsync(new("1,000 nodes / 20,000 tasks", 1_000, 20_000, 200, false, null), runs);
            await ReadBench.RunAsync(ManyServices, runs);
            await ReadBench.RunAsync(FewServices, runs);
            return;
        }
        await PlacementBench.RunAsync(mode == "fit" ? [] : Placements, runs);
        await FitBench.RunAsync(ManyServices, runs);
        await FitBench.RunAsync(FewServices, runs);
    }
}
