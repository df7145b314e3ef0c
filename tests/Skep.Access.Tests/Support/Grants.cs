using Skep.V1;

namespace Skep.Access.Tests.Support;

internal static class Grants
{
    /// <summary>Reads words such as "operator+shell for team=a".</summary>
    public static Grant Parse(string text)
    {
        string[] parts = text.Split(" for "), words = parts[0].Split('+');
        return new Grant
        {
            Role = Enum.Parse<Grant.Types.Role>(words[0], ignoreCase: true),
            Label = parts.ElementAtOrDefault(1) ?? "",
            Shell = words.Contains("shell"),
            Screens = words.Contains("screens"),
            Secrets = words.Contains("secrets"),
        };
    }
}
