using System.Text.RegularExpressions;
using Skep.V1;

namespace Skep.WebConsole.OpenId;

/// <summary>The role that the members of a provider's group get.</summary>
public sealed partial record GroupRole(string Group, Grant Grant)
{
    /// <summary>Reads <c>GROUP:ROLE[+shell][+screens][+secrets][:KEY=VALUE]</c>; null if the text is invalid.</summary>
    public static GroupRole? Parse(string text) => Notation().Match(text) is { Success: true, Groups: var parts }
        ? new(parts["group"].Value, new()
        {
            Role = Enum.Parse<Grant.Types.Role>(parts["role"].Value, ignoreCase: true),
            Label = parts["label"].Value,
            Shell = parts["shell"].Success,
            Screens = parts["screens"].Success,
            Secrets = parts["secrets"].Success,
        })
        : null;

    /// <summary>The grants of a member of these groups: for each label the highest role, with all permissions.</summary>
    internal static IEnumerable<Grant> GrantsOf(IEnumerable<GroupRole> roles, IReadOnlySet<string> groups) =>
        from role in roles
        where groups.Contains(role.Group)
        group role.Grant by role.Grant.Label into same
        select new Grant
        {
            Label = same.Key,
            Role = same.Max(static g => g.Role),
            Shell = same.Any(static g => g.Shell),
            Screens = same.Any(static g => g.Screens),
            Secrets = same.Any(static g => g.Secrets),
        };

    // A comma after a role would be an attempt at a list, which must not become one group or label.
    [GeneratedRegex(
        @"^(?>(?<group>.+?):(?<role>viewer|operator|administrator)\b)(\+((?<shell>shell)|(?<screens>screens)|(?<secrets>secrets)))*"
        + @"(:(?<label>[^=,\s]{1,128}=[^,\s]{0,127}))?\z")]
    private static partial Regex Notation();
}
