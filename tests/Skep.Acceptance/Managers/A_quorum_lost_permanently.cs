using System.Globalization;
using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;

namespace Skep.Acceptance.Managers;

public sealed class A_quorum_lost_permanently
{
    private const string Sleep = "exec sleep 100000";

    [Fact]
    public async Task The_manager_that_is_left_is_forced_to_continue_alone_keeps_what_ran_takes_new_managers_and_ignores_dropped_ones()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(3);
        await c.CreateAsync("stay", Sleep, "--replicas", "3");
        IReadOnlyList<SwarmTask> before = await c.RunsAsync("stay", 3);
        Daemon[] lost = [c.Daemons[0], c.Daemons[1]];
        Daemon left = c.Daemons[2];
        Node own = await c.NodeAsync(left.Name);
        c.Ask(left);
        await Task.WhenAll(lost.Select(d => d.KillAsync()));
        Said refused = await c.CtlAsync("service", "create", "--name", "during", "--image", "redis", "--replicas", "0");
        Assert.Equal(255, refused.Exit);
        Assert.All(lost, d => Assert.Contains($"{d.Name} ({d.Address})", refused.Errors, StringComparison.Ordinal));
        Assert.Contains("swarmd --force-new-cluster", await c.OkAsync("cluster", "status"), StringComparison.Ordinal);

        await left.StopAsync();
        left.Start("--force-new-cluster");
        await c.WrittenAsync(() => c.OkAsync("service", "create", "--name", "alone", "--image", "redis", "--replicas", "0"));
        Assert.All(
            lost,
            d => Assert.Contains(
                $"Manager {NodeCertificate.MemberOf(d):x} at {d.Address} is evicted", left.Log, StringComparison.Ordinal));
        Assert.Matches(
            "This manager continues alone with [0-9]+ log entries. [0-9]+ are known to be committed; the [0-9]+ after them are kept",
            left.Log);
        await Wait.Until(
            "the nodes of the lost managers are gone", async () => (await c.NodesAsync()).Select(n => n.Id).SequenceEqual([own.Id]));
        SwarmTask kept = before.Single(t => t.NodeId == own.Id);
        Assert.Contains(await c.RunsAsync("stay", 3), t => t.Id == kept.Id && t.Status.Container.Pid == kept.Status.Container.Pid);
        Assert.True(Posix.Runs(kept.Status.Container.Pid));

        string token = await c.ManagerTokenAsync();
        c.JoinManager("node-4", token);
        c.JoinManager("node-5", token);
        await c.ReachableAsync(3);

        // As if it had died before its agent learned of the other managers, so that only its Raft log knows them.
        await File.WriteAllTextAsync(Path.Combine(lost[1].StateDirectory, "state.json"), "[]", TestContext.Current.CancellationToken);
        int said = lost[1].Log.Length;
        lost[1].Start();
        await Wait.Until(
            "a manager that was given up hears why it is refused",
            () => Task.FromResult(lost[1].Log[said..].Contains("was removed from swarm; to join again", StringComparison.Ordinal)),
            () => Task.FromResult(lost[1].Log[said..]));
        Said status = await c.CtlAsync(lost[1], "cluster", "status");
        Assert.Contains("was removed from swarm; to join again", status.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("--force-new-cluster", status.Output + status.Errors, StringComparison.Ordinal);
        Assert.Equal(3, (await c.NodesAsync()).Count(n => n.ManagerStatus is not null));
    }

    [Fact]
    public async Task After_a_power_failure_the_status_of_each_manager_alone_shows_whose_log_ends_last()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(3);
        (Daemon ahead, Daemon behind) = (c.Daemons[1], c.Daemons[2]);
        await behind.KillAsync();
        await c.WrittenAsync(() => c.CreateAsync("late", Sleep, "--replicas", "0"));
        await Task.WhenAll(c.Manager.KillAsync(), ahead.KillAsync());

        (ulong Term, ulong Index) earlier = await LogEndAloneAsync(c, behind), later = await LogEndAloneAsync(c, ahead);

        Assert.True(later.CompareTo(earlier) > 0, $"{later} is not after {earlier}");
        c.Ask(ahead.Start("--force-new-cluster"));
        await Wait.Until("the acknowledged service is there", async () => await c.ServiceAsync("late") is not null, c.LogsAsync);
    }

    private static async Task<(ulong Term, ulong Index)> LogEndAloneAsync(SkepCluster c, Daemon manager)
    {
        manager.Start();
        Said status = null!;
        await Wait.Until(
            "it shows its status", async () => (status = await c.CtlAsync(manager, "cluster", "status")).Exit == 0, c.LogsAsync);
        await manager.KillAsync();

        Assert.Contains("1 of 3 managers up: no quorum", status.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("finalize-upgrade", status.Output, StringComparison.Ordinal);
        GroupCollection end = Regex.Match(status.Output, "Its log ends at term ([0-9]+), index ([0-9]+)").Groups;
        return (ulong.Parse(end[1].Value, CultureInfo.InvariantCulture), ulong.Parse(end[2].Value, CultureInfo.InvariantCulture));
    }
}
