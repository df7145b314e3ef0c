using Docker.Swarmkit.V1;
using Skep.Store.Members;

namespace Skep.Manager.Roles;

/// <summary>
/// Coordination observers: managers that hold all of its data and serve its clients but do not vote, so adding them does not slow down
/// writes. A node label selects them, and any control API client can set it. No other service has observers.
/// </summary>
internal static class Observers
{
    private const string Group = "coordination";
    private const string Label = "skep.coordination";
    private const string Observer = "observer";

    /// <summary>
    /// Whether a member is an observer of a service group. The label applies only while another remaining manager lacks it, because the
    /// group needs a voter.
    /// </summary>
    public static bool Has(string group, ulong memberId, MembersView managers, IReadOnlyCollection<Node> nodes) =>
        group == Group && IsLabelled(memberId, nodes)
            && managers.Voters.Any(v => RoleStep.IsWanted(v, nodes) && !IsLabelled(v.Id, nodes));

    private static bool IsLabelled(ulong memberId, IReadOnlyCollection<Node> nodes) => nodes.Any(n =>
        n.Spec?.Annotations?.Labels is { } labels && labels.TryGetValue(Label, out string? reported)
            && reported == Observer && MemberIds.IsOf(memberId, n.Id));
}
