using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Skep.Api;
using Skep.Manager.Encryption;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Endpoints;

public sealed class The_switch_of_encryption : IDisposable
{
    private static readonly string[] Ids = ["n1", "n2", "n3", "n4"];

    private readonly FakeTimeProvider _time = new();
    private readonly ClusterStore _store;
    private int _keys;

    public The_switch_of_encryption()
    {
        _store = new(_time);
        foreach ((int index, string id) in Ids.Index())
        {
            var node = new Node { Id = id, Spec = new(), Description = new() { Hostname = id, Engine = new() } };
            node.Status = new() { State = NodeStatus.Types.State.Ready };
            node.Description.Engine.Labels[SkepMark.EngineLabel] = SkepMark.Version;
            node.Description.Engine.Labels[DataPathLabels.Endpoint] = $"192.0.2.{index + 1}:4789";
            node.Description.Engine.Labels[EncryptionLabels.Offer] = NewOffer();
            _store.Put(node);
        }
    }

    private EncryptionFacts Facts => new(_store.CaptureLists());

    private EncryptionReport Report => new(Facts, static _ => null);

    public void Dispose() => _store.Dispose();

    [Fact]
    public void Keeps_all_nodes_in_neighboring_phases_however_often_it_is_reversed()
    {
        for (int seed = 0; seed < 20; seed++)
        {
            var random = new Random(seed);
            for (int step = 0; step < 100; step++)
            {
                Action action = random.Next(10) switch
                {
                    0 => () => Request(new() { Enabled = random.Next(3) > 0 }),
                    < 4 => Lead,
                    _ => () => Follow(Ids[random.Next(Ids.Length)]),
                };
                action();
                int[] phases = [.. Facts.Members.Select(static node => (int)EncryptionLabels.AppliedBy(node).Phase)];
                Assert.True(phases.Max() - phases.Min() <= 1, $"seed {seed}, step {step}: {string.Join(' ', phases)}");
            }
        }
        Request(new() { Enabled = true });
        Settle(Ids);
        Assert.Equal((true, EncryptionPhase.Require), (Report.Status().IsComplete, Facts.Settings!.Phase));
        Assert.Equal(Ids.Length, Facts.Peers.Values.DistinctBy(static peer => peer.Address).Count());
    }

    [Fact]
    public void Replaces_no_key_while_a_node_would_miss_it_and_says_so()
    {
        Request(new() { Enabled = true });
        Settle(Ids);
        Request(new() { RotateKeys = true });
        SetState("n4", NodeStatus.Types.State.Down);
        Settle(Ids[..3]);

        Assert.Equal(4u, Report.Status().KeysToRotate);
        Assert.Single(Report.Problems());
        Assert.Contains("n4", Assert.Throws<RpcException>(() => Request(new() { RotateKeys = true })).Status.Detail);

        _store.Commit(static tx => tx.Remove<Node>("n4"));
        Settle(Ids[..3]);
        Assert.Equal((0u, 3), (Report.Status().KeysToRotate, Facts.Peers.Count));
        Assert.Empty(Report.Problems());
    }

    [Fact]
    public void Accepts_the_next_key_of_a_node_only_when_that_node_would_learn_of_it()
    {
        Request(new() { Enabled = true });
        Settle(Ids);
        Request(new() { RotateKeys = true });
        Settle([]);
        string rotating = Facts.Peers.Single(static peer => peer.Value.RetiredKey == peer.Value.PublicKey).Key;
        string key = Facts.Peers[rotating].PublicKey;
        _store.Change<Node>(rotating, node => node.Description.Engine.Labels[EncryptionLabels.Offer] = NewOffer());

        SetState(rotating, NodeStatus.Types.State.Unknown);
        Settle([]);
        Assert.Equal(key, Facts.Peers[rotating].PublicKey);

        SetState(rotating, NodeStatus.Types.State.Ready);
        Settle([]);
        Assert.NotEqual(key, Facts.Peers[rotating].PublicKey);
    }

    [Theory]
    [InlineData("192.0.2.0/24", "overlaps the address")]
    [InlineData("10.1.0.0/16", "overlaps the address pool")]
    [InlineData("127.0.0.0/8", "invalid subnet")]
    public void Refuses_a_subnet_that_is_in_use(string subnet, string reason) =>
        Assert.Contains(reason, Assert.Throws<RpcException>(() => Request(new() { Subnet = subnet })).Status.Detail);

    private string NewOffer() => EncryptionLabels.Format(
        new WireGuardOffer(Convert.ToBase64String([.. BitConverter.GetBytes(++_keys), .. new byte[28]]), 4244, 1500, IsUserspace: false));

    private void SetState(string id, NodeStatus.Types.State state) => _store.Change<Node>(id, node => node.Status.State = state);

    private void Request(UpdateEncryptionRequest request)
    {
        EncryptionSettings settings = EncryptionRequests.Apply(request, Facts, _time.GetUtcNow());
        _store.Commit(tx => StoredEncryption.Put(tx, settings));
    }

    private void Lead() =>
        new EncryptionService(_store, null!, _time, Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance)
            .StepAsync(CancellationToken.None).GetAwaiter().GetResult();

    private void Follow(string id)
    {
        (EncryptionSettings settings, WireGuardPeer? own) = (Facts.Settings ?? new(), Facts.Peers.GetValueOrDefault(id));
        _store.Change<Node>(id, node =>
        {
            node.Description.Engine.Labels[EncryptionLabels.Applied] = EncryptionLabels.Format(settings.Phase, settings.Step);
            if (own?.RetiredKey == EncryptionLabels.OfferOf(node)!.PublicKey)
            {
                node.Description.Engine.Labels[EncryptionLabels.Offer] = NewOffer();
            }
        });
    }

    private void Settle(string[] running)
    {
        for (int round = 0; round < 20; round++)
        {
            Lead();
            Array.ForEach(running, Follow);
        }
    }
}
