using Skep.Api;

namespace Skep.Specs;

/// <summary>The names of shares. A name is a path, like a role in Mesos: <c>eng/web</c> is a child of <c>eng</c>.</summary>
public static class RolePaths
{
    /// <summary>The label by which a service names its role.</summary>
    public const string Label = "skep.role";

    /// <summary>The role of services that name none.</summary>
    public const string None = "";

    /// <summary>The role of frameworks that name none.</summary>
    public const string OfFrameworks = "*";

    private const int Longest = 255;
    private const int MaxParts = 8;

    /// <summary>The role above a role; null for one at the top.</summary>
    public static string? ParentOf(string role) => role.LastIndexOf('/') is > 0 and int slash ? role[..slash] : null;

    /// <summary>Whether a share equals another one, or is a descendant of it.</summary>
    public static bool IsWithin(string role, string other) =>
        role.StartsWith(other, StringComparison.Ordinal) && (role.Length == other.Length || role[other.Length] == '/');

    /// <summary>What is wrong with a name; null if nothing is.</summary>
    public static string? Fault(string role) => role == OfFrameworks || IsPath(role)
        ? null
        : $"'{UserText.Short(role)}' is not a valid share name: expected a word such as team-a, or up to {MaxParts} words separated by "
            + $"slashes, in at most {Longest} characters. A word has no whitespace, does not start with -, and is not ., .. or *";

    private static bool IsPath(ReadOnlySpan<char> role)
    {
        if (role.Length > Longest || role.Count('/') >= MaxParts)
        {
            return false;
        }
        foreach (char c in role)
        {
            if (char.IsWhiteSpace(c) || char.IsControl(c) || c == '\\')
            {
                return false;
            }
        }
        foreach (Range part in role.Split('/'))
        {
            if (role[part] is "" or "." or ".." or "*" or ['-', ..])
            {
                return false;
            }
        }
        return true;
    }
}
