using Docker.Swarmkit.V1;
using Skep.Identity.Certificates;

namespace Skep.Identity.Authorization;

/// <summary>The caller of a method, as determined by the authorization.</summary>
/// <param name="NodeId">The id of the node; empty for a caller without a certificate, if the method allows that.</param>
/// <param name="Roles">The organizational units in the certificate.</param>
/// <param name="ClusterId">The cluster in the certificate; empty without one.</param>
/// <param name="ForwardedBy">The manager that forwarded the call; null if the caller is connected directly.</param>
/// <param name="RemoteAddress">The original caller's host:port, if it is known.</param>
public sealed record CallerIdentity(
    string NodeId, IReadOnlyList<string> Roles, string ClusterId, string? ForwardedBy = null, string? RemoteAddress = null)
{
    /// <summary>
    /// The key of the caller in <c>ServerCallContext.UserState</c>. The listener stores it, and services read it with <see
    /// cref="CallerExtensions.Caller"/>.
    /// </summary>
    public const string UserStateKey = "skep.caller";

    /// <summary>A caller without a valid certificate.</summary>
    public static readonly CallerIdentity Anonymous = new("", [], "");

    /// <summary>Whether the caller is a node of this cluster.</summary>
    public bool IsNode => NodeId.Length > 0;

    public bool IsManager => Roles.Contains(RoleNames.Manager);

    /// <summary>The node itself, for its control socket, which is protected by the file's permissions.</summary>
    public static CallerIdentity Local(NodeIdentity node)
    {
        return new CallerIdentity(node.NodeId, [RoleNames.Of(node.Role)], node.ClusterId);
    }

    /// <summary>The node itself, given by its parts.</summary>
    public static CallerIdentity Local(string nodeId, NodeRole role, string clusterId) =>
        new(nodeId, [RoleNames.Of(role)], clusterId);
}
