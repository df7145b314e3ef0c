using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Identity.Authorization;
using Skep.Identity.Certificates;
using Skep.Store;
using State = Docker.Swarmkit.V1.IssuanceStatus.Types.State;

namespace Skep.Manager.Certificates;

/// <summary>
/// Admits nodes: a caller with a join token becomes a new node, and a caller with a certificate gets a new one. Nodes are created only
/// here. Served by the leader.
/// </summary>
/// <param name="signer">Signs the stored requests; calls wait only while it is running.</param>
/// <param name="members">Decides whether the cluster accepts another manager.</param>
public sealed class NodeCertificateService(
    ClusterStore store,
    CertificateSigner signer,
    IManagerMembers members,
    TimeProvider time,
    ILogger<NodeCertificateService> logger) : NodeCA.NodeCABase
{
    /// <summary>How many requests may wait to be signed.</summary>
    internal const int MaxPending = 1_000;

    private const int MaxIdCollisions = 3;

    /// <summary>A call that waits longer fails, and the node retries.</summary>
    internal static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    // How many more nodes may join before the pending ones are counted again. Used in transactions, which run one at a time.
    private int _room;

    /// <summary>Stores a certificate request.</summary>
    public override async Task<IssueNodeCertificateResponse> IssueNodeCertificate(
        IssueNodeCertificateRequest request, ServerCallContext context)
    {
        CallerIdentity caller = context.Caller();
        try
        {
            CheckRequest(request.Csr);
            return caller.IsNode
                ? await RenewAsync(caller.NodeId, request, SkepMark.IsOn(context.RequestHeaders), context.CancellationToken)
                : await JoinAsync(request, SkepMark.IsOn(context.RequestHeaders), context.CancellationToken);
        }
        catch (RpcException e)
        {
            CertificateLog.Refused(logger, caller.RemoteAddress ?? context.Peer, e.Status.Detail);
            throw;
        }
        catch (StoreException e)
        {
            throw Refuse(StatusCode.Unavailable, e.Message);
        }
    }

    /// <summary>Waits until a request is signed or has failed.</summary>
    public override async Task<NodeCertificateStatusResponse> NodeCertificateStatus(
        NodeCertificateStatusRequest request, ServerCallContext context)
    {
        if (request.NodeId.Length == 0)
        {
            throw Refuse(StatusCode.InvalidArgument, "node_id is missing: specify the node whose certificate is requested");
        }

        using CertificateWaiters.Waiter waiter = signer.Waiters.Enter(request.NodeId)
            ?? throw Refuse(
                StatusCode.ResourceExhausted, $"{CertificateSigner.MaxWaiters} callers are already waiting for certificates; try again");
        DateTimeOffset end = time.GetUtcNow() + MaxWait;
        while (true)
        {
            Node node = store.Read(view => view.Get<Node>(request.NodeId))
                ?? throw Refuse(StatusCode.NotFound, $"node {request.NodeId} not found");
            if (CertificateStates.IsFinal(node))
            {
                return new NodeCertificateStatusResponse
                {
                    Status = node.Certificate.Status.Clone(),
                    Certificate = node.Certificate.Clone(),
                };
            }

            try
            {
                TimeSpan left = end - time.GetUtcNow();
                await waiter.ChangedAsync(time, left > TimeSpan.Zero ? left : TimeSpan.Zero, context.CancellationToken);
            }
            catch (TimeoutException)
            {
                throw Refuse(StatusCode.DeadlineExceeded, $"the certificate of node {request.NodeId} is not issued yet; try again");
            }
        }
    }

    /// <summary>Rejects a certificate request that the root CA would not sign.</summary>
    internal static void CheckRequest(ByteString csr)
    {
        if (csr.IsEmpty)
        {
            throw Refuse(StatusCode.InvalidArgument, "csr is missing: a certificate request in PEM is expected");
        }

        try
        {
            SigningRequest.Check(csr.Span);
        }
        catch (CertificateException e)
        {
            throw Refuse(StatusCode.InvalidArgument, e.Message);
        }
    }

    private async Task<IssueNodeCertificateResponse> JoinAsync(IssueNodeCertificateRequest request, bool isSkep, CancellationToken ct)
    {
        if (ClusterObject.RoleOfToken(store.Read(ClusterObject.Find), request.Token) is not { } role)
        {
            throw Refuse(StatusCode.InvalidArgument, "A valid join token is necessary to join this cluster");
        }

        if (role == NodeRole.Manager && !isSkep)
        {
            throw Refuse(
                StatusCode.FailedPrecondition,
                "only a Skep node can become a manager of this cluster: join with the worker token instead");
        }

        if (role == NodeRole.Manager && members.FullReason is { } reason)
        {
            throw Refuse(StatusCode.FailedPrecondition, reason);
        }

        for (int collisions = 0; ;)
        {
            Node node = NewNode(Ids.New(), role, request);
            try
            {
                await store.UpdateAsync(tx => CreateBounded(tx, node), ct);
                CertificateLog.JoinRequested(logger, node.Id, RoleNames.Of(role));
                return new IssueNodeCertificateResponse { NodeId = node.Id, NodeMembership = NodeSpec.Types.Membership.Accepted };
            }
            catch (StoreException e) when (e.Kind == StoreErrorKind.AlreadyExists && ++collisions < MaxIdCollisions)
            {
                // Retry with another id.
            }
        }
    }

    // Counting walks all nodes, so it is repeated only when the remaining allowance is used up.
    private void CreateBounded(WriteTransaction tx, Node node)
    {
        if (_room <= 0)
        {
            _room = MaxPending - tx.List<Node>().Count(CertificateStates.IsWanted);
        }
        if (_room-- <= 0)
        {
            throw Refuse(StatusCode.ResourceExhausted, $"{MaxPending} nodes are already waiting for certificates; try again");
        }

        tx.Create(node);
    }

    private static Node NewNode(string id, NodeRole role, IssueNodeCertificateRequest request) => new()
    {
        Id = id,
        Role = role,
        Certificate = new Certificate
        {
            Csr = request.Csr,
            Cn = id,
            Role = role,
            Status = new IssuanceStatus { State = State.Pending },
        },
        Spec = new NodeSpec
        {
            DesiredRole = role,
            Membership = NodeSpec.Types.Membership.Accepted,
            Availability = request.Availability,
        },
    };

    // Use the node's stored role: this is how a promotion or demotion reaches its certificate.
    private async Task<IssueNodeCertificateResponse> RenewAsync(
        string nodeId, IssueNodeCertificateRequest request, bool isSkep, CancellationToken ct)
    {
        NodeSpec.Types.Membership membership = NodeSpec.Types.Membership.Pending;
        await store.UpdateAsync(
            tx =>
            {
                Node node = tx.Get<Node>(nodeId)?.Clone()
                    ?? throw Refuse(StatusCode.NotFound, $"node {nodeId} not found when attempting to renew certificate");
                if (node.Role == NodeRole.Manager && !isSkep)
                {
                    throw Refuse(
                        StatusCode.FailedPrecondition,
                        $"only a Skep node can be a manager of this cluster: demote node {nodeId} so that it can get a certificate");
                }

                membership = node.Spec?.Membership ?? NodeSpec.Types.Membership.Accepted;
                node.Certificate = new Certificate
                {
                    Csr = request.Csr,
                    Cn = node.Id,
                    Role = node.Role,
                    Status = new IssuanceStatus { State = State.Renew },
                };
                tx.Update(node);
            },
            ct);
        return new IssueNodeCertificateResponse { NodeId = nodeId, NodeMembership = membership };
    }

    private static RpcException Refuse(StatusCode code, string detail) => new(new Status(code, detail));
}
