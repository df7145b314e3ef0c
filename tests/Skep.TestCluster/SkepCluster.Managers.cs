using System.Diagnostics;
using Docker.Swarmkit.V1;
using Skep.V1;

namespace Skep.TestCluster;

/// <summary>Clusters of several managers.</summary>
internal sealed partial class SkepCluster
{
    /// <summary>Founds a cluster of managers, node-1 and those after it, and as many workers behind them.</summary>
    public static Task<SkepCluster> StartManagersAsync(int managers, int workers = 0, params string[] flags) =>
        StartManagersAsync(managers, workers, () => flags, Programs.Swarmd);

    /// <inheritdoc cref="StartManagersAsync(int, int, string[])"/>
    /// <param name="nextFlags">Called for each node, so that it can get ports of its own.</param>
    public static async Task<SkepCluster> StartManagersAsync(int managers, int workers, Func<string[]> nextFlags, string program)
    {
        var cluster = new SkepCluster { Program = program };
        await cluster.FoundAsync(nextFlags());
        try
        {
            string token = await cluster.ManagerTokenAsync();
            for (int i = 2; i <= managers; i++)
            {
                cluster.JoinManager($"node-{i}", token, nextFlags());
            }
            await cluster.ReachableAsync(managers);
            token = await cluster.WorkerTokenAsync();
            for (int i = managers + 1; i <= managers + workers; i++)
            {
                cluster.Join($"node-{i}", token, nextFlags());
            }
            await cluster.ReadyAsync(managers + workers);
            return cluster;
        }
        catch (Exception e)
        {
            cluster._hasStarted = false;
            await cluster.DisposeAsync();
            SetupTimeoutException.ThrowIfTimeout(e);
            throw;
        }
    }

    /// <summary>Starts a node with a port for others, which so can manage.</summary>
    public Daemon JoinManager(string name, string token, params string[] flags) =>
        Join(name, token, ["--listen-remote-api", $"127.0.0.1:{Ports.Free()}", .. flags]);

    /// <summary>Waits until this many managers are reachable voters, and one of them is the leader.</summary>
    public Task ReachableAsync(int managers) => Wait.Until(
        $"{managers} managers are REACHABLE",
        async () =>
        {
            List<ManagerStatus> found = [.. (await NodesAsync()).Select(n => n.ManagerStatus).Where(m => m is not null)];
            return found.Count == managers && found.All(m => m.Reachability == RaftMemberStatus.Types.Reachability.Reachable)
                && found.Count(m => m.Leader) == 1;
        },
        LogsAsync);

    /// <summary>
    /// Waits until each manager has on its disk what the leader has: one that ran out of disk space retries only after a pause.
    /// </summary>
    public async Task CaughtUpAsync()
    {
        // That entries are committed is told a moment after they are there.
        bool hadAll = false;
        await Wait.Until(
            "each manager has what the leader has",
            async () =>
            {
                ManagersStatus status = await new Skep.V1.Managers.ManagersClient(ChannelAt(Socket)).StatusAsync(new());
                bool hasAll = status.Members.Any(m => m.Leader)
                    && status.Members.All(m => m.Leader || m is { HasLagEntries: true, LagEntries: 0 });
                bool isSo = hasAll && hadAll;
                hadAll = hasAll;
                return isSo;
            },
            LogsAsync);
    }

    /// <summary>Waits until a manager leads, and says which.</summary>
    public async Task<Daemon> LeaderAsync()
    {
        string? name = null;
        await Wait.Until(
            "a manager leads",
            async () =>
                (name = (await NodesAsync()).SingleOrDefault(n => n.ManagerStatus?.Leader == true)?.Description?.Hostname) is not null,
            LogsAsync);
        return _daemons.Single(d => d.Name == name);
    }

    /// <summary>Kills the leader (-9) and asks another of these managers from then on.</summary>
    public async Task<Daemon> KillLeaderAsync()
    {
        Daemon leader = await LeaderAsync();
        await leader.KillAsync();
        Ask(_daemons.First(d => d.Runs && d.Manages));
        return leader;
    }

    /// <summary>Starts a killed manager again and waits until it takes part.</summary>
    public async Task ReturnAsync(Daemon killed, int managers)
    {
        killed.Start();
        await TakesPartAsync(killed, managers);
    }

    /// <summary>Waits until a manager that was started responds, and the leader knows of it.</summary>
    public async Task TakesPartAsync(Daemon started, int managers)
    {
        await Wait.Until(
            $"{started.Name} answers on its control socket", async () => (await CtlAsync(started, "cluster", "ls")).Exit == 0, LogsAsync);
        await ReachableAsync(managers);
    }

    /// <summary>
    /// Retries until a change is accepted, and returns how long that took. A change whose leader died before responding may have been
    /// applied; the next attempt then finds that its object exists.
    /// </summary>
    public async Task<TimeSpan> WrittenAsync(Func<Task> write)
    {
        long began = Stopwatch.GetTimestamp();
        bool broken = false;
        await Wait.Until(
            "a change is taken",
            async () =>
            {
                try
                {
                    await write();
                    return true;
                }
                catch (InvalidOperationException e)
                {
                    bool there = e.Message.Contains("already exists", StringComparison.Ordinal);
                    if (broken && there)
                    {
                        return true;
                    }

                    // swarmctl repeats a creation once by itself, so a single error can report both the lost leader and the conflict.
                    broken |= !there || e.Message.Contains("A second attempt failed", StringComparison.Ordinal);
                    throw;
                }
            },
            LogsAsync);
        return Stopwatch.GetElapsedTime(began);
    }
}
