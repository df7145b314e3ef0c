using System.CommandLine;
using Skep.Sketches;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Sketches;

/// <summary><c>swarmctl sketch …</c>: computes approximate statistics of large files in little memory. No manager is needed.</summary>
internal static class SketchCommands
{
    private const int MaxShown = 1_000_000;
    private const double DefaultRate = 0.01;
    private static readonly Option<int> Count = new("--count", "-k")
    {
        Description = "Number of keys to show",
        HelpName = "int",
        DefaultValueFactory = _ => 10,
    };
    private static readonly Option<string[]> Key = CommonFlags.List("--key", "Key to look up");
    private static readonly Option<string[]> From = CommonFlags.List("--from", "Saved sketch to add to");
    private static readonly Option<double> Epsilon = new("--epsilon")
    {
        Description = "Maximum error, as a fraction of the total count",
        HelpName = "number",
        DefaultValueFactory = _ => 5e-5,
    };

    // The sketch fits into a processor's own cache; the bounds of the keys shown are certain with any value.
    private static readonly Option<double> TopEpsilon = new("--epsilon")
    {
        Description = "Maximum error for keys that are not shown, as a fraction of the total count",
        HelpName = "number",
        DefaultValueFactory = _ => 2e-4,
    };
    private static readonly Option<double> Delta = new("--delta")
    {
        Description = "Probability that the error is larger",
        HelpName = "number",
        DefaultValueFactory = _ => 0.02,
    };
    private static readonly Option<long> Keys = new("--keys")
    {
        Description = "Number of distinct keys that the filter is sized for",
        HelpName = "int",
        DefaultValueFactory = _ => 1_000_000,
    };
    public static readonly Option<double> Rate = new("--rate")
    {
        Description = "False-positive rate of a new filter; with --against, the rate above which the command warns",
        HelpName = "number",
        DefaultValueFactory = _ => DefaultRate,
    };
    private static readonly Option<string[]> Against = CommonFlags.List(
        "--against", "Saved filter to look keys up in; with several, the output lists the filters that may contain each key");
    public static readonly Option<bool> Invert = new("--invert")
    {
        Description = "Show the keys that are definitely in none of the filters",
    };
    public static readonly Option<bool> Learn = new("--learn")
    {
        Description = "Add the keys that the filter does not contain yet, and save it (in place, or with -o)",
    };
    private static readonly Argument<string[]> Sketches = CommandFactory.Words("SKETCH");

    public static Command All() => CommandFactory.Group(
        "sketch", "Count distinct and frequent keys in files, in fixed memory",
        Make("bloom", "Create a Bloom filter of keys, or look keys up in one", Bloom,
        [
            .. Input.All,
            Keys,
            Rate,
            Against,
            Invert,
            Learn,
            SketchFiles.Output,
            SketchFiles.SeedFile,
        ]),
        Make("common", "Estimate how many distinct keys two sketches have in common", Common, Sketches, SketchFiles.SeedFile),
        Make("distinct", "Count distinct keys", Distinct,
        [
            .. Input.All,
            From,
            SketchFiles.Output,
            SketchFiles.Redis,
            SketchFiles.SeedFile,
        ]),
        Make("freq", "Estimate how often each key occurs", Frequency,
        [
            .. Input.All,
            Key,
            From,
            Epsilon,
            Delta,
            SketchFiles.Output,
            SketchFiles.SeedFile,
        ]),
        Make("lines", "Count lines the way the other sketch commands read them", Lines, Input.All),
        Make(
            "merge",
            "Merge saved sketches of the same kind",
            Merge,
            Sketches,
            Count,
            SketchFiles.Output,
            SketchFiles.Redis,
            SketchFiles.SeedFile),
        Make("top", "Find the most frequent keys", Top,
        [
            .. Input.All,
            Count,
            From,
            TopEpsilon,
            Delta,
            SketchFiles.Output,
            SketchFiles.SeedFile,
        ]));

    private static Command Make(string name, string description, Action<ParseResult, CommandEnvironment, bool> run, params Symbol[] parts)
    {
        Command command = CommandFactory.Make(name, description, static (_, _) => Task.CompletedTask, parts);
        command.SetAction(parsed =>
        {
            try
            {
                run(parsed, (CommandEnvironment)parsed.InvocationConfiguration, parsed.GetValue(GlobalFlags.Format) == "json");
            }
            catch (Exception e) when (e is ArgumentOutOfRangeException or MergeRefusedException or OverflowException)
            {
                throw new UserException(e.Message);
            }
        });
        return command;
    }

