using System.Text.RegularExpressions;
using Skep.Api;

namespace Skep.Specs.Notations;

/// <summary>A rule of the device cgroup, such as <c>c 188:* rwm</c>.</summary>
public static partial class DeviceRuleSyntax
{
    /// <exception cref="NotationException">The text is not a rule.</exception>
    public static string Parse(string text) => Rule().IsMatch(text)
        ? text
        : throw new NotationException(UserText.Short(text), "expected TYPE MAJOR:MINOR ACCESS, such as c 188:* rwm");

    [GeneratedRegex(@"^[abc] ([0-9]{1,7}|\*):([0-9]{1,7}|\*) [rwm]{1,3}\z")]
    private static partial Regex Rule();
}
