using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Api;
using Skep.Identity.Tokens;

namespace Skep.Manager.Tests.Control;

public sealed class ClusterTests : IDisposable
{
    private readonly ControlCluster _cluster = new();

    [Fact]
    public async Task No_key_ever_leaves_with_a_cluster()
    {
        _cluster.Change<Cluster>(_cluster.Cluster.Id, c =>
        {
            c.RootCa.RootRotation = new() { CaKey = ByteString.CopyFromUtf8("next key") };
            c.Spec.CaConfig.SigningCaKey = ByteString.CopyFromUtf8("wanted key");
            c.Spec.CaConfig.SigningCaCert = ByteString.CopyFromUtf8("wanted certificate");
            c.UnlockKeys.Add(new EncryptionKey { Key = ByteString.CopyFromUtf8("unlock key") });
        });
        Cluster seen = (await _cluster.Api.GetCluster(new() { ClusterId = _cluster.Cluster.Id }, null!)).Cluster;
        Cluster listed = Assert.Single(
            (await _cluster.Api.ListClusters(new() { Filters = new() { Names = { "default" } } }, null!)).Clusters);
        foreach (Cluster c in new[] { seen, listed })
        {
            Assert.True(c.RootCa.CaKey.IsEmpty);
            Assert.True(c.RootCa.RootRotation.CaKey.IsEmpty);
            Assert.True(c.Spec.CaConfig.SigningCaKey.IsEmpty);
            Assert.True(c.Spec.CaConfig.SigningCaCert.IsEmpty);
            Assert.Empty(c.UnlockKeys);
            Assert.Empty(c.NetworkBootstrapKeys);
            Assert.Equal(_cluster.Cluster.RootCa.JoinTokens, c.RootCa.JoinTokens);
        }
        Assert.False(_cluster.Cluster.RootCa.CaKey.IsEmpty);
    }

