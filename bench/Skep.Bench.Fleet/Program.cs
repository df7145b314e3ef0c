// Thousands of simulated agents against real managers (./run --build, or set SKEP_BIN). See README.md.
using System.CommandLine;
using Grpc.Core;
using Skep.Bench.Fleet;
using Skep.Bench.Shared;

var root = new RootCommand("Simulates a fleet of nodes for real managers on this machine")
{
    Mode("scale", "Measure joining, placing, rest, and the loss of the leader", ScaleBench.SkepAsync),
    Mode("docker", "Measure joining, placing and rest with one Docker Swarm manager", ScaleBench.DockerAsync),
    Mode("console", "Measure the console in Chromium, and writes during failed logins", ConsoleBench.MeasureAsync),
    Mode("keep", "Keep a fleet running, to look at it with swarmctl and the console", ConsoleBench.KeepAsync),
};
foreach (Option flag in Options.Flags)
{
    root.Add(flag);
}

// Cleanup after Ctrl-C takes longer than the default timeout.
return await root.Parse(args).InvokeAsync(new() { ProcessTerminationTimeout = TimeSpan.FromMinutes(1) });

static Command Mode(string name, string description, Func<Options, CancellationToken, Task> run)
{
    var command = new Command(name, description);
    command.SetAction(async (parsed, ct) =>
    {
        Console.WriteLine($"{Environment.ProcessorCount} cores, load {Machine.Load} at start");
        try
        {
            await run(new(parsed), ct);
            return 0;
        }
        catch (Exception e) when (e is InvalidOperationException or TimeoutException or RpcException or OperationCanceledException)
        {
            Console.Error.WriteLine($"Error: {e.Message}");
            return 255;
        }
    });
    return command;
}
