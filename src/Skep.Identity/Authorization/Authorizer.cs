using Grpc.Core;
using Skep.Api;
using Skep.Api.Calls;
using Skep.Identity.Certificates;

namespace Skep.Identity.Authorization;

/// <summary>
/// Decides whether a call is allowed, given only the certificate, the headers, the method and the cluster. The error texts are SwarmKit's
/// (source: moby/swarmkit ca/auth.go).
/// </summary>
public static class Authorizer
{
    private const string Denied = "Permission denied: ";

    /// <summary>Returns the caller, or throws the reason for refusing the call.</summary>
    /// <param name="certificate">The caller's certificate, which TLS has checked against the cluster's root; null if there is none.</param>
    /// <param name="headers">The headers of the call.</param>
    /// <param name="access">Who may call the method.</param>
    /// <param name="cluster">The current state of the cluster.</param>
    /// <param name="remoteAddress">The address of the peer.</param>
    /// <exception cref="RpcException">PermissionDenied: the caller may not call this method.</exception>
    public static CallerIdentity Authorize(
        CertificateFacts? certificate, Metadata headers, NodeAccess access, ClusterMembership cluster, string? remoteAddress = null)
    {
        if (access == NodeAccess.Nobody)
        {
            throw Refuse($"{Denied}no access rule for this method");
        }

        IReadOnlyList<string> roles = RolesOf(access);
        if (access == NodeAccess.Anybody)
        {
            // A caller with an invalid certificate is treated like one without, because a join token may still be valid.
            return Decide(certificate, headers, roles, cluster, remoteAddress, out CallerIdentity? known) is null
                ? known!
                : CallerIdentity.Anonymous with { RemoteAddress = ForeignOrigin(certificate, headers, cluster, remoteAddress) };
        }

        return Decide(certificate, headers, roles, cluster, remoteAddress, out CallerIdentity? caller) is { } refusal
            ? throw Refuse(refusal)
            : caller!;
    }

    // In the order in which SwarmKit's errors name them.
    private static IReadOnlyList<string> RolesOf(NodeAccess access) =>
        access == NodeAccess.Managers ? [RoleNames.Manager] : [RoleNames.Worker, RoleNames.Manager];

    private static string? Decide(
        CertificateFacts? certificate,
        Metadata headers,
        IReadOnlyList<string> roles,
        ClusterMembership cluster,
        string? remoteAddress,
        out CallerIdentity? caller)
    {
        caller = null;
        if (ForwardedCertificate.From(headers) is not { } forwarded)
        {
            if (Check(certificate, roles, cluster) is { } refusal)
            {
                return $"{Denied}unauthorized peer role: {AsError(refusal)}";
            }

            caller = new CallerIdentity(
                certificate!.CommonName, certificate.OrganizationalUnits, certificate.Organization, null, remoteAddress);
            return null;
        }

        if (Check(certificate, [RoleNames.Manager], cluster) is { } forwarderRefusal)
        {
            return $"{Denied}unauthorized forwarder role: {AsError(forwarderRefusal)}";
        }

        CertificateFacts original = forwarded.Certificate;
        if (original.CommonName.Length == 0 || original.Organization.Length == 0 || original.OrganizationalUnits.Count == 0)
        {
            return $"{Denied}missing information in forwarded request";
        }

        if (!original.OrganizationalUnits.Any(roles.Contains))
        {
            return $"{Denied}unauthorized forwarded role, expecting: {List(roles)}";
        }

        if (original.Organization != cluster.ClusterId)
        {
            return $"{Denied}organization mismatch, expecting: {cluster.ClusterId}";
        }

        if (cluster.IsRemoved(original.CommonName))
        {
            return Removed(original.CommonName);
        }

        if (CheckStillManager(original.CommonName, roles, cluster) is { } formerManager)
        {
            return formerManager;
        }

        caller = new CallerIdentity(
            original.CommonName,
            original.OrganizationalUnits,
            original.Organization,
            certificate!.CommonName,
            forwarded.RemoteAddress);
        return null;
    }

    private static string? Check(CertificateFacts? certificate, IReadOnlyList<string> roles, ClusterMembership cluster)
    {
        if (certificate is null)
        {
            return "no client certificates in request";
        }

        if (!certificate.OrganizationalUnits.Any(roles.Contains))
        {
            return $"{Denied}remote certificate not part of OUs: {List(roles)}";
        }

        if (cluster.IsRemoved(certificate.CommonName))
        {
            return Removed(certificate.CommonName);
        }

        if (certificate.Organization != cluster.ClusterId)
        {
            return $"{Denied}remote certificate not part of organization: {cluster.ClusterId}";
        }

        return CheckStillManager(certificate.CommonName, roles, cluster);
    }

    // A former manager may still do what workers may do, including the renewal of its certificate.
    private static string? CheckStillManager(string nodeId, IReadOnlyList<string> roles, ClusterMembership cluster) =>
        !roles.Contains(RoleNames.Worker) && cluster.IsFormerManager(nodeId) ? $"{Denied}node {nodeId} is no longer a manager" : null;

    // Only a manager is trusted to name the original address of a caller without a certificate.
    private static string? ForeignOrigin(
        CertificateFacts? certificate, Metadata headers, ClusterMembership cluster, string? remoteAddress) =>
        ForwardedCertificate.From(headers) is { } forwarded && Check(certificate, [RoleNames.Manager], cluster) is null
            ? forwarded.RemoteAddress
            : remoteAddress;

    private static string Removed(string nodeId) => Denied + RemovedNode.Refusal(nodeId);

    private static string List(IReadOnlyList<string> roles) => $"[{string.Join(' ', roles)}]";

    private static string AsError(string description) => $"rpc error: code = PermissionDenied desc = {description}";

    private static RpcException Refuse(string description) => new(new Status(StatusCode.PermissionDenied, description));
}
