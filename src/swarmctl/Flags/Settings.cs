using System.CommandLine;
using Skep.Specs.Notations;
using Swarmctl.Connection;

namespace Swarmctl.Flags;

/// <summary>Reads the values of flags.</summary>
internal static class Settings
{
    /// <summary>The flag's value, or <paramref name="present"/> if the flag was not given.</summary>
    public static string Text(this Session s, Option<string> flag, string present) => s.Has(flag) ? s.Flags.GetValue(flag) ?? "" : present;

    /// <summary>Parses the flag's value, which is empty if the flag was not given.</summary>
    public static T Parse<T>(this Session s, Option<string> flag, Func<string, T> parse) =>
        Parse(s.Flags.GetValue(flag) ?? "", flag.Name, parse);

    /// <exception cref="UserException">The text does not follow the notation.</exception>
    public static T Parse<T>(string text, string flag, Func<string, T> parse)
    {
        try
        {
            return parse(text);
        }
        catch (NotationException e)
        {
            throw new UserException(e.MessageFor(flag));
        }
    }
}
