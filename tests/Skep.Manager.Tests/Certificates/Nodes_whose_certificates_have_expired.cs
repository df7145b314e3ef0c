using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Identity;
using Skep.Identity.Authorization;
using Skep.Identity.Certificates;
using Skep.Manager.Certificates;
using Skep.Manager.Health;
using Skep.V1;

namespace Skep.Manager.Tests.Certificates;

public sealed class Nodes_whose_certificates_have_expired : IAsyncDisposable
{
    private readonly CertificateCluster _cluster = new();
    private readonly ExpiredCertificateService _service;

    public Nodes_whose_certificates_have_expired()
    {
        _service = new(_cluster.Store, _cluster.Time, NullLogger<ExpiredCertificateService>.Instance);
        _cluster.Signer.Start();
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_worker_with_a_token_and_its_key_keeps_its_id_and_labels()
    {
        NodeIdentity worker = await ExpiredAsync(NodeRole.Worker);
        await _cluster.ChangeAsync(worker.NodeId, static n => n.Spec.Annotations = new() { Labels = { ["disk"] = "ssd" } });

        NodeIdentity renewed = await RenewAsync(worker, _cluster.Tokens.Worker);

        Assert.Equal(worker.Subject, renewed.Subject);
        Assert.False(renewed.IsExpired(_cluster.Time.GetUtcNow()));
        Assert.Equal("ssd", Assert.Single(_cluster.Store.Read(static v => v.List<Node>().ToList())).Spec.Annotations.Labels["disk"]);
    }

    [Theory]
    [InlineData(NodeRole.Worker, NodeRole.Worker, NodeRole.Worker)]
    [InlineData(NodeRole.Worker, NodeRole.Manager, NodeRole.Worker)]
    [InlineData(NodeRole.Manager, NodeRole.Worker, NodeRole.Worker)]
    [InlineData(NodeRole.Manager, NodeRole.Manager, NodeRole.Manager)]
    public async Task The_manager_token_never_raises_a_role(NodeRole inCertificate, NodeRole inStore, NodeRole expected)
    {
        NodeIdentity node = await ExpiredAsync(inCertificate);
        await _cluster.ChangeAsync(node.NodeId, n => n.Role = n.Spec.DesiredRole = inStore);

        Assert.Equal(expected, (await RenewAsync(node, _cluster.Tokens.Manager)).Role);
        Assert.Equal(inStore, _cluster.Node(node.NodeId)!.Role);
    }

    [Theory]
    [InlineData(NodeRole.Manager, NodeRole.Manager)]
    [InlineData(NodeRole.Worker, NodeRole.Manager)]
    [InlineData(NodeRole.Manager, NodeRole.Worker)]
    public async Task The_worker_token_does_not_admit_a_node_that_is_or_becomes_a_manager(NodeRole role, NodeRole desired)
    {
        NodeIdentity node = await ExpiredAsync(NodeRole.Worker);
        await _cluster.ChangeAsync(node.NodeId, n => (n.Role, n.Spec.DesiredRole) = (role, desired));

        await RefusedAsync(Request(node, _cluster.Tokens.Worker), StatusCode.InvalidArgument, "needs the manager token");
    }

    [Theory]
    [InlineData("")]
    [InlineData("SWMTKN-1-wrong")]
    public async Task The_key_alone_is_not_enough(string token) =>
        await RefusedAsync(Request(await ExpiredAsync(NodeRole.Worker), token), StatusCode.InvalidArgument, "token is not valid");

    [Fact]
    public async Task The_token_and_the_certificate_of_another_node_are_not_enough()
    {
        NodeIdentity own = await ExpiredAsync(NodeRole.Worker), other = await ExpiredAsync(NodeRole.Worker);
        RenewExpiredRequest request = Request(own, _cluster.Tokens.Worker);
        request.Certificate = ByteString.CopyFrom(other.CertificatePem);

        await RefusedAsync(request, StatusCode.PermissionDenied, "not signed by the key");
    }

    [Fact]
    public async Task A_proof_is_valid_for_one_new_key_only()
    {
        RenewExpiredRequest request = Request(await ExpiredAsync(NodeRole.Worker), _cluster.Tokens.Worker);
        request.Csr = CertificateCluster.NewRequest().Csr;

        await RefusedAsync(request, StatusCode.PermissionDenied, "not signed by the key");
    }

    [Fact]
    public async Task A_repeated_request_changes_nothing()
    {
        NodeIdentity worker = await ExpiredAsync(NodeRole.Worker);
        RenewExpiredRequest request = Request(worker, _cluster.Tokens.Worker);
        await SendAsync(request);
        await _cluster.StatusAsync(worker.NodeId);
        Node before = _cluster.Node(worker.NodeId)!;

        await SendAsync(request);

        Assert.Equal(before, _cluster.Node(worker.NodeId));
    }

    [Fact]
    public async Task An_old_key_does_not_replace_a_connected_node_but_serves_one_that_lost_the_response()
    {
        NodeIdentity old = await ExpiredAsync(NodeRole.Worker);
        await SetStateAsync(old, NodeStatus.Types.State.Ready);
        await RenewAsync(old, _cluster.Tokens.Worker);

        await RefusedAsync(Request(old, _cluster.Tokens.Worker), StatusCode.FailedPrecondition, "has another certificate");
        await SetStateAsync(old, NodeStatus.Types.State.Unknown);
        await RefusedAsync(Request(old, _cluster.Tokens.Worker), StatusCode.FailedPrecondition, "has another certificate");

        await SetStateAsync(old, NodeStatus.Types.State.Down);
        Assert.Equal(old.Subject, (await RenewAsync(old, _cluster.Tokens.Worker)).Subject);
    }

    [Fact]
    public async Task A_node_that_is_blacklisted_or_not_in_the_store_stays_out()
    {
        NodeIdentity removed = await ExpiredAsync(NodeRole.Worker), listed = await ExpiredAsync(NodeRole.Worker);
        await _cluster.Store.UpdateAsync(tx => tx.Remove<Node>(removed.NodeId));
        await _cluster.ChangeAsync(c => c.BlacklistedCertificates[listed.NodeId] = new());

        await RefusedAsync(Request(removed, _cluster.Tokens.Manager), StatusCode.PermissionDenied, "was removed");
        await RefusedAsync(Request(listed, _cluster.Tokens.Manager), StatusCode.PermissionDenied, "was removed");
    }

    [Theory]
    [InlineData(false, "is not valid for this cluster")]
    [InlineData(true, "belongs to cluster other")]
    public async Task A_certificate_of_another_root_or_cluster_proves_nothing(bool hasSameRoot, string why)
    {
        string id = (await ExpiredAsync(NodeRole.Worker)).NodeId;
        RootCa root = hasSameRoot ? _cluster.Root : RootCa.Create(_cluster.Time);
        (ByteString csr, byte[] key) = CertificateCluster.NewRequest();
        DateTimeOffset now = _cluster.Time.GetUtcNow();
        byte[] certificate = root.Sign(csr.Span, id, NodeRole.Worker, hasSameRoot ? "other" : _cluster.Id, TimeSpan.FromDays(1), now);

        await RefusedAsync(
            Request(NodeIdentity.Create(certificate, key, root, now), _cluster.Tokens.Worker), StatusCode.PermissionDenied, why);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    [InlineData(100_000)]
    public async Task Bytes_that_are_no_certificate_or_signature_are_refused(int sizeBytes)
    {
        NodeIdentity worker = await ExpiredAsync(NodeRole.Worker);
        RenewExpiredRequest certificate = Request(worker, _cluster.Tokens.Worker), signature = certificate.Clone();
        certificate.Certificate = signature.Signature = ByteString.CopyFrom(new byte[sizeBytes]);

        await RefusedAsync(certificate, StatusCode.PermissionDenied, "certificate");
        await RefusedAsync(signature, StatusCode.PermissionDenied, "not signed by the key");
    }

    [Fact]
    public async Task The_health_of_a_worker_names_the_expired_certificate_until_it_is_renewed()
    {
        NodeIdentity worker = await ExpiredAsync(NodeRole.Worker);
        var health = new NodeHealthService(_cluster.Store, _cluster.Time);
        async Task<IEnumerable<CheckFinding>> FindingsAsync() =>
            (await health.Show(new() { NodeId = worker.NodeId }, new FakeCall(CallerIdentity.Anonymous))).Findings;

        Assert.Matches("its certificate expired at .* --join-token", Assert.Single(await FindingsAsync()).Text);

        await RenewAsync(worker, _cluster.Tokens.Worker);
        Assert.Empty(await FindingsAsync());
    }

    private static RenewExpiredRequest Request(NodeIdentity expired, string token, ByteString? csr = null)
    {
        csr ??= CertificateCluster.NewRequest().Csr;
        return new RenewExpiredRequest
        {
            Token = token,
            Certificate = ByteString.CopyFrom(expired.CertificatePem),
            Csr = csr,
            Signature = ByteString.CopyFrom(KeyProof.Sign(expired, csr.Span)),
        };
    }

    private async Task<NodeIdentity> ExpiredAsync(NodeRole role)
    {
        (ByteString csr, byte[] key) = CertificateCluster.NewRequest();
        NodeIdentity identity = await IssuedAsync(
            await _cluster.JoinAsync(role == NodeRole.Manager ? _cluster.Tokens.Manager : _cluster.Tokens.Worker, csr), key);
        _cluster.Time.Advance(TimeSpan.FromDays(100));
        Assert.True(identity.IsExpired(_cluster.Time.GetUtcNow()));
        return identity;
    }

    private async Task<NodeIdentity> RenewAsync(NodeIdentity expired, string token)
    {
        (ByteString csr, byte[] key) = CertificateCluster.NewRequest();
        return await IssuedAsync((await SendAsync(Request(expired, token, csr))).NodeId, key);
    }

    private async Task<NodeIdentity> IssuedAsync(string nodeId, byte[] key) => NodeIdentity.Create(
        (await _cluster.StatusAsync(nodeId)).Certificate.Certificate_.Span, key, _cluster.Root, _cluster.Time.GetUtcNow());

    private Task<RenewExpiredResponse> SendAsync(RenewExpiredRequest request) =>
        _service.Renew(request, new FakeCall(CallerIdentity.Anonymous));

    private Task SetStateAsync(NodeIdentity node, NodeStatus.Types.State state) =>
        _cluster.ChangeAsync(node.NodeId, n => n.Status = new() { State = state });

    private async Task RefusedAsync(RenewExpiredRequest request, StatusCode code, string why)
    {
        ulong version = _cluster.Store.Version;
        RpcException refusal = await Assert.ThrowsAsync<RpcException>(() => SendAsync(request));
        Assert.Equal(code, refusal.StatusCode);
        Assert.Contains(why, refusal.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(version, _cluster.Store.Version);
    }
}
