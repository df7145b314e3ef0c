using Skep.Access.Rules;
using Skep.Specs;
using Skep.V1;

namespace Skep.Offers.Core;

/// <summary>Who makes a request, and what that allows.</summary>
/// <param name="Person">The user who has logged in; null if the loopback requires no login.</param>
internal sealed record Caller(Person? Person)
{
    public static readonly Caller Local = new((Person?)null);

    public string Name => Person?.Name ?? "";

    public bool IsOperator => Person is not null && Has(Grant.Types.Role.Operator, static label => label.Length == 0);

    public bool SeesAll => Has(Grant.Types.Role.Viewer, static label => label.Length == 0);

    public bool SeesSome => Has(Grant.Types.Role.Viewer, CoversSome);

    /// <summary>The console requires the same for a service with a user of the host, its directories, or capabilities.</summary>
    public bool MayReachHost => Has(Grant.Types.Role.Administrator, static label => label.Length == 0);

    public bool MayUse(string role) => Has(Grant.Types.Role.Operator, label => ShareGrants.Covers(label, role));

    public bool Sees(string role) => Has(Grant.Types.Role.Viewer, label => ShareGrants.Covers(label, role));

    /// <exception cref="CallRefusedException">The user was not given one of the roles.</exception>
    public void RequireRoles(IEnumerable<string> roles)
    {
        if (roles.FirstOrDefault(role => !MayUse(role)) is { } role)
        {
            throw new CallRefusedException(
                401, $"{Name} may not use the role {role}: swarmctl user role {Name} operator --label '{RolePaths.Label}={role}'");
        }
        if (!Has(Grant.Types.Role.Operator, CoversSome))
        {
            throw new CallRefusedException(401, $"{Name} may not use any role: see swarmctl user role --help");
        }
    }

    private static bool CoversSome(string label) => label.Length == 0 || label.Split('=')[0] == RolePaths.Label;

    private bool Has(Grant.Types.Role min, Func<string, bool> isFor) =>
        Person?.Grants.Any(g => g.Role >= min && isFor(g.Label)) != false;
}

/// <summary>A request fails with an HTTP status and one line of text.</summary>
internal sealed class CallRefusedException(int status, string message) : Exception(message)
{
    public int Status => status;
}
