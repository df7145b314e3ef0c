using Docker.Swarmkit.V1;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Identity;
using Skep.Identity.Authorization;
using Skep.Identity.Certificates;
using Skep.Identity.Files;
using Skep.Identity.Keys;
using Skep.Identity.Tokens;
using Skep.Linux;
using Skep.Manager.Certificates;
using Skep.Store;
using State = Docker.Swarmkit.V1.IssuanceStatus.Types.State;

namespace Skep.Manager.Tests.Certificates;

public sealed class ClusterBootstrapTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("skep-founding-").FullName;
    private readonly ClusterStore _store = new(TimeProvider.System);
    private readonly StateDirectory _state;
    private readonly NodeKeyFile _keys;

    public ClusterBootstrapTests()
    {
        _state = new StateDirectory(_directory);
        _keys = new NodeKeyFile(_state, TimeProvider.System);
    }

    private string RootKey => Path.Combine(_state.CertificatesDirectory, "swarm-root-ca.key");

    public void Dispose()
    {
        _store.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task The_first_manager_bootstraps_a_cluster_with_SwarmKits_defaults()
    {
        NodeIdentity firstManager = Found();
        await CompleteAsync(firstManager);

        Cluster cluster = _store.Read(ClusterObject.Find)!;
        Assert.Equal(firstManager.ClusterId, cluster.Id);
        Assert.Equal(5, cluster.Spec.Orchestration.TaskHistoryRetentionLimit);
        Assert.Equal(TimeSpan.FromSeconds(5), cluster.Spec.Dispatcher.HeartbeatPeriod.ToTimeSpan());
        Assert.Equal(TimeSpan.FromHours(2160), cluster.Spec.CaConfig.NodeCertExpiry.ToTimeSpan());
        Assert.False(cluster.Spec.EncryptionConfig.AutoLockManagers);
        Assert.Equal(firstManager.Root.DigestText, cluster.RootCa.CaCertHash);
        Assert.Equal(firstManager.Root.Digest, JoinToken.Parse(cluster.RootCa.JoinTokens.Worker).RootDigest);
        Assert.Equal(firstManager.Root.Digest, JoinToken.Parse(cluster.RootCa.JoinTokens.Manager).RootDigest);
        Assert.NotEqual(cluster.RootCa.JoinTokens.Worker, cluster.RootCa.JoinTokens.Manager);
        Assert.All(
            ["networking:gossip", "networking:ipsec"], s => Assert.Equal(3, cluster.NetworkBootstrapKeys.Count(k => k.Subsystem == s)));
        Assert.All(cluster.NetworkBootstrapKeys, k => Assert.Equal(16, k.Key.Length));
    }

    [Fact]
    public async Task A_cluster_has_the_networks_of_every_engine_and_one_for_ingress()
    {
        await CompleteAsync(Found());

        List<Network> networks = _store.Read(v => v.List<Network>().OrderBy(n => n.Spec.Annotations.Name).ToList());
        Assert.Equal(["bridge", "host", "ingress"], networks.Select(n => n.Spec.Annotations.Name));
        Assert.Equal(["bridge", "host", ""], networks.Select(n => n.Spec.DriverConfig.Name));
        Assert.Equal(
            [true, true, false], networks.Select(n => n.Spec.Annotations.Labels.Contains(new("com.docker.swarm.predefined", "true"))));
        Assert.Equal([false, false, true], networks.Select(n => n.Spec.Ingress));
    }

    [Fact]
    public async Task A_cluster_from_before_there_were_first_networks_gets_them()
    {
        NodeIdentity firstManager = Found();
        await CompleteAsync(firstManager);
        await _store.UpdateAsync(
            tx => tx.List<Network>().ToList().ForEach(n => tx.Remove<Network>(n.Id)), TestContext.Current.CancellationToken);
        await HaveAsync("host", "host");

        await CompleteAsync(firstManager);

        Assert.Equal(["bridge", "host", "ingress"], Names());
        Assert.True(_store.Read(v => v.Get<Network>("host"))!.Spec.Annotations.Labels.ContainsKey("com.docker.swarm.predefined"));
    }

    [Fact]
    public async Task What_a_user_did_with_the_first_networks_stays()
    {
        NodeIdentity firstManager = Found();
        await CompleteAsync(firstManager);
        await _store.UpdateAsync(
            tx => tx.List<Network>().Where(n => n.Spec.Annotations.Name != "host").ToList().ForEach(n => tx.Remove<Network>(n.Id)),
            TestContext.Current.CancellationToken);
        await HaveAsync("bridge", "overlay");
        ulong version = _store.Version;

        await CompleteAsync(firstManager);

        Assert.Equal(["bridge", "host"], Names());
        Assert.Equal(version, _store.Version);
    }

    [Fact]
    public async Task The_first_managers_node_has_its_certificate_without_a_request()
    {
        NodeIdentity firstManager = Found();
        await CompleteAsync(firstManager);

        Node node = _store.Read(v => v.Get<Node>(firstManager.NodeId))!;
        Assert.Equal((NodeRole.Manager, NodeRole.Manager), (node.Role, node.Spec.DesiredRole));
        Assert.Equal(State.Issued, node.Certificate.Status.State);
        Assert.True(node.Certificate.Csr.IsEmpty);
    }

    [Fact]
    public async Task A_manager_that_was_off_past_the_end_of_its_certificate_signs_a_new_one_for_itself()
    {
        NodeIdentity firstManager = Found();
        await CompleteAsync(firstManager);
        var later = new FakeTimeProvider(firstManager.Certificate.NotAfter.AddDays(1));
        var source = new NodeIdentitySource(NodeIdentityStore.Load(_state, _keys, later.GetUtcNow(), allowExpired: true)!);

        Assert.True(OwnCertificate.RenewIfExpired(() => _store.Read(ClusterObject.Find), _keys, source, later));

        Assert.Equal(firstManager.Subject, source.Current.Subject);
        Assert.Equal(
            source.Current.Certificate.Thumbprint, NodeIdentityStore.Load(_state, _keys, later.GetUtcNow())!.Certificate.Thumbprint);
        Assert.False(OwnCertificate.RenewIfExpired(() => _store.Read(ClusterObject.Find), _keys, source, later));
    }

    [Fact]
    public async Task A_manager_whose_clock_was_ahead_replaces_the_certificate_that_it_signed_meanwhile()
    {
        NodeIdentity firstManager = Found();
        await CompleteAsync(firstManager);
        var source = new NodeIdentitySource(firstManager);
        var ahead = new FakeTimeProvider(firstManager.Certificate.NotAfter.AddDays(1));
        Assert.True(OwnCertificate.RenewIfExpired(() => _store.Read(ClusterObject.Find), _keys, source, ahead));

        Assert.True(OwnCertificate.RenewIfExpired(() => _store.Read(ClusterObject.Find), _keys, source, TimeProvider.System));

        Assert.False(source.Current.IsPremature(DateTimeOffset.UtcNow));
    }

    [Fact]
    public async Task The_root_key_leaves_the_disk_when_it_is_in_the_cluster()
    {
        NodeIdentity firstManager = Found();
        Assert.Equal(WholeFile.Secret, File.GetUnixFileMode(RootKey));

        await CompleteAsync(firstManager);

        Assert.False(File.Exists(RootKey));
        Assert.True(ClusterObject.SigningRoot(_store.Read(ClusterObject.Find)!.RootCa).CanSign);
    }

    [Fact]
    public async Task An_interrupted_bootstrap_resumes_with_the_same_cluster()
    {
        NodeIdentity firstManager = Found();

        NodeIdentity back = NodeIdentityStore.Load(_state, new NodeKeyFile(_state, TimeProvider.System), TimeProvider.System.GetUtcNow())!;
        await CompleteAsync(back);

        Assert.Equal(firstManager.ClusterId, _store.Read(ClusterObject.Find)!.Id);
        Assert.Equal(firstManager.Root.DigestText, _store.Read(ClusterObject.Find)!.RootCa.CaCertHash);
    }

    [Fact]
    public void A_bootstrap_interrupted_before_the_first_certificate_keeps_the_root()
    {
        NodeIdentity first = Found();
        File.Delete(_state.NodeKey);
        File.Delete(_state.NodeCertificate);

        Assert.Equal(first.Root.DigestText, Found().Root.DigestText);
    }

    [Fact]
    public async Task Completing_twice_changes_nothing()
    {
        NodeIdentity firstManager = Found();
        await CompleteAsync(firstManager);
        ulong version = _store.Version;

        await CompleteAsync(firstManager);

        Assert.Equal(version, _store.Version);
    }

    [Fact]
    public async Task A_log_without_a_cluster_and_a_disk_without_a_root_key_is_named()
    {
        NodeIdentity firstManager = Found();
        File.Delete(RootKey);

        CertificateException refusal = await Assert.ThrowsAsync<CertificateException>(() => CompleteAsync(firstManager));
        Assert.Contains(_state.CertificatesDirectory, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_unlock_key_is_shown_only_while_autolock_is_on()
    {
        byte[] unlockKey = UnlockKey.Generate();
        await CompleteAsync(Found(), new BootstrapSettings { UnlockKey = unlockKey });
        var service = new CertificateAuthorityService(_store, () => throw new InvalidOperationException());

        GetUnlockKeyResponse locked = await service.GetUnlockKey(new GetUnlockKeyRequest(), new FakeCall(CallerIdentity.Anonymous));
        await ChangeAsync(c => c.Spec.EncryptionConfig.AutoLockManagers = false);
        GetUnlockKeyResponse open = await service.GetUnlockKey(new GetUnlockKeyRequest(), new FakeCall(CallerIdentity.Anonymous));

        Assert.Equal(unlockKey, locked.UnlockKey.ToByteArray());
        Assert.True(open.UnlockKey.IsEmpty);
        Assert.True(open.Version.Index > locked.Version.Index);
    }

    [Fact]
    public async Task The_root_CA_is_shown_byte_by_byte_even_before_there_is_a_cluster_object()
    {
        NodeIdentity firstManager = Found();
        var service = new CertificateAuthorityService(_store, () => firstManager.Root);
        var call = new FakeCall(CallerIdentity.Anonymous);

        GetRootCACertificateResponse before = await service.GetRootCACertificate(new GetRootCACertificateRequest(), call);
        await CompleteAsync(firstManager);
        GetRootCACertificateResponse after = await service.GetRootCACertificate(new GetRootCACertificateRequest(), call);

        Assert.Equal(firstManager.Root.BundlePem, before.Certificate.ToByteArray());
        Assert.Equal(before, after);
    }

    [Fact]
    public async Task A_managers_key_file_follows_the_clusters_lock()
    {
        await CompleteAsync(Found());
        _keys.WriteDataKeys(DataKeys.Generate());
        await using var follower = new ManagerLock(
            _store, static _ => Task.FromResult(true), _keys, TimeProvider.System, NullLogger<ManagerLock>.Instance);
        follower.Start();
        byte[] unlockKey = UnlockKey.Generate();

        await ChangeAsync(c =>
        {
            c.Spec.EncryptionConfig.AutoLockManagers = true;
            c.UnlockKeys.Add(new EncryptionKey { Subsystem = "swarm-manager", Key = ByteString.CopyFrom(unlockKey) });
        });
        await Poll.UntilAsync(() => _keys.KeyEncryptionKey.Locks, "the key file is locked");
        Assert.Throws<KeyLockedException>(() => new NodeKeyFile(_state, TimeProvider.System).Read());
        Assert.NotNull(new NodeKeyFile(_state, TimeProvider.System, unlockKey).Read().DataKeys.Current);

        await ChangeAsync(c => c.Spec.EncryptionConfig.AutoLockManagers = false);
        await Poll.UntilAsync(() => !_keys.KeyEncryptionKey.Locks, "the key file is unlocked");
        Assert.NotNull(new NodeKeyFile(_state, TimeProvider.System).Read().DataKeys.Current);
    }

    private NodeIdentity Found() => ClusterBootstrap.Found(_state, _keys, TimeProvider.System);

    private Task CompleteAsync(NodeIdentity firstManager, BootstrapSettings? settings = null) =>
        ClusterBootstrap.CompleteAsync(_store, _state, firstManager, settings ?? new(), CancellationToken.None);

    private async Task ChangeAsync(Action<Cluster> change) => await _store.UpdateAsync(tx =>
    {
        Cluster cluster = ClusterObject.Find(tx)!.Clone();
        change(cluster);
        tx.Update(cluster);
    });

    private List<string> Names() =>
        _store.Read(v => v.List<Network>().Select(n => n.Spec.Annotations.Name).Order(StringComparer.Ordinal).ToList());

    private Task HaveAsync(string name, string driver) => _store.UpdateAsync(
        tx => tx.Create(
            new Network { Id = name, Spec = new() { Annotations = new() { Name = name }, DriverConfig = new() { Name = driver } } }),
        TestContext.Current.CancellationToken);
}
