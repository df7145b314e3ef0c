using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Skep.Api;
using Skep.Manager.Routing;
using Skep.Manager.Routing.Routers;
using Skep.Manager.Tests.Endpoints;
using Skep.Manager.Tests.Support;
using Skep.Store;
using Skep.TestObjects;
using Skep.V1;

namespace Skep.Manager.Tests.Routing.Routers;

/// <summary>A leader with the routers m1 (a manager) and w1 (an allowed worker), and the worker w2, which is not allowed.</summary>
internal sealed class RouterCluster : IAsyncDisposable
{
    private static readonly StoredKind<SiteCertificate> Certificates = new("test.certificate", SiteCertificate.Parser);
    private static readonly StoredKind<AcmeChallenge> Challenges = new("test.challenge", AcmeChallenge.Parser);

    public RouterCluster()
    {
        Store = new(Time);
        Store.Put(Router("m1", NodeRole.Manager), Router("w1", NodeRole.Worker), Router("w2", NodeRole.Worker));
        Store.Put(Objects.Running("t1", "w2"), Objects.Running("t2", "w2"));
        Allow("w1");
        var source = new SiteSource(
            static view => [.. Certificates.All(view).Select(static stored => stored.Value)],
            static view => [.. Challenges.All(view).Select(static stored => stored.Value)],
            static change => change.Object is Resource { Kind: "test.certificate" or "test.challenge" });
        Hub = new(Store, _ => CatchUp(), source, Time, Log.For<RouterHub>());
    }

    public FakeTimeProvider Time { get; } = new();

    public ClusterStore Store { get; }

    public RouterHub Hub { get; }

    public KeptLog Log { get; } = new();

    public Func<Task<bool>> CatchUp { get; set; } = static () => Task.FromResult(true);

    public static async Task<RpcException> ErrorOfAsync(Task call) =>
        await Assert.ThrowsAsync<RpcException>(() => call.Within("the error"));

    public Task LeadAsync()
    {
        Hub.Start();
        return Poll.UntilAsync(() => Hub.IsRunning, "the loop starts");
    }

    public void Allow(params string[] workers) => Store.Commit(tx => StoredSettings.Put(tx, new() { RouterNodeIds = { workers } }));

    public void PutCertificates(string key, params IEnumerable<string> hosts) => Store.BatchAsync(
        hosts, (tx, host) => Certificates.Put(tx, host, new() { Host = host, Key = key })).GetAwaiter().GetResult();

    public void RemoveCertificate(string host) => Store.Commit(tx => Certificates.Remove(tx, host));

    public void PutChallenge(AcmeChallenge challenge) => Store.Commit(tx => Challenges.Put(tx, challenge.Token, challenge));

    public Task<RouterStream> OpenAsync(string node) => Hub.OpenAsync(node, TestContext.Current.CancellationToken);

    /// <summary>Opens a stream, reports, and applies the first update.</summary>
    public async Task<RouterStream> ConnectAsync(string node)
    {
        RouterStream stream = await OpenAsync(node);
        Hub.Receive(stream, new() { Report = new() });
        await ApplyAsync(stream);
        return stream;
    }

    public async Task<List<RouterUpdate>> ReceiveAsync(RouterStream stream)
    {
        List<RouterUpdate> parts;
        do
        {
            await stream.Ready.WaitAsync(TestContext.Current.CancellationToken).AsTask().Within("an update");
        }
        while ((parts = Hub.Take(stream)).Count == 0);
        return parts;
    }

    public async Task<List<RouterUpdate>> ApplyAsync(RouterStream stream)
    {
        List<RouterUpdate> parts = await ReceiveAsync(stream);
        Assert.True(Hub.Receive(stream, new() { AppliedSequence = parts[^1].Sequence }));
        return parts;
    }

    public Task<int> DrainAsync(string task, int seconds = 600, string node = "w2") =>
        Hub.DrainAsync(node, task, TimeSpan.FromSeconds(seconds), TestContext.Current.CancellationToken);

    public async ValueTask DisposeAsync()
    {
        await Hub.DisposeAsync();
        Store.Dispose();
    }

    private static Node Router(string id, NodeRole role) => A.Node(id).With(node =>
    {
        node.Role = role;
        node.Description.Engine.Labels[RouterLabel.OfNode] = "[::]:443";
    });
}
