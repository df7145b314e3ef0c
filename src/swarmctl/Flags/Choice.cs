using System.CommandLine;
using Skep.Specs.Notations;
using Swarmctl.Connection;

namespace Swarmctl.Flags;

/// <summary>A flag that accepts one of a few words.</summary>
internal static class Choice
{
    /// <exception cref="UserException">The value is not one of the words.</exception>
    public static string Of(Session s, Option<string> option, params string[] words) =>
        s.Parse(option, text => Scalars.ParseChoice(text, words));
}
