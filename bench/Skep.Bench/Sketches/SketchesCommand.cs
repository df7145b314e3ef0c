using System.CommandLine;
using Skep.Bench.Commands;
using Skep.Bench.Shared;

namespace Skep.Bench.Sketches;

internal static class SketchesCommand
{
    private static readonly Modes Sections = new(
        ("adds", "time to add a key to each kind of sketch"),
        ("lookups", "Bloom filter lookups, compared with a C++ filter"),
        ("redis", "HyperLogLog, compared with redis-server"),
        ("log", "`swarmctl sketch` on a log file, compared with coreutils"),
        ("plot", "a chart of measured and theoretical errors; runs only if it is named"));

    private static readonly Option<int> Pairs = Inputs.Flag("--pairs", "Alternating runs of each comparison", 11);
    private static readonly Option<int> LogMiB = Inputs.Flag("--log-mib", "Size of the log file", 1024);
    private static readonly Option<int> Sorts = Inputs.Flag("--sorts", "Runs of each comparison with sort", 3);
    private static readonly Option<int> RedisKeys = Inputs.Flag("--redis-keys", "Keys to count", 1_000_000);
    private static readonly Option<int> Seeds = Inputs.Flag("--seeds", "Sets of keys for the comparison with Redis", 50);

    private static readonly Option<string> PlotFile =
        new("--plot") { Description = "The chart's file", DefaultValueFactory = static _ => "sketches.svg" };

    public static Benchmark Create()
    {
        var command = new Benchmark("sketches", "Sketches, compared with Redis, a C++ filter and coreutils")
        {
            Arguments = { Sections },
            Options = { Pairs, LogMiB, Sorts, RedisKeys, Seeds, PlotFile },
        };
        command.SetAction(Run);
        return command;
    }

    private static void Run(ParseResult parsed)
    {
        int pairs = parsed.GetValue(Pairs);
        Console.WriteLine($"{Environment.ProcessorCount} processors, .NET {Environment.Version}, load {Machine.Load}");
        if (Sections.Includes(parsed, "adds"))
        {
            AddBench.Run(pairs);
        }
        if (Sections.Includes(parsed, "lookups"))
        {
            LookupBench.Run(pairs);
        }
        if (Sections.Includes(parsed, "redis"))
        {
            RedisBench.Run(parsed.GetValue(RedisKeys), parsed.GetValue(Seeds));
        }
        if (Sections.Includes(parsed, "log"))
        {
            LogBench.Run(parsed.GetValue(LogMiB), pairs, parsed.GetValue(Sorts));
        }
        if (Sections.IsNamed(parsed, "plot"))
        {
            Plot.Write(parsed.GetRequiredValue(PlotFile));
        }
    }
}
