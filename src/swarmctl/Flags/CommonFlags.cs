using System.CommandLine;
using System.CommandLine.Parsing;
using Skep.Specs.Notations;
using Swarmctl.Connection;
using Duration = Google.Protobuf.WellKnownTypes.Duration;

namespace Swarmctl.Flags;

/// <summary>Flags that several commands share, and methods that read their values.</summary>
internal static class CommonFlags
{
    public static Option<bool> Quiet(string description) => new("--quiet", "-q") { Description = description };

    public static Option<bool> AllTasks() => new("--all", "-a") { Description = "Show all tasks (default shows just running)" };

    public static Option<string> Text(string name, string description, string help = "string") =>
        new(name) { Description = description, HelpName = help };

    public static Option<string[]> List(string name, string description, string help = "strings") =>
        new(name) { Description = description, HelpName = help, Arity = ArgumentArity.OneOrMore };

    /// <summary>The labels of a new object.</summary>
    public static Option<string[]> NewLabel() => List("--label", "Label (key=value)").Alias("-l");

    /// <summary>Gives the flag a second name.</summary>
    public static Option<T> Alias<T>(this Option<T> flag, string name)
    {
        flag.Aliases.Add(name);
        return flag;
    }

    public static Option<ulong> Count(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "uint",
        CustomParser = result => Number(result, name, Scalars.ParseCount),
    };

    public static Option<long> Integer(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "int",
        CustomParser = result => Number(result, name, Scalars.ParseInteger),
    };

    /// <summary>The values of a list flag. Each occurrence may contain several, separated by commas and quoted as in CSV.</summary>
    public static List<string> Values(this Session s, Option<string[]> flag) =>
        [.. (s.Flags.GetValue(flag) ?? []).SelectMany(given => Settings.Parse(given, flag.Name, CsvLine.Split))];

    /// <summary>The <c>key=value</c> pairs of a list flag.</summary>
    public static Dictionary<string, string> Labels(this Session s, Option<string[]> flag, string? bareKey = null) =>
        (s.Flags.GetValue(flag) ?? []).Select(pair => pair == bareKey ? pair + "=" : pair)
        .SelectMany(given => Settings.Parse(given, flag.Name, PairList.ParseLabels))
        .GroupBy(label => label.Key).ToDictionary(same => same.Key, same => same.Last().Value);

    /// <exception cref="UserException">The flag's value is not a duration.</exception>
    public static Duration Duration(Session s, Option<string> option) => s.Parse(option, Scalars.ParseDuration);

    private static T Number<T>(ArgumentResult result, string name, Func<string, T> parse)
        where T : struct
    {
        try
        {
            return parse(result.Tokens[^1].Value);
        }
        catch (NotationException e)
        {
            result.AddError(e.MessageFor(name));
            return default;
        }
    }
}
