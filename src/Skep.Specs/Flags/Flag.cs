namespace Skep.Specs.Flags;

/// <summary>What a flag accepts.</summary>
public enum FlagKind
{
    /// <summary>One string. If the flag is repeated, the last value is used.</summary>
    Text,

    /// <summary>Strings; the flag may be repeated.</summary>
    List,

    /// <summary>No value, or a boolean after <c>=</c>.</summary>
    Switch,

    /// <summary>A whole number that is not negative.</summary>
    Count,

    /// <summary>A whole number.</summary>
    Number,
}

/// <summary>The definition of a flag that sets part of a spec, independent of any command-line parser.</summary>
/// <param name="ValueName">What the help calls the value; null for a switch.</param>
public sealed record Flag(string Name, FlagKind Kind, string Description, string? ValueName)
{
    /// <summary>A second name, usually Docker's.</summary>
    public string? OtherName { get; init; }

    /// <summary>The accepted keywords; empty if the value is not a keyword.</summary>
    public IReadOnlyList<string> Choices { get; init; } = [];

    /// <summary>Defines a flag with one string.</summary>
    public static Flag Text(string name, string description, string value = "string") => new(name, FlagKind.Text, description, value);

    /// <summary>Defines a flag that may be repeated.</summary>
    public static Flag List(string name, string description, string value = "strings") => new(name, FlagKind.List, description, value);

    internal static Flag Switch(string name, string description) => new(name, FlagKind.Switch, description, null);

    internal static Flag Count(string name, string description) => new(name, FlagKind.Count, description, "uint");

    internal static Flag Number(string name, string description) => new(name, FlagKind.Number, description, "int");

    internal Flag Alias(string name) => this with { OtherName = name };

    internal Flag OneOf(params string[] choices) => this with { Choices = choices };
}

/// <summary>A flag has an invalid value, or conflicts with another flag. The message is complete.</summary>
/// <param name="flag">The flag; null if the error concerns the command line as a whole.</param>
public sealed class FlagException(Flag? flag, string message) : Exception(message)
{
    /// <summary>The flag; null if the error concerns the command line as a whole.</summary>
    public Flag? Flag => flag;
}
