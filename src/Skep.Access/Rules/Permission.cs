using Skep.V1;

namespace Skep.Access.Rules;

/// <summary>A role or an additional permission that a grant may include.</summary>
/// <param name="Name">Its name in errors.</param>
/// <param name="IsIn">Whether a grant has it.</param>
internal sealed record Permission(string Name, Func<Grant, bool> IsIn)
{
    public static readonly Permission View = new("the viewer role", static g => g.Role >= Grant.Types.Role.Viewer);
    public static readonly Permission Operate = new("the operator role", static g => g.Role >= Grant.Types.Role.Operator);
    public static readonly Permission Administer = new("the administrator role", static g => g.Role == Grant.Types.Role.Administrator);
    public static readonly Permission Shell = new("the shell permission", static g => g.Shell);
    public static readonly Permission Screens = new("the screens permission", static g => g.Screens);
    public static readonly Permission Secrets = new("the secrets permission", static g => g.Secrets);
}
