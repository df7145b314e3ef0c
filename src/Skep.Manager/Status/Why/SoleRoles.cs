using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>Finds the nodes that the cluster cannot spare, whatever tasks they have. Pure.</summary>
internal static class SoleRoles
{
    private static readonly (string Name, Func<Node, bool> Has)[] Roles =
    [
        ("manager", static node => node.Role == NodeRole.Manager),
        ("router", RouterLabel.IsRouter),
        ("broker", static node => node.Description?.Engine?.Labels.ContainsKey(StreamsLabel.OfNode) == true),
    ];

    public static IEnumerable<SoleRole> Find(IReadOnlyList<Node> nodes) =>
        from role in Roles
        let holders = nodes.Where(node => role.Has(node) && !LostTasks.IsDown(node)).Take(2).ToList()
        where holders.Count == 1
        select new SoleRole { Role = role.Name, NodeId = holders[0].Id, NodeName = NodeNames.Of(holders[0]) };
}
