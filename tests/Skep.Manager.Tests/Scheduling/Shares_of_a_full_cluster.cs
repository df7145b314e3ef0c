using Docker.Swarmkit.V1;
using Skep.Manager.Scheduling.Contention;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Tests.Routing;
using Skep.Manager.Why;
using Skep.Specs.Schedules;
using Skep.TestObjects;

namespace Skep.Manager.Tests.Scheduling;

public sealed class Shares_of_a_full_cluster
{
    private readonly ContendedCluster _c = new();

    [Theory]
    [InlineData("a", "b", 12)]
    [InlineData("b", "a", 1)]
    public void End_at_their_weights_with_preemption_whichever_came_first(string first, string second, int stopped)
    {
        _c.Share("a");
        _c.Share("b", weight: 3);

        Array.ForEach([first, second], team => _c.Add(team, 20, team == "a" ? 0.25 : 1));
        _c.Manager.Run(20);

        Assert.Equal([4, 3, stopped], [.. _c.Running("a", "b"), _c.Stopped]);
    }

    [Fact]
    public void Keep_their_tasks_and_the_capacity_of_an_update_without_preemption()
    {
        _c.Share("b", weight: 3, preempts: false);
        _c.Add("a", 20, 0.25);
        _c.Add("b", 20, 0.25);
        Assert.Equal(0, _c.Stopped);

        _c.Manager.Update(LittleManager.Image("v2") + (s => s.Update = new() { Parallelism = 4 }), "a");
        _c.Manager.Run(40);

        Assert.Equal(16, _c.Manager.Running("a").Count(static t => t.Spec.Container.Image == "v2"));
    }

    [Fact]
    public void Collect_what_small_tasks_free_for_a_large_one()
    {
        _c.Manager.FateOf = static t => t.ServiceId == "a" ? Fate.FailsAfter(6 + (int)t.Slot) : Fate.Runs;
        _c.Share("b", weight: 3, preempts: false);
        _c.Add("a", 20, 0.25);

        _c.Add("b", 20, 1);
        _c.Manager.Run(40);

        Assert.Equal([3], _c.Running("b"));
    }

    [Fact]
    public void Hold_free_capacity_for_a_bounded_time_and_never_against_the_only_task_of_a_service()
    {
        _c.Add("a-1", 3, 1);
        _c.Add("b", 1, 2);

        _c.Add("a-2", 2, 0.5);
        Assert.Equal([1], _c.Running("a-2"));
        Assert.Contains("held for share b", ShareExplainer.OfClaim(_c.Manager.Wanted("a-2").Single(static t => t.NodeId == ""))!.Summary);

        _c.Manager.Time.Advance(ShareClaims.MaxHold);
        _c.Manager.Run(2);
        Assert.Equal([2], _c.Running("a-2"));
    }

    [Fact]
    public void Hold_nothing_for_a_task_that_needs_the_fair_part_of_another_share()
    {
        _c.Add("a-1", 3, 0.5);
        _c.Add("b", 1, 3.5);

        _c.Add("a-2", 4, 0.5);

        Assert.Equal([4], _c.Running("a-2"));
    }

    [Fact]
    public void Lose_the_fewest_tasks_and_no_more_under_a_new_leader()
    {
        _c.Manager.StopsFor = TimeSpan.FromSeconds(10);
        _c.Share("b");
        _c.Add("a-1", 8, 0.25);
        _c.Add("a-2", 2, 1);

        _c.Add("b", 1, 1);
        _c.ChangeLeader();
        _c.Manager.Run(10);

        Assert.Equal([8, 1, 1, 1], [.. _c.Running("a-1", "a-2", "b"), _c.Stopped]);
    }

