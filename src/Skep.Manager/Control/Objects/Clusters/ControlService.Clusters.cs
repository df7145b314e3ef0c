using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Identity.Certificates;
using Skep.Identity.Tokens;
using Skep.Manager.Certificates;
using Skep.Store;

namespace Skep.Manager.Control;

public sealed partial class ControlService
{
    public override Task<GetClusterResponse> GetCluster(GetClusterRequest request, ServerCallContext context)
    {
        if (request.ClusterId.Length == 0)
        {
            throw Refusal.Invalid();
        }
        Cluster cluster = _store.Read(view => view.Get<Cluster>(request.ClusterId)) ?? throw ClusterNotFound(request.ClusterId);
        return Task.FromResult(new GetClusterResponse { Cluster = ClientView.Of(cluster) });
    }

    public override Task<ListClustersResponse> ListClusters(ListClustersRequest request, ServerCallContext context)
    {
        ListClustersRequest.Types.Filters? f = request.Filters;
        return Task.FromResult(new ListClustersResponse
        {
            Clusters =
            {
                List<Cluster>(c =>
                    Matching.OneOf(c.Spec?.Annotations?.Name ?? "", f?.Names)
                    && Matching.StartsWithOneOf(c.Spec?.Annotations?.Name ?? "", f?.NamePrefixes)
                    && Matching.StartsWithOneOf(c.Id, f?.IdPrefixes)
                    && Matching.HasLabels(c.Spec?.Annotations?.Labels, f?.Labels))
                    .Select(ClientView.Of),
            },
        });
    }

    public override async Task<UpdateClusterResponse> UpdateCluster(UpdateClusterRequest request, ServerCallContext context)
    {
        if (request.ClusterId.Length == 0 || request.ClusterVersion is null)
        {
            throw Refusal.Invalid();
        }
        ClusterRules.Check(request.Spec);
        Cluster? cluster = null;
        await WriteAsync(
            tx =>
            {
                Cluster stored = tx.Get<Cluster>(request.ClusterId) ?? throw ClusterNotFound(request.ClusterId);
                ClusterRules.CheckRoot(stored, request.Spec);
                cluster = ToChange(stored, request.ClusterVersion);
                cluster.Spec = request.Spec.Clone();
                NodeBlacklist.DropExpired(cluster, _time.GetUtcNow());
                RotateRoot(tx, cluster);
                RotateTokens(cluster, request.Rotation ?? new());
                RotateUnlockKey(cluster, request.Rotation ?? new());
                tx.Update(cluster);
            },
            context);
        LogChange("cluster", ClusterObject.Name, request.ClusterId, "updated");
        return new UpdateClusterResponse { Cluster = ClientView.Of(cluster!) };
    }

    private static RpcException ClusterNotFound(string id) => Refusal.NotFound($"cluster {id} not found");

    private void RotateRoot(WriteTransaction tx, Cluster cluster)
    {
        CAConfig wanted = cluster.Spec.CaConfig ??= new();
        if (RootRotations.IsRequested(cluster, wanted))
        {
            if (FinalizedRelease.WhyNot(tx, Api.Feature.RootRotation, "replacing the root CA") is { } why)
            {
                throw Refusal.Precondition(why);
            }
            RootRotations.Begin(cluster.RootCa, wanted, _time);
        }

        // The key is stored once, with the root.
        (wanted.SigningCaCert, wanted.SigningCaKey) = (ByteString.Empty, ByteString.Empty);
        wanted.ForceRotate = cluster.RootCa?.LastForcedRotation ?? 0;
    }

    private void RotateTokens(Cluster cluster, KeyRotation rotation)
    {
        if (!rotation.WorkerJoinToken && !rotation.ManagerJoinToken)
        {
            return;
        }
        RootCa root;
        try
        {
            root = RootCa.FromBundle(cluster.RootCa.CaCert.Span);
        }
        catch (CertificateException e)
        {
            LogBadRoot(e);
            throw new RpcException(new Status(StatusCode.Internal, "error loading cluster rootCA for update"));
        }
        JoinTokens tokens = cluster.RootCa.JoinTokens ??= new();
        if (rotation.WorkerJoinToken)
        {
            tokens.Worker = JoinToken.Generate(root, cluster.Fips).ToString();
        }
        if (rotation.ManagerJoinToken)
        {
            tokens.Manager = JoinToken.Generate(root, cluster.Fips).ToString();
        }
    }

    // Every manager watches the cluster object, and locks or unlocks its key file accordingly.
    private static void RotateUnlockKey(Cluster cluster, KeyRotation rotation)
    {
        EncryptionKey? key = cluster.UnlockKeys.FirstOrDefault(k => k.Subsystem == RoleNames.Manager);
        if (cluster.Spec.EncryptionConfig?.AutoLockManagers != true)
        {
            if (key is not null)
            {
                cluster.UnlockKeys.Remove(key);
            }
        }
        else if (key is null)
        {
            cluster.UnlockKeys.Add(new EncryptionKey { Subsystem = RoleNames.Manager, Key = ByteString.CopyFrom(UnlockKey.Generate()) });
        }
        else if (rotation.ManagerUnlockKey)
        {
            key.Key = ByteString.CopyFrom(UnlockKey.Generate());
        }
    }

    [Microsoft.Extensions.Logging.LoggerMessage(
        EventId = 1102, Level = Microsoft.Extensions.Logging.LogLevel.Error, Message = "The cluster's root CA cannot be read")]
    private partial void LogBadRoot(Exception e);
}
