using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Identity;
using Skep.Identity.Certificates;
using Skep.Identity.Files;
using Skep.Identity.Keys;
using Skep.Manager.Certificates;
using Skep.Node.Services;
using Skep.Node.Services.Coordination;
using Skep.Store;

namespace Skep.Node.Tests.Coordination;

/// <summary>ZooKeeper's clients compare a certificate with the address that they connected to.</summary>
public sealed class Certificates_that_clients_are_shown : IAsyncLifetime
{
    private static readonly IPAddress Before = IPAddress.Parse("10.0.0.5");
    private static readonly IPAddress After = IPAddress.Parse("fd00::7");
    private readonly string _directory = Directory.CreateTempSubdirectory("skep-shown-").FullName;
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly ClusterStore _store = new(TimeProvider.System);
    private NodeIdentitySource _identity = null!;
    private ClusterTls _tls = null!;

    public async ValueTask InitializeAsync()
    {
        var state = new StateDirectory(_directory);
        NodeIdentity founder = ClusterBootstrap.Found(state, new NodeKeyFile(state, TimeProvider.System), TimeProvider.System);
        _identity = new NodeIdentitySource(founder);
        _tls = new ClusterTls(_store, _identity, ["node-1", "192.0.2.1"], _time, NullLogger<ClusterTls>.Instance);
        Assert.False(Shown(Before).MatchesHostname("node-1"), "there is no key to sign with before the cluster is there");
        await ClusterBootstrap.CompleteAsync(_store, state, founder, new(), TestContext.Current.CancellationToken);
    }

    public ValueTask DisposeAsync()
    {
        _store.Dispose();
        Directory.Delete(_directory, recursive: true);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public void Hold_the_managers_names_its_addresses_and_what_its_nodes_certificate_holds()
    {
        X509Certificate2 shown = Shown(Before);
        Assert.All(
            ["node-1", "192.0.2.1", "10.0.0.5", "swarm-manager", _identity.Current.NodeId],
            name => Assert.True(shown.MatchesHostname(name), name));
        Assert.False(shown.MatchesHostname("fd00::7"));
        Assert.Equal(_identity.Current.Subject, NodeSubject.Of(shown));
        Assert.NotNull(TrustedChain.Issuer(shown, [], _identity.Current.Root, DateTimeOffset.UtcNow));
    }

    [Fact]
    public void Are_signed_anew_for_another_address_and_when_the_nodes_is_renewed_and_stay_otherwise()
    {
        X509Certificate2 first = Shown(Before);
        Assert.Equal(first, Shown(Before));
        X509Certificate2 moved = Shown(After);
        Assert.All(["10.0.0.5", "fd00::7"], name => Assert.True(moved.MatchesHostname(name), name));
        Assert.Equal(moved, Shown(Before));

        _identity.ReplaceRoot(_identity.Current.Root, DateTimeOffset.UtcNow);
        Assert.NotEqual(moved, Shown(Before));
    }

    [Fact]
    public void Are_one_for_all_addresses_of_the_loopback()
    {
        X509Certificate2 first = Shown(IPAddress.Loopback);
        Assert.All(["127.0.0.1", "::1"], name => Assert.True(first.MatchesHostname(name), name));
        Assert.Equal(first, Shown(IPAddress.Parse("127.1.2.3")));
    }

    [Fact]
    public async Task Are_the_nodes_own_where_the_cluster_has_no_key_to_sign_with_which_is_asked_for_once_a_minute()
    {
        ByteString key = _store.Read(ClusterObject.Find)!.RootCa.CaKey;
        await SetKeyAsync(ByteString.Empty);
        Assert.Equal(_identity.Current.Certificate, Shown(Before));

        await SetKeyAsync(key);
        Assert.Equal(_identity.Current.Certificate, Shown(After));
        _time.Advance(TimeSpan.FromMinutes(1));
        X509Certificate2 signed = Shown(Before);
        Assert.All(["10.0.0.5", "fd00::7"], name => Assert.True(signed.MatchesHostname(name), name));
    }

    [Fact]
    public async Task Stay_those_that_were_signed_last_where_the_key_has_gone()
    {
        X509Certificate2 signed = Shown(Before);
        await SetKeyAsync(ByteString.Empty);
        Assert.Equal(signed, Shown(After));
    }

    [Theory]
    [InlineData("2181", "10.0.0.1", "10.0.0.1 node-1 localhost")]
    [InlineData("0.0.0.0:2181", "hive.example", "hive.example node-1 localhost")]
    [InlineData("[::]:2181", "[fd00::1]", "fd00::1 node-1 localhost")]
    [InlineData("bees.example:2181", "10.0.0.1", "10.0.0.1 bees.example node-1 localhost")]
    public void Hold_what_the_flags_name(string coordination, string advertised, string hosts)
    {
        var options = new NodeOptions
        {
            StateDirectory = _directory,
            Hostname = "node-1",
            ServiceFlags = NodeServices.Parse("--coordination", coordination),
        };
        Assert.Equal(hosts, string.Join(' ', CoordinationFlags.HostsOf(options, advertised)));
    }

    private Task SetKeyAsync(ByteString key) => _store.UpdateAsync(tx =>
    {
        Cluster cluster = ClusterObject.Find(tx)!.Clone();
        cluster.RootCa.CaKey = key;
        tx.Update(cluster);
    });

    private X509Certificate2 Shown(IPAddress address)
    {
        SslServerAuthenticationOptions options = _tls.For(address);
        return options.ServerCertificateContext!.TargetCertificate;
    }
}
