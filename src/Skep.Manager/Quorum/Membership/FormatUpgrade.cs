using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Store.Format;

namespace Skep.Manager.Membership;

/// <summary>Keeps the store's latest format away from managers that cannot read it.</summary>
internal static class FormatUpgrade
{
    /// <summary>Why the store cannot switch yet; null if it can.</summary>
    public static string? WhyNotYet(IEnumerable<Node> nodes, IManagerMembers members)
    {
        foreach (Node node in nodes.Where(static n => n.Role == NodeRole.Manager || n.Spec?.DesiredRole == NodeRole.Manager))
        {
            // A manager that is down may have been downgraded since it last registered.
            if (node.Status?.State != NodeStatus.Types.State.Ready
                || members.Find(node.Id)?.Reachability != RaftMemberStatus.Types.Reachability.Reachable)
            {
                return $"manager {NodeNames.Of(node)} is not up, so its version is unknown: start it and wait until it is READY, "
                    + "or demote it";
            }
            if (!node.Supports(Feature.StoreFormat3))
            {
                return $"manager {NodeNames.Of(node)} runs Skep {SkepMark.VersionOf(node)}: upgrade it first";
            }
        }
        return null;
    }

    /// <exception cref="Grpc.Core.RpcException">A manager of this version could not read the store.</exception>
    public static void CheckNewManager(int format, string nodeId, string? version)
    {
        Feature needed = format == StoreFormat.Latest ? Feature.StoreFormat3 : Feature.StoreFormat2;
        if (format != StoreFormat.Original && !needed.IsIn(version))
        {
            throw Refusal.Precondition(
                $"node {nodeId} cannot become a manager: Skep {UserText.Short(version ?? "")} cannot read this cluster's store "
                + $"(format {format}); upgrade the node first");
        }
    }
}
