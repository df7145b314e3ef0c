using Skep.Bench.Commands;

namespace Skep.Bench.Usage;

internal static class UsageCommand
{
    public static Benchmark Create()
    {
        var command = new Benchmark("usage", "The cost of usage collection for an agent, and for a large cluster's leader");
        command.SetAction(static (_, _) => UsageBench.RunAsync());
        return command;
    }
}
