using Skep.V1;

namespace Skep.Api;

/// <summary>Puts a role in the console into words.</summary>
public static class GrantText
{
    /// <summary>All roles of a user.</summary>
    public static string Of(Person person) => person.Grants.Count == 0 ? "no role" : string.Join(", ", person.Grants.Select(Of));

    /// <summary>For example "operator+shell for team=shop".</summary>
    public static string Of(Grant grant) => string.Concat(
        grant.Role.ToString().ToLowerInvariant(),
        grant.Shell ? "+shell" : "",
        grant.Screens ? "+screens" : "",
        grant.Secrets ? "+secrets" : "",
        grant.Label.Length > 0 ? $" for {grant.Label}" : "");
}
