using System.CommandLine;
using Skep.Bench.Commands;
using Skep.Bench.Shared;

namespace Skep.Bench.Fleet;

/// <summary>See README.md.</summary>
internal static class FleetCommand
{
    public static Benchmark Create()
    {
        var command = new Benchmark("fleet", "Real managers with thousands of simulated nodes")
        {
            Subcommands =
            {
                Mode("scale", "Measure joining, placing, rest, and the loss of the leader", ScaleBench.SkepAsync),
                Mode("docker", "Measure joining, placing and rest with one Docker Swarm manager", ScaleBench.DockerAsync),
                Mode("console", "Measure the console in Chromium, and writes during failed logins", ConsoleBench.MeasureAsync),
                Mode("keep", "Keep a fleet running, to look at it with swarmctl and the console", ConsoleBench.KeepAsync),
            },
            IsCancellable = true,

            // The agents share the cores with the managers, so their threads neither spin nor multiply.
            Runtime = new()
            {
                [RuntimeSettings.ThreadPoolSpinLimit] = "0",
                [RuntimeSettings.DisableHillClimbing] = "true",
                [RuntimeSettings.ConcurrentGc] = "false",
                [RuntimeSettings.Gen0SizeBytes] = "268435456",
                [RuntimeSettings.TieredPgo] = "false",
            },
        };
        foreach (Option flag in Options.Flags)
        {
            command.Add(flag);
        }
        return command;
    }

    private static Command Mode(string name, string description, Func<Options, CancellationToken, Task> run)
    {
        var command = new Command(name, description);
        command.SetAction(async (parsed, ct) =>
        {
            Machine.PrintLoad();
            await run(new(parsed), ct);
        });
        return command;
    }
}