    [Fact]
    public void Lose_no_last_or_pinned_task_and_none_in_vain()
    {
        _c.Share("b", weight: 100);
        _c.Add("a-1", 1, 1);
        _c.Add("a-2", 2, 1, static s => s.Task.Container.Mounts.Add(
            new Mount { Type = Mount.Types.Type.Volume, Source = "data-{{.Task.Slot}}", Target = "/data" }));
        _c.Add("a-3", 4, 0.25);

        _c.Add("b", 1, 1);

        Assert.Equal([1, 2, 4, 0], [.. _c.Running("a-1", "a-2", "a-3"), _c.Stopped]);
    }

    [Theory]
    [InlineData(0, 3, 1, 3)]
    [InlineData(3, 0, 3, 1)]
    public void Get_and_keep_their_guarantee_whatever_the_weights(int guaranteeOfA, int guaranteeOfB, int a, int b)
    {
        _c.Add("a", 4, 1);
        _c.Share("a", guaranteedCpus: guaranteeOfA);
        _c.Share("b", guaranteedCpus: guaranteeOfB);

        _c.Add("b", 4, 1);

        Assert.Equal([a, b], _c.Running("a", "b"));
    }

    [Fact]
    public void Do_not_look_smaller_during_an_update()
    {
        _c.Share("a", guaranteedCpus: 2);
        _c.Share("b", weight: 9);
        _c.Add("b", 2, 1);
        _c.Add("a", 3, 1);

        _c.Manager.Update(LittleManager.Image("v2"), "a");
        _c.Manager.Run(10);

        Assert.Equal([2, 2, 2], [.. _c.Running("a", "b"), _c.Manager.Tasks("b").Count]);
    }

    [Fact]
    public void Take_a_new_node_rather_than_wait_for_a_slow_victim()
    {
        _c.Manager.StopsFor = TimeSpan.FromHours(1);
        _c.Share("b");
        _c.Add("a", 4, 1);
        _c.Add("b", 1, 1);

        _c.Manager.Write(static tx => tx.Create(LittleManager.NewNode("n2")));

        _c.Manager.RunUntilRunning(1, "b");
    }

    [Fact]
    [Slow]
    public void Settle_and_do_not_oscillate()
    {
        int[] cyclesThroughChildren = [78776722, 32468806, 41762566];
        string[] shares = ["a", "b", "c", "c/x", "c/y"];
        int stopped = 0;
        int seeds = Seeds.For(60, 200, 4000);
        foreach (int seed in cyclesThroughChildren.Concat(Seeds.Take(seeds, from: 1)))
        {
            var c = new ContendedCluster(1 + (seed % 4), seed);
            Random random = c.Manager.Random;
            HashSet<string> started = [];
            for (int i = 0; i < 6; i++)
            {
                string share = shares[random.Next(shares.Length)];
                c.Share(share, random.Next(1, 5), random.Next(5) > 0, share.Length == 1 ? Math.Max(0, random.Next(-4, 4)) : 0);
                c.Add($"{share}-{i}", random.Next(1, 14), random.Next(1, 7) / 4.0, s =>
                    s.Task.Resources.Reservations.MemoryBytes = random.Next(4) * A.GiB);
                started.UnionWith(c.Manager.Running($"{share}-{i}").Select(static t => t.ServiceId));
            }
            c.Manager.Run(5);
            c.Manager.Time.Advance(ShareClaims.MaxHold);
            c.Manager.Run(5);
            int settled = c.Stopped;

            c.ChangeLeader();
            c.Manager.Run(2);
            c.Manager.Time.Advance(ShareClaims.MaxHold);
            c.Manager.Run(3);

            Assert.True(c.Stopped == settled && !c.Running([.. started]).Contains(0), $"seed {seed}\n{c.Describe()}");
            Assert.True(
                started.SelectMany(c.Manager.Tasks).CountBy(t => (t.ServiceId, t.Slot)).All(s => s.Value < 5),
                $"seed {seed} preempts a slot again and again\n{c.Describe()}");
            stopped += settled;
        }
        Assert.True(stopped > seeds, "the seeds must cause preemptions");
    }
}
