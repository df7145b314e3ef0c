using System.CommandLine;
using System.Globalization;

namespace Skep.Node;

/// <summary>Creates swarmd's flags in a consistent style.</summary>
public static class Flag
{
    /// <summary>A flag that takes a string.</summary>
    public static Option<string> Text(string name, string description, string? value = null, params string[] aliases) =>
        Describe(new Option<string>(name, aliases), description, value);

    /// <summary>A flag that takes the path of a file or directory.</summary>
    public static Option<string> FilePath(string name, string description, string? value = null, params string[] aliases) =>
        Describe(new FilePathOption(name, aliases), description, value);

    /// <summary>A boolean flag.</summary>
    public static Option<bool> Switch(string name, string description, params string[] aliases) =>
        new(name, aliases) { Description = description };

    /// <summary>Whether a flag's value is a path, and so depends on the working directory.</summary>
    public static bool IsFilePath(Option flag) => flag is FilePathOption;

    /// <summary>A flag that takes a whole number.</summary>
    public static Option<int?> Count(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "uint",
        CustomParser = result =>
        {
            string text = result.Tokens[^1].Value;
            if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int count))
            {
                result.AddError($"invalid argument \"{text}\" for {name}: expected a whole number");
            }
            return count;
        },
    };

    /// <summary>Rejects flags that are set without a flag they depend on.</summary>
    /// <exception cref="NodeStartException">One of them is.</exception>
    internal static void Need(ParseResult flags, Option<string> needed, string advice, params Option[] dependents)
    {
        bool IsSet(Option flag) => flag is Option<bool> on ? flags.GetValue(on) : flags.GetResult(flag) is { Implicit: false };
        if (flags.GetValue(needed) is null && Array.Find(dependents, IsSet) is { } lone)
        {
            throw new NodeStartException($"{lone.Name} needs {needed.Name}: {advice}");
        }
    }

    private static Option<string> Describe(Option<string> flag, string description, string? value)
    {
        (flag.Description, flag.HelpName, flag.DefaultValueFactory) = (description, "string", value is null ? null : _ => value);
        return flag;
    }

    private sealed class FilePathOption(string name, string[] aliases) : Option<string>(name, aliases);
}