    private static void Distinct(ParseResult flags, CommandEnvironment around, bool json)
    {
        SketchSeed? seed = SketchFiles.Seed(flags, around);
        HyperLogLog[] parts = [.. Enumerable.Range(0, Input.Workers(1)).Select(_ => new HyperLogLog(seed))];
        Tally? tally = Read<DistinctSink>(flags, around, () => [.. parts.Select(static p => new DistinctSink(p))]);
        for (int i = 1; i < parts.Length; i++)
        {
            parts[0].Merge(parts[i]);
        }
        using IDisposable? alone = SketchFiles.LockIfReplaced(flags, flags.GetValue(From), around);
        foreach (string path in flags.GetValue(From) ?? [])
        {
            parts[0].Merge(SketchFiles.ParseDistinct(path, SketchFiles.Read(path, around), seed));
        }
        Save(flags, around, parts[0]);
        SketchOutput.Write(around, json, parts[0].Estimate(), "distinct", tally);
    }

    // The sketch keeps ten times as many keys for each worker.
    private static int CountOf(ParseResult flags) =>
        flags.GetValue(Count) is >= 1 and <= MaxShown and var count
            ? count
            : throw new UserException($"--count {flags.GetValue(Count)}: expected 1 to {MaxShown}");

    private static void Top(ParseResult flags, CommandEnvironment around, bool json)
    {
        SketchSeed? seed = SketchFiles.Seed(flags, around);
        int count = CountOf(flags);
        double epsilon = flags.GetValue(TopEpsilon), delta = flags.GetValue(Delta);
        HeavyHitters New() => new(Math.Max(1000, count * 10), epsilon, delta, seed);
        HeavyHitters first = New();
        long bytes = new CountMinSketch(epsilon, delta).SizeBytes;
        HeavyHitters[] parts = [first, .. Enumerable.Range(1, Input.Workers(bytes) - 1).Select(_ => New())];
        Tally? tally = Read<TopSink>(flags, around, () => [.. parts.Select(static p => new TopSink(p))]);
        foreach (HeavyHitters part in parts[1..])
        {
            first.Merge(part);
        }
        using IDisposable? alone = SketchFiles.LockIfReplaced(flags, flags.GetValue(From), around);
        foreach (string path in flags.GetValue(From) ?? [])
        {
            first.Merge(SketchFiles.Parse(path, SketchFiles.Read(path, around), seed, HeavyHitters.Parse));
        }
        Save(flags, around, first.ToBytes);
        SketchOutput.Write(around, json, first, count, tally);
    }

    private static void Frequency(ParseResult flags, CommandEnvironment around, bool json)
    {
        SketchSeed? seed = SketchFiles.Seed(flags, around);
        double epsilon = flags.GetValue(Epsilon), delta = flags.GetValue(Delta);
        var first = new CountMinSketch(epsilon, delta, seed);
        CountMinSketch[] parts =
        [
            first,
            .. Enumerable.Range(1, Input.Workers(first.SizeBytes) - 1).Select(_ => new CountMinSketch(epsilon, delta, seed)),
        ];
        Tally? tally = Read<FrequencySink>(flags, around, () => [.. parts.Select(static p => new FrequencySink(p))]);
        foreach (CountMinSketch part in parts[1..])
        {
            first.Merge(part);
        }
        using IDisposable? alone = SketchFiles.LockIfReplaced(flags, flags.GetValue(From), around);
        foreach (string path in flags.GetValue(From) ?? [])
        {
            first.Merge(SketchFiles.Parse(path, SketchFiles.Read(path, around), seed, CountMinSketch.Parse));
        }
        Save(flags, around, first.ToBytes);
        SketchOutput.Write(around, json, first, flags.GetValue(Key) ?? [], tally);
    }

    private static void Bloom(ParseResult flags, CommandEnvironment around, bool json)
    {
        SketchSeed? seed = SketchFiles.Seed(flags, around);
        if (flags.GetValue(Against) is { Length: > 0 } against)
        {
            BloomQuery.Run(
                flags,
                around,
                seed,
                [.. against.Select(path => (path, SketchFiles.Parse(path, SketchFiles.Read(path, around), seed, BloomFilter.Parse)))]);
            return;
        }
        if (flags.GetValue(Invert) || flags.GetValue(Learn))
        {
            throw new UserException("--invert and --learn need --against FILTER");
        }
        if (flags.GetValue(SketchFiles.Output) is null)
        {
            throw new UserException(
                "no output file given: save the new filter with -o FILE, or look keys up in a saved one with --against FILE");
        }
        var filter = new ConcurrentBloomFilter(flags.GetValue(Keys), flags.GetValue(Rate), seed);
        Tally tally = Input.Feed(flags, around, [.. Enumerable.Range(0, Input.Workers(1)).Select(_ => new BloomSink(filter))]).Checked();
        BloomFilter made = filter.Snapshot();
        BloomWarnings.IfMadeForFewer(around, made, flags.GetValue(Keys), flags.GetValue(Rate));
        Save(flags, around, made.ToBytes);
        SketchOutput.Write(around, json, made, tally);
    }

