using System.CommandLine;
using Skep.Bench.Commands;
using Skep.Bench.Shared;

namespace Skep.Bench.Cluster;

internal static class ClusterCommand
{
    public static Benchmark Create()
    {
        // In the order in which "all" runs them.
        Mode[] modes =
        [
            new(
                "cli",
                "Run time of `swarmctl node ls`, and the resource usage of an idle manager",
                Inputs.Number("runs", "Runs of the command", 50),
                Inputs.Number("idle", "Seconds for which the idle manager is measured", 30),
                CliBench.RunAsync),
            new(
                "plan",
                "Run time of `swarmctl stack plan`",
                Inputs.Number("services", "Services in the compose file", 200),
                Inputs.Number("runs", "Runs of the command", 10),
                PlanBench.RunAsync),
            new(
                "scale",
                "Time to scale a service of process tasks",
                Inputs.Number("tasks", "Tasks to scale to", 1_000),
                Inputs.Number("runs", "Runs", 3),
                ScaleBench.RunAsync),
            new(
                "calls",
                "Unary gRPC writes per second, on three managers",
                Inputs.Number("rounds", "Rounds of each row", 3),
                Inputs.Number("seconds", "Seconds of each round", 3),
                CallBench.RunAsync),
            new(
                "docker",
                "Time to scale containers on a private engine, compared with `docker service scale`. Needs root",
                Inputs.Number("replicas", "Containers to scale to", 100),
                Inputs.Number("runs", "Runs", 3),
                DockerBench.RunAsync),
        ];
        var command = new Benchmark("cluster", "Scaling, calls and the CLI on a cluster of three nodes");
        foreach (Mode mode in modes)
        {
            command.Add(mode.ToCommand());
        }
        var all = new Command("all", "Every mode with its defaults; also runs if no mode is named");
        all.SetAction((_, _) => RunAllAsync(modes));
        command.Add(all);
        command.Action = all.Action;
        return command;
    }

    private static async Task RunAllAsync(Mode[] modes)
    {
        Machine.PrintLoad();
        foreach (Mode mode in modes)
        {
            await mode.RunAsync((int)mode.First.GetDefaultValue()!, (int)mode.Second.GetDefaultValue()!);
        }
    }

    private sealed record Mode(
        string Name, string Description, Argument<int> First, Argument<int> Second, Func<int, int, Task> RunAsync)
    {
        public Command ToCommand()
        {
            var command = new Command(Name, Description) { First, Second };
            command.SetAction(async (parsed, _) =>
            {
                Machine.PrintLoad();
                await RunAsync(parsed.GetValue(First), parsed.GetValue(Second));
            });
            return command;
        }
    }
}
