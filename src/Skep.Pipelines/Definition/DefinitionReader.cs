using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using Skep.Api;
using Skep.Pipelines.Measures;
using Skep.Pipelines.Passing;
using Skep.Pipelines.Records;

namespace Skep.Pipelines.Definition;

/// <summary>Reads a pipeline's definition: lines of <c>key = value</c> or <c>key: value</c>.</summary>
public static class DefinitionReader
{
    private const int MaxNameLength = 50;
    private const int MaxTopicLength = 249;
    private const int MaxTasks = 1000;
    private const int DefaultGroups = 100;
    private const int MaxWindowsOfDisorder = 60;
    private const long DefaultUniqueKeys = 10_000_000;
    private const string DefaultMemory = "256m";
    private static readonly TimeSpan ShortestWindow = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxWindow = TimeSpan.FromDays(1);

    // Skep 0.2.0 refuses these.
    private static readonly string[] NewKeys = ["group by", "groups", "time", "disorder"];
    private static readonly string[] OfWindows = ["field", "sketch", "window", "grace", "late", .. NewKeys];
    private static readonly string[] OfPassing = ["select", "unique", "unique error", "unique keys"];
    private static readonly string[] Keys = ["name", "source", "filter", "target", "start", "tasks", "memory", .. OfWindows, .. OfPassing];

