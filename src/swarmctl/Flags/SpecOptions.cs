using System.Collections.Concurrent;
using System.CommandLine;
using System.CommandLine.Parsing;
using Skep.Specs.Flags;
using Swarmctl.Connection;

namespace Swarmctl.Flags;

/// <summary>Connects the flags that <c>Skep.Specs</c> defines to the command-line parser.</summary>
internal static class SpecOptions
{
    private static readonly ConcurrentDictionary<Flag, Option> Options = new(ReferenceEqualityComparer.Instance);

    /// <summary>The parser's option for each flag.</summary>
    public static IEnumerable<Option> Of(params IEnumerable<Flag> flags) => flags.Select(flag => Options.GetOrAdd(flag, Make));

    /// <summary>The flags that the user gave to this command.</summary>
    public static GivenFlags ReadFlags(this Session s)
    {
        var flags = new GivenFlags { Variable = s.Around.Variable, Warn = s.Around.Warn };
        foreach (OptionResult given in s.Flags.CommandResult.Children.OfType<OptionResult>().Where(r => !r.Implicit))
        {
            flags.Add(given.Option.Name, given.Tokens.Select(t => t.Value).DefaultIfEmpty("true"));
        }
        return flags;
    }

    private static Option Make(Flag flag)
    {
        Option option = flag.Kind switch
        {
            FlagKind.Switch => new Option<bool>(flag.Name) { Description = flag.Description },
            FlagKind.Count => CommonFlags.Count(flag.Name, flag.Description),
            FlagKind.Number => CommonFlags.Integer(flag.Name, flag.Description),
            FlagKind.Text => CommonFlags.Text(flag.Name, flag.Description, flag.ValueName!),

            // SwarmKit declares these as strings; Docker allows them to be repeated.
            _ when flag.ValueName == "string" => new Option<string>(flag.Name)
            {
                Description = flag.Description,
                HelpName = flag.ValueName,
                Arity = ArgumentArity.OneOrMore,
                CustomParser = result => result.Tokens[^1].Value,
            },
            _ => CommonFlags.List(flag.Name, flag.Description, flag.ValueName!),
        };
        if (flag.OtherName is { } alias)
        {
            option.Aliases.Add(alias);
        }
        return option;
    }
}
