using System.Globalization;
using System.Security.Cryptography;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Identity.Certificates;
using Skep.Identity.Files;
using Skep.Identity.Keys;
using Skep.Identity.Tls;
using Skep.Identity.Tokens;
using Skep.V1;

namespace Skep.Identity.Joining;

/// <summary>
/// Gets certificates from a cluster's managers, Skep's or Docker's: the first one with a join token, and later ones with the previous
/// certificate. If no manager can be reached, it tries until it is cancelled. If a manager refuses, it stops immediately.
/// </summary>
/// <param name="state">Where to store the results.</param>
/// <param name="keys">The node's key file.</param>
/// <param name="pickManager">Returns the address (host:port) of the manager to try next; null while none is known.</param>
public sealed class NodeCertificateClient(
    StateDirectory state, NodeKeyFile keys, Func<string?> pickManager, TimeProvider time, ILogger<NodeCertificateClient> logger)
{
    // The header has a resolution of one second, and the response takes some time, too.
    private static readonly TimeSpan MaxClockDifference = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RepeatFailuresAfter = TimeSpan.FromMinutes(10);

    /// <summary>Sends a certificate request, and returns the node's id.</summary>
    private delegate Task<string> Issue(GrpcChannel channel, ByteString csr, CancellationToken ct);

    /// <summary>Joins a cluster: gets and saves the root CA and a certificate.</summary>
    /// <param name="token">The join token. With null, the node accepts any root CA; the manager then refuses it.</param>
    /// <param name="availability">The availability of the new node.</param>
    /// <param name="ct">Cancels the attempts.</param>
    /// <exception cref="JoinRefusedException">The manager rejected the node, or does not match the token.</exception>
    public async Task<NodeIdentity> JoinAsync(JoinToken? token, NodeSpec.Types.Availability availability, CancellationToken ct)
    {
        RootCa? root = NodeIdentityStore.LoadRoot(state);
        if (root is null)
        {
            root = await FetchRootAsync(token, ct);
            NodeIdentityStore.SaveRoot(state, root);
        }

        var request = new IssueNodeCertificateRequest { Token = token?.ToString() ?? "", Availability = availability };
        (NodeIdentity identity, byte[] keyPem) = await RequestAsync(
            address => ManagerChannel.Joining(root, address), IssueBy(request), root, ct);
        keys.Write(identity.CertificatePem, keyPem);
        return identity;
    }

    /// <summary>Gets a certificate for a new key, using the current certificate, and uses it from then on.</summary>
    /// <exception cref="JoinRefusedException">The manager refused; the node may have been removed.</exception>
    /// <exception cref="CertificateException">The certificate expired before a manager responded.</exception>
    public async Task<NodeIdentity> RenewAsync(NodeIdentitySource source, CancellationToken ct)
    {
        NodeIdentity present = source.Current;
        (NodeIdentity identity, byte[] keyPem) = await RequestAsync(
            address => present.IsExpired(time.GetUtcNow())
                ? throw new CertificateException("it expired before a manager responded")
                : ManagerChannel.Renewing(present, address),
            IssueBy(new IssueNodeCertificateRequest()),
            present.Root,
            ct);
        return Use(source, present, identity, keyPem);
    }

    /// <summary>Replaces an expired certificate, using a join token and the certificate's key. The node keeps its id.</summary>
    /// <exception cref="JoinRefusedException">There is no token, or the manager refused; the message says what to do.</exception>
    public async Task<NodeIdentity> RenewExpiredAsync(NodeIdentitySource source, string? token, CancellationToken ct)
    {
        NodeIdentity present = source.Current;
        string expired = present.IsPremature(time.GetUtcNow())
            ? $"it is not valid before {present.Certificate.NotBefore.ToUniversalTime():u}"
            : $"it expired at {present.Certificate.NotAfter.ToUniversalTime():u}";
        string remedy = $"Restart swarmd with --join-addr {pickManager() ?? "MANAGER:4242"} --join-token TOKEN and the same state "
            + "directory: the node keeps its id, labels and volumes. `swarmctl cluster inspect default` on a manager shows the tokens";
        if (token is null)
        {
            throw new JoinRefusedException($"{expired} by this machine's clock, and renewing it needs a join token. {remedy}");
        }

        try
        {
            (NodeIdentity identity, byte[] keyPem) = await RequestAsync(
                address => ManagerChannel.Joining(present.Root, address), IssueByProof(present, token), present.Root, ct);
            return Use(source, present, identity, keyPem);
        }
        catch (JoinRefusedException e)
        {
            string advice = e.StatusCode == StatusCode.InvalidArgument ? $". {remedy}" : "";
            throw new JoinRefusedException($"{expired}, and the managers refuse to renew it: {e.Message}{advice}", e);
        }
    }

    private static Issue IssueBy(IssueNodeCertificateRequest request) => async (channel, csr, ct) =>
    {
        request.Csr = csr;
        return (await new NodeCA.NodeCAClient(channel).IssueNodeCertificateAsync(request, Options(ct))).NodeId;
    };

    private static Issue IssueByProof(NodeIdentity expired, string token) => async (channel, csr, ct) =>
    {
        var request = new RenewExpiredRequest
        {
            Token = token,
            Certificate = ByteString.CopyFrom(expired.CertificatePem),
            Csr = csr,
            Signature = ByteString.CopyFrom(KeyProof.Sign(expired, csr.Span)),
        };
        try
        {
            return (await new ExpiredCertificates.ExpiredCertificatesClient(channel).RenewAsync(request, Options(ct))).NodeId;
        }
        catch (RpcException e) when (IsUnknownMethod(e))
        {
            throw new JoinRefusedException(
                "only managers that run Skep 0.3 or later can. Upgrade them, or delete this node's state directory and join again", e);
        }
    };

    // Earlier releases allow an unknown method of Skep's only to managers.
    private static bool IsUnknownMethod(RpcException e) =>
        e.StatusCode == StatusCode.Unimplemented || e.Status.Detail.Contains("no client certificates", StringComparison.Ordinal);

    private NodeIdentity Use(NodeIdentitySource source, NodeIdentity present, NodeIdentity identity, byte[] keyPem)
    {
        if (identity.NodeId != present.NodeId || identity.ClusterId != present.ClusterId)
        {
            throw new JoinRefusedException(
                $"requested a certificate for node {present.NodeId}, but received one for node {identity.NodeId} in "
                + $"cluster {identity.ClusterId}");
        }

        if (!ReferenceEquals(identity.Root, present.Root))
        {
            JoinLog.RootChanged(logger);
            NodeIdentityStore.SaveRoot(state, identity.Root);
        }

        keys.Write(identity.CertificatePem, keyPem);
        source.Replace(identity);
        JoinLog.Received(logger, identity.NodeId, RoleNames.Of(identity.Role), identity.Certificate.NotAfter.ToUniversalTime());
        return identity;
    }

    /// <summary>Gets the root CA from a manager that is not trusted yet, and checks it against the token.</summary>
    /// <exception cref="JoinRefusedException">The root CA does not match the token.</exception>
    public async Task<RootCa> FetchRootAsync(JoinToken? token, CancellationToken ct)
    {
        while (true)
        {
            string? address = pickManager();
            try
            {
                return await FetchRootAsync(address, token, ct);
            }
            catch (RpcException e)
            {
                ct.ThrowIfCancellationRequested();
                JoinLog.RootNotFetched(logger, address ?? "no known manager", Retry.Reason(e), Retry.Interval.TotalMilliseconds);
            }

            await Task.Delay(Retry.Interval, time, ct);
        }
    }

    private async Task<RootCa> FetchRootAsync(string? address, JoinToken? token, CancellationToken ct)
    {
        using GrpcChannel channel = Open(ManagerChannel.Unverified, address);
        (RootCa root, DateTimeOffset? managersTime) = await RequestRootAsync(channel, ct);
        DateTimeOffset own = time.GetUtcNow();
        if (managersTime is { } told && (own - told).Duration() > MaxClockDifference)
        {
            JoinLog.ClocksDiffer(logger, own, address!, told);
        }

        if (token is not null && !CryptographicOperations.FixedTimeEquals(root.Digest, token.RootDigest))
        {
            throw new JoinRefusedException(
                $"remote CA does not match fingerprint. Expected: {Convert.ToHexStringLower(token.RootDigest)}");
        }

        return root;
    }

    /// <summary>Requests the cluster's root CA from a manager. The call needs no authentication.</summary>
    /// <returns>The root CA, and the manager's time: Skep's managers send it, Docker's do not.</returns>
    /// <exception cref="JoinRefusedException">The response is not a root CA.</exception>
    public static async Task<(RootCa Root, DateTimeOffset? ManagersTime)> RequestRootAsync(GrpcChannel channel, CancellationToken ct)
    {
        var client = new CA.CAClient(channel);
        using AsyncUnaryCall<GetRootCACertificateResponse> call = client.GetRootCACertificateAsync(
            new GetRootCACertificateRequest(), Options(ct));
        GetRootCACertificateResponse response = await call;
        bool isTold = DateTimeOffset.TryParse(
            (await call.ResponseHeadersAsync).GetValue("date"),
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out DateTimeOffset managersTime);
        try
        {
            return (RootCa.FromBundle(response.Certificate.Span), isTold ? managersTime : null);
        }
        catch (CertificateException e)
        {
            throw new JoinRefusedException(e.Message, e);
        }
    }

    private async Task<(NodeIdentity Identity, byte[] KeyPem)> RequestAsync(
        Func<string, GrpcChannel> open, Issue issue, RootCa root, CancellationToken ct)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        byte[] keyPem = Pem.EncodePrivateKey(key);
        var csr = ByteString.CopyFrom(SigningRequest.Create(key));

        // The managers may be off for days, so a failure that repeats is not logged each time.
        Dictionary<(string?, StatusCode), long> logged = [];
        string nodeId = "";
        for (int failures = 0; ;)
        {
            string? address = pickManager();
            TimeSpan delay = Retry.Interval;
            try
            {
                using GrpcChannel channel = Open(open, address);
                var client = new NodeCA.NodeCAClient(channel);
                if (nodeId.Length == 0)
                {
                    nodeId = await issue(channel, csr, ct);
                }

                delay = Retry.After(++failures);
                if (await StatusAsync(client, nodeId, csr, ct) is { } certificate)
                {
                    return (await AcceptAsync(channel, certificate, keyPem, root, ct), keyPem);
                }

                JoinLog.NotIssuedYet(logger, nodeId, "pending", delay.TotalMilliseconds);
            }
            catch (RpcException e)
            {
                ct.ThrowIfCancellationRequested();
                if (Retry.IsFinal(e))
                {
                    throw new JoinRefusedException(e.Status);
                }

                if (!logged.TryGetValue((address, e.StatusCode), out long at) || time.GetElapsedTime(at) >= RepeatFailuresAfter)
                {
                    logged[(address, e.StatusCode)] = time.GetTimestamp();
                    JoinLog.RequestFailed(logger, address ?? "no known manager", Retry.Reason(e), delay.TotalMilliseconds);
                }
            }

            await Task.Delay(delay, time, ct);
        }
    }

    /// <summary>Returns the certificate for this request; null if it has not been issued yet.</summary>
    private static async Task<Certificate?> StatusAsync(NodeCA.NodeCAClient client, string nodeId, ByteString csr, CancellationToken ct)
    {
        NodeCertificateStatusResponse response = await client.NodeCertificateStatusAsync(
            new NodeCertificateStatusRequest { NodeId = nodeId }, Options(ct));
        return response.Status?.State switch
        {
            IssuanceStatus.Types.State.Failed => throw new JoinRefusedException($"certificate issuance failed: {response.Status.Err}"),
            IssuanceStatus.Types.State.Issued or IssuanceStatus.Types.State.Rotate
                when response.Certificate is { } certificate && certificate.Csr == csr => certificate,
            _ => null,
        };
    }

    private async Task<NodeIdentity> AcceptAsync(
        GrpcChannel channel, Certificate certificate, byte[] keyPem, RootCa root, CancellationToken ct)
    {
        try
        {
            try
            {
                return NodeIdentity.Create(certificate.Certificate_.Span, keyPem, root, time.GetUtcNow());
            }
            catch (CertificateException)
            {
                // The root may have been replaced since this node was last connected. The new one comes from a manager that has just
                // authenticated with a certificate of the old root.
                (RootCa fetched, _) = await RequestRootAsync(channel, ct);
                return NodeIdentity.Create(certificate.Certificate_.Span, keyPem, fetched, time.GetUtcNow());
            }
        }
        catch (CertificateException e)
        {
            throw new JoinRefusedException($"the issued certificate is invalid: {e.Message}", e);
        }
    }

    private static GrpcChannel Open(Func<string, GrpcChannel> open, string? address) => address is null
        ? throw new RpcException(new Status(StatusCode.Unavailable, "no manager address is known"))
        : open(address);

    // gRPC compares deadlines with the machine's clock.
    private static CallOptions Options(CancellationToken ct) =>
        new(SkepMark.NewHeaders(), TimeProvider.System.GetUtcNow().Add(Retry.CallTimeout).UtcDateTime, ct);
}