    /// <summary>Reads a definition.</summary>
    /// <param name="file">The bytes of the file.</param>
    /// <param name="defaultName">The pipeline's name, if the file has none.</param>
    /// <exception cref="DefinitionException">Something in it is wrong or missing.</exception>
    public static PipelineDefinition Read(ReadOnlyMemory<byte> file, string? defaultName)
    {
        var given = new Dictionary<string, DefinitionLine>(StringComparer.Ordinal);
        foreach (DefinitionLine line in DefinitionLines.Read(file))
        {
            if (!Keys.Contains(line.Key))
            {
                throw Wrong(line, Keys.MinBy(k => EditDistance.Of(k, line.Key)) is { } near && EditDistance.Of(near, line.Key) <= 2
                    ? $"there is no such key; did you mean {near}?"
                    : $"there is no such key; expected one of {string.Join(", ", Keys)}");
            }

            if (given.TryGetValue(line.Key, out DefinitionLine first))
            {
                throw Wrong(line, $"line {first.Number} has this key, too: keep one of them");
            }

            given.Add(line.Key, line);
        }

        PassingRules? passing = PassingOf(given);
        var definition = new PipelineDefinition
        {
            Passing = passing,
            Name = NameOf(given, defaultName),
            Source = Needed(given, "source", "the topic to read, for instance source = requests", Topic),
            Sketch = passing is not null ? MeasureChoice.Parse("count") : Needed(
                given, "sketch", "what to count: sketch = distinct, sketch = top 10 or sketch = count. To pass records on: select = *",
                MeasureChoice.Parse),
            Window = passing is not null ? ShortestWindow : Needed(
                given, "window", "the length of a window, for instance window = 1m",
                static v => Time(v, ShortestWindow, MaxWindow)),
            Target = Needed(given, "target", "the topic for the results, for instance target = visitors", Topic),
            Filter = Optional(given, "filter", static v => v.Length == 0 ? null : RecordFilter.Parse(v), null),
            Field = Optional(given, "field", static v => v.Length == 0 ? null : new JsonPath(v), (JsonPath?)null),
            Start = Optional(given, "start", static v => v, "beginning"),
            Grace = Optional(given, "grace", static v => Time(v, ShortestWindow, TimeSpan.FromHours(1)), TimeSpan.FromSeconds(10)),
            Tasks = Optional(given, "tasks", static v => Count(v, MaxTasks), 1),
            GroupBy = Optional(given, "group by", static v => v.Length == 0 ? null : Grouping.Parse(v), null),
            Time = Optional(given, "time", static v => v.Length == 0 ? null : JsonPath.ParseStrictly(v), (JsonPath?)null),
            Disorder = Optional(given, "disorder", static v => Time(v, TimeSpan.Zero, MaxWindow), TimeSpan.Zero),
            IncludesLate = Optional(given, "late", IncludesLate, false),
            HasNewKeys = NewKeys.Any(given.ContainsKey),
            Revision = (BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(file.Span)) & long.MaxValue) | 1,
            MemoryBytes = Optional(given, "memory", ByteSizes.Parse, ByteSizes.Parse(DefaultMemory)),
        };
        Check(definition, given);
        int limit = definition.Sketch.MaxGroups;
        return definition.GroupBy is null
            ? definition
            : definition with { MaxGroups = Optional(given, "groups", v => Count(v, limit), Math.Min(DefaultGroups, limit)) };
    }

    private static PassingRules? PassingOf(Dictionary<string, DefinitionLine> given)
    {
        if (!OfPassing.Any(given.ContainsKey))
        {
            return null;
        }

        if (OfWindows.FirstOrDefault(given.ContainsKey) is { } ofWindows)
        {
            throw Wrong(given[ofWindows], $"is for aggregations, and {OfPassing.First(given.ContainsKey)} passes records on: keep one");
        }

        Selection select = Needed(given, "select", "the fields to pass on, or select = * for whole records", Selection.Parse);
        if (OfPassing.Count(given.ContainsKey) == 1)
        {
            return new(select, Unique: null);
        }

        const string Error = "the share of new values that may be dropped as repeats, for instance unique error = 0.1%";
        return new(select, new(
            Needed(given, "unique", "the field whose repeats are dropped, for instance unique = url", JsonPath.ParseStrictly),
            Needed(given, "unique error", Error, PassingKeys.ErrorRate),
            Optional(given, "unique keys", PassingKeys.Count, DefaultUniqueKeys)));
    }

    private static bool IncludesLate(string value) => value.ToLowerInvariant() switch
    {
        "skip" => false,
        "include" => true,
        _ => throw new FormatException("expected skip, or include to count late records in the earliest open window"),
    };

    // Settings that are valid alone, but not together.
    private static void Check(PipelineDefinition definition, Dictionary<string, DefinitionLine> given)
    {
        if (definition.Source == definition.Target)
        {
            throw Wrong(given["target"], "is also the source: results would be counted again; choose another topic");
        }

        if (definition is { Passing.Unique: not null, Tasks: > 1 })
        {
            throw Wrong(given["tasks"], "a task knows only the values that it has seen itself, so unique needs tasks = 1");
        }

        if (definition.Sketch.IsNumeric && definition.Field is null)
        {
            throw Wrong(given["sketch"], "needs a field with numbers: specify one, for instance field = price");
        }

        if (definition.GroupBy is null && given.TryGetValue("groups", out DefinitionLine groups))
        {
            throw Wrong(groups, "limits the number of groups, but there are none: specify their field, for instance group by = path");
        }

        if (definition.Disorder > definition.Window * MaxWindowsOfDisorder)
        {
            throw Wrong(given["disorder"], $"expected at most {MaxWindowsOfDisorder} windows: lower it, or choose a longer window");
        }
    }

    private static string NameOf(Dictionary<string, DefinitionLine> given, string? defaultName)
    {
        string name = given.TryGetValue("name", out DefinitionLine line) ? line.Value : defaultName ?? "";
        bool isValid = name.Length is > 0 and <= MaxNameLength && char.IsAsciiLetterOrDigit(name[^1])
            && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');
        return isValid ? name : throw new DefinitionException(
            $"{(line.Number > 0 ? $"line {line.Number}: " : "")}\"{name}\" is not a valid pipeline name: expected at most "
            + $"{MaxNameLength} letters, digits, - and _, with a letter or digit at the end; set one with name = visitors");
    }

    private static T Needed<T>(Dictionary<string, DefinitionLine> given, string key, string what, Func<string, T> read) =>
        given.TryGetValue(key, out DefinitionLine line) && line.Value.Length > 0
            ? Read(line, read)
            : throw new DefinitionException($"{(line.Number > 0 ? $"line {line.Number}: " : "")}{key} is missing: specify {what}");

    [return: NotNullIfNotNull(nameof(otherwise))]
    private static T? Optional<T>(Dictionary<string, DefinitionLine> given, string key, Func<string, T> read, T? otherwise) =>
        given.TryGetValue(key, out DefinitionLine line) ? Read(line, read)! : otherwise;

    private static T Read<T>(DefinitionLine line, Func<string, T> read)
    {
        try
        {
            return read(line.Value);
        }
        catch (FormatException e)
        {
            throw Wrong(line, e.Message);
        }
    }

    private static DefinitionException Wrong(DefinitionLine line, string what) =>
        new($"line {line.Number}: {line.Key} = {line.Value}: {what}");

    private static string Topic(string name) =>
        name.Length <= MaxTopicLength && name is not ("." or "..")
            && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_')
            ? name
            : throw new FormatException($"a topic has at most {MaxTopicLength} letters, digits, dots, - and _");

    // Users write "1 m" as well as "1m".
    private static TimeSpan Time(string text, TimeSpan min, TimeSpan max) =>
        GoDuration.TryParse(text.Replace(" ", "", StringComparison.Ordinal), out Google.Protobuf.WellKnownTypes.Duration? time)
            && time.ToTimeSpan() is var span && span >= min && span <= max && span.Ticks % TimeSpan.TicksPerMillisecond == 0
            ? span
            : throw new FormatException(
                $"expected a duration from {GoDuration.Format(min)} to {GoDuration.Format(max)}, such as 30s, 1m or 1h30m");

    private static int Count(string text, int max) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int count) && count > 0 && count <= max
            ? count
            : throw new FormatException($"expected a number from 1 to {max}");
}
