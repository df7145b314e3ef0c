using Skep.Api;

namespace Skep.Specs;

/// <summary>The names of the roles that share a cluster. A name is a path, as in Mesos: <c>eng/web</c> lies below <c>eng</c>.</summary>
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

    /// <summary>Whether a role is another one, or lies below it.</summary>
    public static bool IsWithin(string role, string other) =>
        role.StartsWith(other, StringComparison.Ordinal) && (role.Length == other.Length || role[other.Length] == '/');

    /// <summary>What is wrong with a name; null if nothing is.</summary>
    public static string? Fault(string role) => role == OfFrameworks || IsPath(role)
        ? null
        : $"'{UserText.Short(role)}' is no name of a role: expected a word such as team-a, or up to {MaxParts} of them with slashes "
            + $"between, in at most {Longest} characters. A word has no white space, does not begin with -, and is not ., .. or *";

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
