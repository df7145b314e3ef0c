using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Identity.Certificates;
using Skep.Store;

namespace Skep.Manager.Certificates;

/// <summary>Serves the root CA to any caller, and the unlock key to managers.</summary>
/// <param name="ownRoot">This manager's trusted root, used until the cluster object exists.</param>
public sealed class CertificateAuthorityService(ClusterStore store, Func<RootCa> ownRoot) : CA.CABase
{
    /// <summary>The root CA bundle. A join token's digest covers exactly these bytes.</summary>
    public override Task<GetRootCACertificateResponse> GetRootCACertificate(
        GetRootCACertificateRequest request, ServerCallContext context)
    {
        ByteString? bundle = store.Read(ClusterObject.Find)?.RootCa?.CaCert;
        return Task.FromResult(new GetRootCACertificateResponse
        {
            Certificate = bundle is { IsEmpty: false } ? bundle : ByteString.CopyFrom(ownRoot().BundlePem),
        });
    }

    /// <summary>The key that locks the managers' key files; empty if autolock is off.</summary>
    public override Task<GetUnlockKeyResponse> GetUnlockKey(GetUnlockKeyRequest request, ServerCallContext context)
    {
        Cluster cluster = store.Read(ClusterObject.Find)
            ?? throw new RpcException(new Status(StatusCode.Unavailable, "the cluster is not initialized yet; try again"));
        var response = new GetUnlockKeyResponse { Version = cluster.Meta?.Version?.Clone() ?? new Docker.Swarmkit.V1.Version() };
        if (cluster.Spec?.EncryptionConfig?.AutoLockManagers == true
            && cluster.UnlockKeys.FirstOrDefault(k => k.Subsystem == RoleNames.Manager) is { } key)
        {
            response.UnlockKey = key.Key;
        }

        return Task.FromResult(response);
    }
}