    [Fact]
    public async Task Settings_are_changed_in_the_version_that_was_read()
    {
        Cluster before = _cluster.Cluster;
        await Update(s =>
        {
            s.Orchestration.TaskHistoryRetentionLimit = 9;
            s.Dispatcher.HeartbeatPeriod = GoDuration.Parse("7s");
            s.CaConfig.NodeCertExpiry = GoDuration.Parse("1h");
        });
        Assert.Equal(9, _cluster.Cluster.Spec.Orchestration.TaskHistoryRetentionLimit);
        await ControlCluster.Refused(StatusCode.Unknown, "update out of sequence", () => Update(_ => { }, at: before));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task A_token_is_rotated_on_request(bool worker, bool manager)
    {
        JoinTokens before = _cluster.Cluster.RootCa.JoinTokens;
        await Update(_ => { }, new() { WorkerJoinToken = worker, ManagerJoinToken = manager });
        JoinTokens after = _cluster.Cluster.RootCa.JoinTokens;
        Assert.Equal(worker, before.Worker != after.Worker);
        Assert.Equal(manager, before.Manager != after.Manager);
        Assert.Equal(JoinToken.Parse(before.Worker).RootDigest, JoinToken.Parse(after.Worker).RootDigest);
    }

    [Fact]
    public async Task Autolock_creates_rotates_and_deletes_its_key()
    {
        await Update(s => s.EncryptionConfig.AutoLockManagers = true);
        EncryptionKey first = Assert.Single(_cluster.Cluster.UnlockKeys);
        Assert.Equal(("swarm-manager", 32), (first.Subsystem, first.Key.Length));
        await Update(_ => { });
        Assert.Equal(first, Assert.Single(_cluster.Cluster.UnlockKeys));
        await Update(_ => { }, new() { ManagerUnlockKey = true });
        Assert.NotEqual(first.Key, Assert.Single(_cluster.Cluster.UnlockKeys).Key);
        await Update(s => s.EncryptionConfig.AutoLockManagers = false);
        Assert.Empty(_cluster.Cluster.UnlockKeys);
    }

    [Theory]
    [InlineData("expiry", "minimum certificate expiry time is: 1h0m0s")]
    [InlineData("name", "modification of cluster name is not allowed")]
    [InlineData("negative heartbeat", "heartbeat time period cannot be a negative duration")]
    [InlineData("short heartbeat", "heartbeat time period 1ms is too short: it must be at least 100ms")]
    [InlineData(
        "silence timeout",
        "invalid silence timeout \"-1m\" (label skep.silence-timeout): expected a duration from 0s to 8760h, such as 10m")]
    [InlineData("hash", "hashing algorithm is not supported: md5")]
    [InlineData("key alone", "if a signing CA key is provided, the signing CA cert must also be provided")]
    public async Task A_bad_spec_is_refused_and_nothing_changes(string what, string words)
    {
        Cluster before = _cluster.Cluster;
        await ControlCluster.Refused(StatusCode.InvalidArgument, words, () => Update(s =>
        {
            switch (what)
            {
                case "expiry":
                    s.CaConfig.NodeCertExpiry = GoDuration.Parse("59m");
                    break;
                case "name":
                    s.Annotations.Name = "other";
                    break;
                case "negative heartbeat":
                    s.Dispatcher.HeartbeatPeriod = GoDuration.Parse("-1s");
                    break;
                case "short heartbeat":
                    s.Dispatcher.HeartbeatPeriod = GoDuration.Parse("1ms");
                    break;
                case "silence timeout":
                    s.Annotations.Labels[SilenceTimeout.Label] = "-1m";
                    break;
                case "hash":
#pragma warning disable CS0612 // what old clients write
                    s.AcceptancePolicy = new()
                    {
                        Policies = { new AcceptancePolicy.Types.RoleAdmissionPolicy { Secret = new() { Alg = "md5" } } },
                    };
#pragma warning restore CS0612
                    break;
                default:
                    s.CaConfig.SigningCaKey = ByteString.CopyFromUtf8("x");
                    break;
            }
        }));
        Assert.Same(before, _cluster.Cluster);
    }

    [Fact]
    public async Task An_external_CA_is_refused_with_the_reason()
    {
        await ControlCluster.RefusedAbout(
            StatusCode.Unimplemented,
            "external CAs are not supported yet",
            () => Update(s => s.CaConfig.ExternalCas.Add(new ExternalCA { Url = "https://ca" })));
    }

    [Fact]
    public async Task A_request_must_name_its_object()
    {
        await ControlCluster.Refused(StatusCode.InvalidArgument, "invalid argument", () => _cluster.Api.GetCluster(new(), null!));
        await ControlCluster.Refused(
            StatusCode.NotFound, "cluster x not found", () => _cluster.Api.GetCluster(new() { ClusterId = "x" }, null!));
        await ControlCluster.Refused(
            StatusCode.InvalidArgument, "invalid argument", () => _cluster.Api.UpdateCluster(new() { ClusterId = "x" }, null!));
        await ControlCluster.Refused(
            StatusCode.NotFound,
            "cluster x not found",
            () => _cluster.Api.UpdateCluster(new() { ClusterId = "x", ClusterVersion = new(), Spec = _cluster.Cluster.Spec }, null!));
    }

    public void Dispose() => _cluster.Dispose();

    // As a client does it: what was read is changed and sent back.
    private async Task Update(Action<ClusterSpec> change, KeyRotation? rotation = null, Cluster? at = null)
    {
        Cluster seen = at ?? (await _cluster.Api.GetCluster(new() { ClusterId = _cluster.Cluster.Id }, null!)).Cluster;
        ClusterSpec spec = seen.Spec.Clone();
        change(spec);
        await _cluster.Api.UpdateCluster(
            new() { ClusterId = seen.Id, ClusterVersion = seen.Meta.Version, Spec = spec, Rotation = rotation }, null!);
    }
}
