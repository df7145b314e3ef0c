using System.CommandLine;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Sketches.Reading;

namespace Swarmctl.Sketches;

/// <summary>Reads keys from files or standard input, and decides which part of each line is the key.</summary>
internal static class Input
{
    public static readonly Argument<string[]> Files = CommandFactory.Words("FILE");

    public static readonly Option<string> Csv = new("--csv")
    {
        Description = "Read the keys from a CSV column: its number (from 1) or its header name",
        HelpName = "string",
    };
    public static readonly Option<string> Delimiter = new("--delimiter")
    {
        Description = "Column delimiter, \"tab\" for a tab (default: detect comma, semicolon or tab)",
        HelpName = "string",
    };
    public static readonly Option<string> Json = new("--json")
    {
        Description =
            "Read the keys from a JSON field; objects may be one per line, in an array or indented (a.b is a field of that name, "
            + "or field b of object a)",
        HelpName = "string",
    };

    // With more workers, the disk or the memory is the limit.
    private const int MaxWorkers = 16;

    public static Symbol[] All => [Files, Csv, Delimiter, Json];

    /// <summary>How many workers to use if each needs this much memory.</summary>
    public static int Workers(long bytesEach) =>
        (int)Math.Clamp(12_000_000 / Math.Max(1, bytesEach), 1, Math.Min(MaxWorkers, Environment.ProcessorCount));

    /// <summary>Passes every key to the sinks; each sink is used by one thread only.</summary>
    /// <param name="flags">The flags that name the files and the keys in them.</param>
    /// <param name="around">Holds standard input.</param>
    /// <param name="sinks">The receivers of the keys.</param>
    /// <param name="pause">
    /// If given, there must be one sink, which gets the keys in order and without delay; this action is called before each wait for more
    /// input.
    /// </param>
    public static Tally Feed<TSink>(ParseResult flags, CommandEnvironment around, IReadOnlyList<TSink> sinks, Action? pause = null)
        where TSink : struct, IKeySink
    {
        if (flags.GetValue(Csv) is not null && flags.GetValue(Json) is not null)
        {
            throw new UserException("--csv and --json cannot be combined");
        }
        string[] names = flags.GetValue(Files) is { Length: > 0 } given ? given : ["-"];
        var tally = new Tally();
        foreach (string name in names)
        {
            using var file = InputFile.Open(name, around, live: pause is not null);
            try
            {
                // One file at a time, because the column may be at another place in each.
                BufferConsumer[] consumers = Consumers(flags, file, sinks, out bool lines);
                using (var progress = new Progress(around.Error, around.ErrorIsTerminal(), file.LengthBytes))
                {
                    if (pause is null)
                    {
                        file.Feed(new Feeder(consumers, progress), lines);
                    }
                    else
                    {
                        file.FeedInOrder(consumers[0], progress, pause);
                    }
                }
                tally.Add(consumers);
            }
            catch (UserException e) when (name != "-")
            {
                throw new UserException($"{name}: {e.Message}");
            }
        }
        return tally;
    }

    private static BufferConsumer[] Consumers<TSink>(ParseResult flags, InputFile file, IReadOnlyList<TSink> sinks, out bool lines)
        where TSink : struct, IKeySink
    {
        lines = false;
        if (flags.GetValue(Csv) is { } column)
        {
            byte? given = flags.GetValue(Delimiter) is { } text ? ReadDelimiter(text) : null;
            CsvField field = CsvHeader.Find(file, column, given, out byte delimiter);
            return [.. sinks.Select(s => new RecordConsumer<CsvRecords, CsvField, TSink>(new CsvRecords(delimiter), field, s))];
        }
        if (flags.GetValue(Json) is { } path)
        {
            var field = new JsonField(path);
            if (JsonRecords.Suits(file))
            {
                return [.. sinks.Select(s => new RecordConsumer<JsonRecords, JsonField, TSink>(default, field, s))];
            }
            lines = true;
            return [.. sinks.Select(s => new LineConsumer<JsonField, TSink>(field, s))];
        }
        lines = true;
        return [.. sinks.Select(static s => new LineConsumer<WholeLine, TSink>(default, s))];
    }

    private static byte ReadDelimiter(string text) => text switch
    {
        "tab" or "\\t" => (byte)'\t',
        [var one] when one < 128 && one is not ('"' or '\n' or '\r') => (byte)one,
        _ => throw new UserException($"invalid argument \"{text}\" for --delimiter: expected one character, or tab"),
    };
}
