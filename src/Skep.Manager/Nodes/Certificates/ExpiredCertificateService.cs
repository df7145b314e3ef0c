using System.Security.Cryptography.X509Certificates;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Identity.Authorization;
using Skep.Identity.Certificates;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Certificates;

/// <summary>
/// Renews the expired certificate of a node that has a join token and proves that it holds the certificate's key. The node keeps its id,
/// and gets no higher role than both its certificate and the store give it. Served by the leader.
/// </summary>
public sealed class ExpiredCertificateService(ClusterStore store, TimeProvider time, ILogger<ExpiredCertificateService> logger)
    : ExpiredCertificates.ExpiredCertificatesBase
{
    /// <summary>Stores the request, which <see cref="CertificateSigner"/> then signs.</summary>
    public override async Task<RenewExpiredResponse> Renew(RenewExpiredRequest request, ServerCallContext context)
    {
        string address = context.Caller().RemoteAddress ?? context.Peer;
        try
        {
            // The token comes first, so that unauthenticated callers cannot make the leader check signatures.
            Cluster? cluster = store.Read(ClusterObject.Find);
            NodeRole tokenRole = ClusterObject.RoleOfToken(cluster, request.Token)
                ?? throw Refuse(StatusCode.InvalidArgument, "the join token is not valid; it may have been rotated");
            NodeCertificateService.CheckRequest(request.Csr);
            (NodeSubject subject, X509Certificate2 expired) = Authenticate(request, cluster!);
            await store.UpdateAsync(tx => Request(tx, subject, expired, tokenRole, request), context.CancellationToken);
            CertificateLog.ExpiredRenewed(logger, subject.NodeId, address, expired.NotAfter.ToUniversalTime());
            return new RenewExpiredResponse { NodeId = subject.NodeId };
        }
        catch (RpcException e)
        {
            CertificateLog.Refused(logger, address, e.Status.Detail);
            throw;
        }
        catch (StoreException e)
        {
            throw Refuse(StatusCode.Unavailable, e.Message);
        }
    }

    private (NodeSubject Subject, X509Certificate2 Certificate) Authenticate(RenewExpiredRequest request, Cluster cluster)
    {
        try
        {
            var root = RootCa.FromBundle(cluster.RootCa.CaCert.Span);
            X509Certificate2 expired = KeyProof.Verify(
                request.Certificate.Span, request.Csr.Span, request.Signature.Span, root, time.GetUtcNow());
            var subject = NodeSubject.Of(expired);
            return subject.ClusterId == cluster.Id
                ? (subject, expired)
                : throw new CertificateException($"the expired certificate belongs to cluster {subject.ClusterId}, not to {cluster.Id}");
        }
        catch (CertificateException e)
        {
            throw Refuse(StatusCode.PermissionDenied, e.Message);
        }
    }

    private static void Request(
        WriteTransaction tx, NodeSubject subject, X509Certificate2 expired, NodeRole tokenRole, RenewExpiredRequest request)
    {
        string id = subject.NodeId;
        if (tx.Get<Node>(id) is not { } stored || ClusterObject.Find(tx)!.BlacklistedCertificates.ContainsKey(id))
        {
            throw Refuse(StatusCode.PermissionDenied, RemovedNode.Refusal(id));
        }

        // Such a node can replace any certificate with a manager certificate as soon as it is connected.
        if (tokenRole != NodeRole.Manager && (stored.Role == NodeRole.Manager || stored.Spec?.DesiredRole == NodeRole.Manager))
        {
            throw Refuse(StatusCode.InvalidArgument, $"node {id} is a manager, so it needs the manager token, not the worker token");
        }

        // A repeated request changes nothing.
        if (stored.Certificate?.Csr == request.Csr)
        {
            return;
        }

        // Otherwise the key of an old certificate, from a copy of the disk, could take the place of a running node.
        if (stored.Status?.State != NodeStatus.Types.State.Down && !HasKeyOf(stored, expired))
        {
            throw Refuse(
                StatusCode.FailedPrecondition,
                $"node {id} has another certificate and is not down; if this state directory is a copy, use an empty one");
        }

        Node node = stored.Clone();
        node.Certificate = new Certificate
        {
            Csr = request.Csr,
            Cn = id,
            Role = subject.Role == NodeRole.Manager ? node.Role : NodeRole.Worker,
            Status = new IssuanceStatus { State = IssuanceStatus.Types.State.Renew },
        };
        tx.Update(node);
    }

    private static bool HasKeyOf(Node node, X509Certificate2 certificate)
    {
        using X509Certificate2? issued = CertificateStates.Issued(node);
        return issued is not null && issued.GetPublicKey().AsSpan().SequenceEqual(certificate.GetPublicKey());
    }

    private static RpcException Refuse(StatusCode code, string detail) => new(new Status(code, detail));
}
