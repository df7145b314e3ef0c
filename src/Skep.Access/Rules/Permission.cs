using Skep.V1;

namespace Skep.Access.Rules;

/// <summary>A role or an additional permission that a grant may include.</summary>
/// <param name="Name">Its name in errors.</param>
/// <param name="IsIn">Whether a grant has it.</param>
internal sealed record Permission(string Name, Func<Grant, bool> IsIn)
{
    public static readonly Permission View = new("the role viewer", static g => g.Role >= Grant.Types.Role.Viewer);
    public static readonly Permission Operate = new("the role operator", static g => g.Role >= Grant.Types.Role.Operator);
    public static readonly Permission Administer = new("the role administrator", static g => g.Role == Grant.Types.Role.Administrator);
    public static readonly Permission Shell = new("the permission shell", static g => g.Shell);
    public static readonly Permission Screens = new("the permission screens", static g => g.Screens);
    public static readonly Permission Secrets = new("the permission secrets", static g => g.Secrets);
}
