using System.CommandLine;
using System.CommandLine.Parsing;

namespace Skep.Bench.Commands;

/// <summary>The kinds of flags and arguments that several benchmarks have.</summary>
internal static class Inputs
{
    /// <summary>A whole number, which may also follow a mode.</summary>
    public static Option<int> Flag(string name, string description, int otherwise, int min = 1, int max = int.MaxValue) => new(name)
    {
        Description = description,
        Recursive = true,
        DefaultValueFactory = _ => otherwise,
        CustomParser = result => ParseNumber(result, name, min, max),
    };

    /// <summary>An optional positive whole number.</summary>
    public static Argument<int> Number(string name, string description, int otherwise) => new(name)
    {
        Description = description,
        DefaultValueFactory = _ => otherwise,
        CustomParser = result => ParseNumber(result, name, 1, int.MaxValue),
    };

    public static Option<string?> BinariesFlag() => new("--bin")
    {
        Description = "The directory with swarmd, in place of $SKEP_BIN or bin/",
    };

    public static Argument<string> DiskDirectory() => new("directory")
    {
        Description = "A directory on the disk to measure",
        DefaultValueFactory = static _ => Path.GetTempPath(),
        CustomParser = static result =>
        {
            string text = result.Tokens[0].Value;
            if (text.StartsWith('-'))
            {
                result.AddError($"expected a directory, not the unknown flag {text}");
            }
            return text;
        },
    };

    private static int ParseNumber(ArgumentResult result, string name, int min, int max)
    {
        string text = result.Tokens[0].Value;
        if (!int.TryParse(text, out int value) || value < min || value > max)
        {
            string range = max == int.MaxValue ? $"of at least {min}" : $"from {min} to {max}";
            result.AddError($"{name} takes a whole number {range}, not \"{text}\"");
        }
        return value;
    }
}
