using System.CommandLine;
using Skep.Bench.Commands;
using Skep.Raft.Consensus;
using Skep.Simulation;

namespace Skep.Bench.Simulate;

internal static class SimulateCommand
{
    private static readonly Option<int?> Seed = new("--seed") { Description = "Replay one run step by step" };

    private static readonly Option<bool> CoordinationService =
        new("--coordination") { Description = "Simulate the coordination service and its faults" };

    private static readonly Option<bool> RealLog =
        new("--real-log") { Description = "Use the production log, on disks with torn sectors and bit flips" };

    private static readonly Option<bool> Kills =
        new("--kills") { Description = "Availability with zero to all members killed" };

    private static readonly Argument<string[]> Values = new("value")
    {
        Description = """
            [seconds = 60] [first seed] [fault to plant]
            with --seed: [fault to plant]
            with --kills: [members = 7] [groups per row = 100]
            """,
    };

    public static Benchmark Create()
    {
        var command = new Benchmark("simulate", "Simulates Raft groups, and prints the seeds that violate an invariant")
        {
            Values,
            Seed,
            CoordinationService,
            RealLog,
            Kills,
        };
        command.SetAction(static parsed => Run(parsed) ? 0 : 1);
        return command;
    }

    /// <returns>Whether every invariant held.</returns>
    private static bool Run(ParseResult parsed)
    {
        string[] values = parsed.GetValue(Values) ?? [];
        if (parsed.GetValue(Kills))
        {
            return KillTable.Print(Number(values, 0, "members", 7), Number(values, 1, "groups", 100));
        }

        bool coordination = parsed.GetValue(CoordinationService);
        bool realLog = parsed.GetValue(RealLog);
        if (parsed.GetValue(Seed) is { } seed)
        {
            return coordination
                ? ServiceRuns.Replay(seed, Fault<Mistake>(values, 0))
                : RaftRuns.Replay(seed, Fault<CoreFaults>(values, 0), realLog);
        }

        var search = new SeedSearch(
            TimeSpan.FromSeconds(Number(values, 0, "seconds", 60.0)),
            Number(values, 1, "the first seed", Environment.TickCount & 0xffffff));
        return coordination
            ? ServiceRuns.Search(search, Fault<Mistake>(values, 2))
            : RaftRuns.Search(search, Fault<CoreFaults>(values, 2), realLog);
    }

    private static T Number<T>(string[] values, int place, string name, T otherwise)
        where T : struct, IParsable<T>
    {
        if (place >= values.Length)
        {
            return otherwise;
        }
        return T.TryParse(values[place], null, out T number)
            ? number
            : throw new FormatException($"expected a number for {name}, not \"{values[place]}\"; see --help");
    }

    private static T Fault<T>(string[] values, int place)
        where T : struct, Enum
    {
        string name = values.ElementAtOrDefault(place) ?? "None";
        return Enum.TryParse(name, ignoreCase: true, out T fault)
            ? fault
            : throw new FormatException($"unknown fault \"{name}\"; expected {string.Join(", ", Enum.GetNames<T>())}");
    }
}
