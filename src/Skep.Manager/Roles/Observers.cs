using Docker.Swarmkit.V1;
using Skep.Store.Members;

namespace Skep.Manager.Roles;

/// <summary>
/// Managers that observe coordination: they hold all of its data and serve its clients, but do not vote on it. So more servers make no
/// write slower. A label of the node says so, which any client of the control API can set. No other service has observers.
/// </summary>
internal static class Observers
{
    private const string Group = "coordination";
    private const string Label = "skep.coordination";
    private const string Observer = "observer";

    /// <summary>
    /// Whether a member only observes a service's group. The label counts for as long as another manager that is to stay has none:
    /// somebody must vote.
    /// </summary>
    public static bool Has(string group, ulong memberId, MembersView managers, IReadOnlyCollection<Node> nodes) =>
        group == Group && IsLabelled(memberId, nodes)
            && managers.Voters.Any(v => RoleStep.IsWanted(v, nodes) && !IsLabelled(v.Id, nodes));

    private static bool IsLabelled(ulong memberId, IReadOnlyCollection<Node> nodes) => nodes.Any(n =>
        n.Spec?.Annotations?.Labels is { } labels && labels.TryGetValue(Label, out string? reported)
            && reported == Observer && MemberIds.IsOf(memberId, n.Id));
}
