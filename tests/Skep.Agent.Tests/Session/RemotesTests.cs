using Docker.Swarmkit.V1;
using Skep.Agent.Session;
using Skep.Identity.Files;

namespace Skep.Agent.Tests.Session;

public sealed class RemotesTests
{
    private static readonly KnownManager A = new("a", "10.0.0.1:4242");
    private static readonly KnownManager B = new("b", "10.0.0.2:4242");

    private static WeightedPeer Peer(KnownManager manager) =>
        new() { Peer = new Peer { NodeId = manager.NodeId, Addr = manager.Address }, Weight = 10 };

    [Fact]
    public void A_session_message_replaces_the_list_of_managers_and_saves_it()
    {
        var saved = new List<IReadOnlyList<KnownManager>>();
        var remotes = new Remotes([new("", "10.0.0.9:4242")], new Random(1), saved.Add);
        remotes.Replace([Peer(A), Peer(B)]);
        Assert.Equal([A, B], remotes.All.Order(Comparer<KnownManager>.Create((x, y) => string.CompareOrdinal(x.NodeId, y.NodeId))));
        Assert.Equal(2, Assert.Single(saved).Count);

        remotes.Replace([Peer(B), Peer(A)]);
        Assert.Single(saved);
    }

    [Fact]
    public void A_message_without_managers_keeps_the_known_managers()
    {
        var remotes = new Remotes([A], new Random(1));
        remotes.Replace([]);
        remotes.Replace([new WeightedPeer { Peer = new Peer { NodeId = "x" } }]);
        Assert.Equal([A], remotes.All);
    }

    [Fact]
    public void A_manager_that_fails_is_chosen_rarely_but_not_never()
    {
        var remotes = new Remotes([A, B], new Random(1));
        for (int i = 0; i < 10; i++)
        {
            remotes.Observe(A, succeeded: false);
            remotes.Observe(B, succeeded: true);
        }

        int chosen = Enumerable.Range(0, 2000).Count(_ => remotes.Select() == A);
        Assert.InRange(chosen, 1, 100);
    }

    [Fact]
    public void While_no_manager_responds_each_other_attempt_goes_to_the_hint_whatever_the_list_is()
    {
        KnownManager hint = new("", "manager.example:4242");
        var remotes = new Remotes([], new Random(1), hint: hint);
        Assert.Equal(hint, remotes.Select());

        remotes.Replace([Peer(A)]);
        Assert.Equal([A, hint, A, hint], Enumerable.Range(0, 4).Select(_ => Fail(remotes)));

        remotes.Observe(hint, succeeded: true);
        Assert.Equal([A, A], Enumerable.Range(0, 2).Select(_ => remotes.Select()));
        Assert.Equal([A], remotes.All);
    }

    [Fact]
    public void Every_manager_is_tried_once_before_any_is_tried_again()
    {
        KnownManager c = new("c", "10.0.0.3:4242");
        var remotes = new Remotes([A, B, c], new Random(1));
        for (int round = 0; round < 20; round++)
        {
            Assert.Equal(3, Enumerable.Range(0, 3).Select(_ => Fail(remotes)).Distinct().Count());
        }
    }

    [Fact]
    public void A_worker_finds_the_next_leader_before_its_tasks_are_rescheduled()
    {
        // A manager is permanently dead, and for three seconds the others have no leader. The managers wait 15 s for a node.
        for (int seed = 0; seed < 2000; seed++)
        {
            var random = new Random(seed);
            KnownManager c = new("c", "10.0.0.3:4242");
            var remotes = new Remotes([A, B, c], random);
            var backoff = new SessionBackoff(random);
            TimeSpan now = TimeSpan.Zero;
            while (remotes.Select() is var manager && (manager == A || now < TimeSpan.FromSeconds(3)))
            {
                backoff.Failed(remotes.Observe(manager!, succeeded: false));
                now += backoff.NextDelay();
            }

            Assert.True(now < TimeSpan.FromSeconds(15), $"seed {seed}: back after {now.TotalSeconds:0.0} s");
        }
    }

    private static KnownManager? Fail(Remotes remotes)
    {
        KnownManager? chosen = remotes.Select();
        remotes.Observe(chosen!, succeeded: false);
        return chosen;
    }

    [Fact]
    public async Task A_node_that_knows_no_manager_is_notified_when_one_becomes_known()
    {
        var remotes = new Remotes([], new Random(1));
        Assert.Null(remotes.Select());
        Task change = remotes.NextChangeAsync(CancellationToken.None);
        remotes.Add(A);
        await change.WaitAsync(TimeSpan.FromSeconds(5));
        Assert.Equal(A, remotes.Select());
    }
}