    private static void Common(ParseResult flags, CommandEnvironment around, bool json)
    {
        if (flags.GetValue(Sketches) is not [var first, var second])
        {
            throw new UserException("common takes two sketches that `sketch distinct -o FILE` saved");
        }
        SketchSeed? seed = SketchFiles.Seed(flags, around);
        HyperLogLog Read(string path) => SketchFiles.ParseDistinct(path, SketchFiles.Read(path, around), seed);
        SketchOutput.Write(around, json, HyperLogLog.Intersection(Read(first), Read(second)), "common");
    }

    private static void Lines(ParseResult flags, CommandEnvironment around, bool json)
    {
        Tally tally = Input.Feed<LineSink>(flags, around, new LineSink[Input.Workers(1)]);
        SketchOutput.Write(
            around, json,
            w =>
            {
                w.WriteNumber("lines", tally.Lines);
                w.WriteNumber("lines_without_key", tally.Without);
            },
            o => o.WriteLine(tally.Lines));
    }

    private static void Merge(ParseResult flags, CommandEnvironment around, bool json)
    {
        if (flags.GetValue(Sketches) is not [var firstPath, .. var others])
        {
            throw new UserException("merge takes saved sketches, all of the same kind");
        }
        SketchSeed? seed = SketchFiles.Seed(flags, around);
        using IDisposable? alone = SketchFiles.LockIfReplaced(flags, flags.GetValue(Sketches), around);
        byte[] first = SketchFiles.Read(firstPath, around);
        switch (Sketch.KindOf(first))
        {
            case SketchKind.HyperLogLog:
                HyperLogLog distinct = MergeAll((p, b) => SketchFiles.ParseDistinct(p, b, seed), static (a, b) => a.Merge(b));
                Save(flags, around, distinct);
                SketchOutput.Write(around, json, distinct.Estimate(), "distinct");
                break;
            case SketchKind.HeavyHitters:
                HeavyHitters hitters = MergeAll((p, b) => SketchFiles.Parse(p, b, seed, HeavyHitters.Parse), static (a, b) => a.Merge(b));
                Save(flags, around, hitters.ToBytes);
                SketchOutput.Write(around, json, hitters, CountOf(flags));
                break;
            case SketchKind.CountMin:
                CountMinSketch counts = MergeAll(
                    (p, b) => SketchFiles.Parse(p, b, seed, CountMinSketch.Parse), static (a, b) => a.Merge(b));
                Save(flags, around, counts.ToBytes);
                SketchOutput.Write(around, json, counts, []);
                break;
            case SketchKind.Bloom:
                BloomFilter filter = MergeAll((p, b) => SketchFiles.Parse(p, b, seed, BloomFilter.Parse), static (a, b) => a.Merge(b));
                BloomWarnings.IfOftenWrong(around, "the merged filter", filter, DefaultRate);
                Save(flags, around, filter.ToBytes);
                SketchOutput.Write(around, json, filter);
                break;
            default:
                throw new UserException(
                    $"{firstPath} is not a saved sketch{(CorruptSketch.Cause(first) is { } cause ? ": " + cause : "")}");
        }

        // Each file is read only once, because it may be a pipe.
        T MergeAll<T>(Func<string, byte[], T> parse, Action<T, T> merge)
        {
            T all = parse(firstPath, first);
            foreach (string path in others)
            {
                try
                {
                    merge(all, parse(path, SketchFiles.Read(path, around)));
                }
                catch (MergeRefusedException e)
                {
                    throw new UserException($"{path} cannot be merged with {firstPath}: {e.Message}");
                }
            }
            return all;
        }
    }

    // A saved sketch can be queried without reading new keys.
    private static Tally? Read<TSink>(ParseResult flags, CommandEnvironment around, Func<TSink[]> sinks)
        where TSink : struct, Reading.IKeySink =>
        flags.GetValue(From) is { Length: > 0 } && flags.GetValue(Input.Files) is not { Length: > 0 }
            ? null
            : Input.Feed<TSink>(flags, around, sinks()).Checked();

    private static void Save(ParseResult flags, CommandEnvironment around, HyperLogLog sketch)
    {
        if (flags.GetValue(SketchFiles.Redis) && (sketch.Profile == SketchProfile.Keyed || flags.GetValue(SketchFiles.Output) is null))
        {
            throw new UserException(
                "--redis needs -o FILE and cannot be combined with --seed-file: Redis knows only its own hash function");
        }
        Save(flags, around, flags.GetValue(SketchFiles.Redis) ? sketch.ToRedisBytes : sketch.ToBytes);
    }

    private static void Save(ParseResult flags, CommandEnvironment around, Func<byte[]> bytes)
    {
        if (flags.GetValue(SketchFiles.Output) is { } path)
        {
            SketchFiles.Save(path, bytes(), around);
        }
    }
}
