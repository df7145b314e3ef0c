using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Skep.Api;
using Skep.Identity.Certificates;
using Skep.Identity.Files;
using Skep.Identity.Joining;
using Skep.Identity.Keys;
using Skep.Identity.Tests.Support;
using Skep.Identity.Tokens;

namespace Skep.Identity.Tests.Tls;

/// <summary>How a node gets its certificates, against a server on the loopback.</summary>
public sealed class JoinTests : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly TemporaryDirectory _directory = new();
    private readonly TestCluster _cluster = new();
    private readonly ScriptedAuthority _authority;
    private readonly StateDirectory _state;
    private readonly NodeKeyFile _keys;
    private readonly JoinToken _token;
    private readonly FakeTimeProvider _time = new(TimeProvider.System.GetUtcNow());
    private readonly KeptLog _log = new();
    private TestServer? _server;

    public JoinTests()
    {
        _authority = new ScriptedAuthority(_cluster);
        _token = JoinToken.Generate(_cluster.Root);
        _authority.Token = _token.ToString();
        _state = new StateDirectory(_directory.Root);
        _keys = new NodeKeyFile(_state, TimeProvider.System);
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            await _server.DisposeAsync();
        }

        _directory.Dispose();
    }

    [Fact]
    public async Task A_node_with_a_token_gets_a_certificate_and_keeps_it()
    {
        NodeIdentity identity = await JoinAsync(_token);

        Assert.Equal((_cluster.Id, NodeRole.Worker), (identity.ClusterId, identity.Role));
        NodeIdentity kept = NodeIdentityStore.Load(_state, _keys, TimeProvider.System.GetUtcNow())!;
        Assert.Equal(identity.NodeId, kept.NodeId);
        Assert.Equal(_cluster.Root.BundlePem, File.ReadAllBytes(_state.RootCertificate));
    }

    [Fact]
    public async Task A_request_says_that_the_node_is_Skeps_and_how_it_may_be_used()
    {
        await JoinAsync(_token, NodeSpec.Types.Availability.Drain);

        (IssueNodeCertificateRequest? request, string? peer, string? mark) = _authority.Requests.Single();
        Assert.Equal(NodeSpec.Types.Availability.Drain, request.Availability);
        Assert.Equal(_token.ToString(), request.Token);
        Assert.Null(peer);
        Assert.Equal(SkepMark.Version, mark);
    }

    [Fact]
    public async Task A_token_of_another_cluster_is_detected_before_it_is_sent()
    {
        var other = JoinToken.Generate(new TestCluster().Root);

        JoinRefusedException refusal = await Assert.ThrowsAsync<JoinRefusedException>(() => JoinAsync(other));

        Assert.Equal(
            $"remote CA does not match fingerprint. Expected: {Convert.ToHexStringLower(other.RootDigest)}", refusal.Message);
        Assert.Empty(_authority.Requests);
        Assert.False(File.Exists(_state.RootCertificate));
    }

    [Fact]
    public async Task A_wrong_secret_is_refused_with_the_managers_message()
    {
        JoinRefusedException refusal = await Assert.ThrowsAsync<JoinRefusedException>(() => JoinAsync(JoinToken.Generate(_cluster.Root)));

        Assert.Equal(
            "rpc error: code = InvalidArgument desc = A valid join token is necessary to join this cluster", refusal.Message);
        Assert.Equal(StatusCode.InvalidArgument, refusal.StatusCode);
        Assert.False(_keys.Exists);
    }

    [Fact]
    public async Task Without_a_token_the_manager_refuses()
    {
        JoinRefusedException refusal = await Assert.ThrowsAsync<JoinRefusedException>(() => JoinAsync(null));

        Assert.Equal(StatusCode.InvalidArgument, refusal.StatusCode);
    }

    [Fact]
    public async Task A_manager_that_fails_is_retried_after_two_seconds()
    {
        _authority.NextFailure = new RpcException(new Status(StatusCode.Unavailable, "no leader"));
        Task<NodeIdentity> joining = JoinAsync(_token);

        await AdvanceUntilDoneAsync(joining, TimeSpan.FromSeconds(1));

        Assert.Equal(_cluster.Id, (await joining).ClusterId);
    }

    [Fact]
    public async Task Without_a_manager_a_node_tries_until_it_is_stopped()
    {
        using var stop = new CancellationTokenSource();
        int tries = 0;
        NodeCertificateClient client = Client(() =>
        {
            // The third time, the caller cancels.
            if (++tries == 3)
            {
                stop.Cancel();
            }

            return null;
        });
        Task<NodeIdentity> joining = client.JoinAsync(_token, NodeSpec.Types.Availability.Active, stop.Token);

        await AdvanceUntilDoneAsync(joining, TimeSpan.FromSeconds(1));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => joining);
        Assert.Equal(3, tries);
    }

    [Fact]
    public async Task A_certificate_for_another_request_is_refused()
    {
        int asked = 0;
        _authority.Status = _ => ++asked > 1 ? null : new NodeCertificateStatusResponse
        {
            Status = new IssuanceStatus { State = IssuanceStatus.Types.State.Issued },
            Certificate = new Certificate { Csr = Google.Protobuf.ByteString.CopyFromUtf8("another") },
        };
        Task<NodeIdentity> joining = JoinAsync(_token);

        await AdvanceUntilDoneAsync(joining, TimeSpan.FromSeconds(1));

        Assert.Equal(_cluster.Id, (await joining).ClusterId);
        Assert.Equal(2, asked);
        Assert.Equal(1, _authority.Issued);
    }

    [Fact]
    public async Task A_request_that_could_not_be_signed_is_not_repeated()
    {
        _authority.Status = _ => new NodeCertificateStatusResponse
        {
            Status = new IssuanceStatus { State = IssuanceStatus.Types.State.Failed, Err = "no ink" },
        };

        JoinRefusedException refusal = await Assert.ThrowsAsync<JoinRefusedException>(() => JoinAsync(_token));
        Assert.Contains("no ink", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_renews_with_its_certificate_and_a_new_key()
    {
        var source = new NodeIdentitySource(await JoinAsync(_token));
        NodeIdentity before = source.Current;

        NodeIdentity renewed = await Client(() => _server!.Address).RenewAsync(source, Stop());

        Assert.Equal(before.NodeId, _authority.Requests.Last().Peer);
        Assert.Equal("", _authority.Requests.Last().Request.Token);
        Assert.Equal(before.NodeId, renewed.NodeId);
        Assert.NotEqual(
            before.Certificate.PublicKey.ExportSubjectPublicKeyInfo(), renewed.Certificate.PublicKey.ExportSubjectPublicKeyInfo());
        Assert.Same(renewed, source.Current);
        Assert.Equal(renewed.CertificatePem, _keys.ReadCertificate());
    }

    [Fact]
    public async Task A_renewal_brings_the_role_that_the_node_has_by_then()
    {
        var source = new NodeIdentitySource(await JoinAsync(_token));
        _authority.Role = NodeRole.Manager;

        Assert.Equal(NodeRole.Manager, (await Client(() => _server!.Address).RenewAsync(source, Stop())).Role);
    }

    [Fact]
    public async Task A_node_that_missed_a_change_of_roots_learns_it_when_it_renews()
    {
        var source = new NodeIdentitySource(await JoinAsync(_token));
        var next = RootCa.Create(TimeProvider.System);
        _authority.Signer = _authority.Shown = next;

        NodeIdentity renewed = await Client(() => _server!.Address).RenewAsync(source, Stop());

        Assert.Equal(next.BundlePem, renewed.Root.BundlePem);
        Assert.Equal(next.BundlePem, File.ReadAllBytes(_state.RootCertificate));
    }

    [Fact]
    public async Task A_node_whose_clock_is_wrong_is_told_both_times_when_it_joins()
    {
        await JoinAsync(_token);
        Assert.Empty(_log.Lines.Where(l => l.Contains("clock", StringComparison.Ordinal)));
        File.Delete(_state.RootCertificate);
        DateTimeOffset managers = _time.GetUtcNow();
        _time.Advance(TimeSpan.FromMinutes(30));

        await JoinAsync(_token);

        string told = Assert.Single(_log.Lines, l => l.Contains("clock", StringComparison.Ordinal));
        Assert.Contains($"the local time is {_time.GetUtcNow():u}", told, StringComparison.Ordinal);
        Assert.Contains($"{managers:yyyy-MM-dd HH}", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_removed_node_learns_how_to_join_again()
    {
        var source = new NodeIdentitySource(await JoinAsync(_token));
        _authority.NextFailure = new RpcException(
            new Status(StatusCode.PermissionDenied, "Permission denied: node n1 was removed from swarm"));

        JoinRefusedException refusal = await Assert.ThrowsAsync<JoinRefusedException>(
            () => Client(() => _server!.Address).RenewAsync(source, Stop()));

        Assert.EndsWith(
            "delete its state directory, and start it with --join-addr and --join-token", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_was_removed_is_told_so_when_it_renews()
    {
        var source = new NodeIdentitySource(await JoinAsync(_token));
        _authority.NextFailure = new RpcException(new Status(StatusCode.NotFound, "node gone"));

        JoinRefusedException refusal = await Assert.ThrowsAsync<JoinRefusedException>(
            () => Client(() => _server!.Address).RenewAsync(source, Stop()));
        Assert.Contains("node gone", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_renewal_that_reaches_no_manager_ends_when_the_certificate_expires()
    {
        var source = new NodeIdentitySource(await JoinAsync(_token));
        string? address = null;
        Task renewing = Client(() => address).RenewAsync(source, Stop());

        address = _server!.Address;
        _time.Advance(TimeSpan.FromDays(100));

        Assert.Contains("expired", (await Assert.ThrowsAsync<CertificateException>(() => renewing)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Managers_that_cannot_renew_an_expired_certificate_are_not_asked_for_a_new_node_instead()
    {
        var source = new NodeIdentitySource(await JoinAsync(_token));

        JoinRefusedException refusal = await Assert.ThrowsAsync<JoinRefusedException>(
            () => Client(() => _server!.Address).RenewExpiredAsync(source, _token.ToString(), Stop()));

        Assert.Contains("Skep 0.3 or later", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(1, _authority.Issued);
    }

    private static CancellationToken Stop() => new CancellationTokenSource(Timeout).Token;

    private NodeCertificateClient Client(Func<string?> pick) =>
        new(_state, _keys, pick, _time, _log.For<NodeCertificateClient>());

    private async Task<NodeIdentity> JoinAsync(
        JoinToken? token, NodeSpec.Types.Availability availability = NodeSpec.Types.Availability.Active)
    {
        _server ??= await TestServer.StartAsync(
            new NodeIdentitySource(_cluster.Issue(NodeRole.Manager)),
            app =>
            {
                app.MapGrpcService<ScriptedAuthority.RootService>();
                app.MapGrpcService<ScriptedAuthority.NodeService>();
            },
            services => services.AddSingleton(_authority));
        return await Client(() => _server.Address).JoinAsync(token, availability, Stop());
    }

    // The client arms its timers on other threads, so time advances until it is done.
    private async Task AdvanceUntilDoneAsync(Task task, TimeSpan step)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        while (!task.IsCompleted)
        {
            timeout.Token.ThrowIfCancellationRequested();
            _time.Advance(step);
            await Task.WhenAny(task, Waiting(TimeSpan.FromMilliseconds(20)));
        }
    }

    private static async Task Waiting(TimeSpan upTo)
    {
        using var nothing = new SemaphoreSlim(0);
        await nothing.WaitAsync(upTo);
    }
}
