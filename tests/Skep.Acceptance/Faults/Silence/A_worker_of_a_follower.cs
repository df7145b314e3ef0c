using Docker.Swarmkit.V1;
using Skep.Acceptance.Managers.Storms;
using Skep.Acceptance.Streams;

namespace Skep.Acceptance.Faults.Silence;

public sealed class A_worker_of_a_follower
{
    private static readonly string[] OnWorker = ["--constraint", "node.role==worker"];

    [Theory]
    [InlineData(Posix.Kill)]
    [InlineData(Posix.Terminate)]
    [InlineData(Posix.Stop)]
    public async Task Keeps_its_session_when_the_leader_crashes_exits_or_freezes(int signal)
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(3);

        // With the default period, a slow election on a busy machine could make a heartbeat late.
        await c.OkAsync("cluster", "update", "default", "--heartbeatperiod", "5m");
        Daemon leader = await c.LeaderAsync();
        c.Ask(c.Daemons.First(d => d != leader));
        Daemon worker = c.Join("worker", await c.WorkerTokenAsync());
        await c.ReadyAsync(4);
        Bystanders tasks = await Bystanders.StartAsync(c, 1, OnWorker);
        await ReportsOfAnySizeArriveAsync(c);
        int logged = worker.Log.Length;

        leader.Signal(signal);
        await Wait.Until("another manager leads", async () => await c.LeaderAsync() != leader, c.LogsAsync);
        await c.WrittenAsync(() => c.CreateAsync("after", $"echo hello; {Bystanders.Sleep}", OnWorker));
        await c.RunsAsync("after", 1);

        await SaysAsync(c, "hello", "service", "logs", "after");
        await SaysAsync(c, "inside", "exec", "after", "--", "echo", "inside");
        Assert.DoesNotContain("session with manager", worker.Log[logged..], StringComparison.Ordinal);
        if (signal == Posix.Stop)
        {
            leader.Signal(Posix.Continue);
        }
        else
        {
            await leader.EndedAsync();
            await c.ReturnAsync(leader, 3);
        }
        await tasks.AreUnharmedAsync();
    }

    [Fact]
    public async Task Gets_new_tasks_and_keeps_its_old_ones_when_the_followers_disk_is_full()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(2);
        await using SmallDisk disk = await SmallDisk.MountAsync(Path.Combine(c.Directory, "full"), megabytes: 200);
        Daemon follower = c.JoinManager("full", await c.ManagerTokenAsync(), "--listen-metrics", $"127.0.0.1:{Ports.Free()}");
        await c.ReachableAsync(3);
        c.Ask(follower);
        c.Join("worker", await c.WorkerTokenAsync());
        c.Ask(c.Manager);
        await c.ReadyAsync(4);
        Bystanders tasks = await Bystanders.StartAsync(c, 1, OnWorker);

        await disk.FillAsync();
        int configs = 0;
        await Wait.Until(
            "cluster status names the follower, whose log has used up its allocated space",
            async () =>
            {
                var data = Google.Protobuf.ByteString.CopyFrom(new byte[400_000]);
                for (int i = 0; i < 5 && configs < 250; i++)
                {
                    var spec = new Docker.Swarmkit.V1.ConfigSpec { Annotations = new() { Name = $"c{++configs}" }, Data = data };
                    await c.Control.CreateConfigAsync(new() { Spec = spec });
                }
                return (await c.OkAsync("cluster", "status")).Contains("full lags behind the log", StringComparison.Ordinal);
            },
            c.LogsAsync);
        await c.CreateAsync("meanwhile", Bystanders.Sleep, OnWorker);
        await c.RunsAsync("meanwhile", 1);

        await Wait.Until("the follower logs its lag", () => follower.Log.Contains("store lags behind", StringComparison.Ordinal));
        Assert.Equal(1, await SmallCluster.MetricAsync(follower, "skep_dispatcher_bypassed"));
        disk.Free();
        await tasks.AreUnharmedAsync();
    }

    [Fact]
    public async Task Moves_and_keeps_its_tasks_when_the_follower_is_cut_off_from_the_other_managers()
    {
        const int Follower = 2;
        await using StormNetwork network = await StormNetwork.CreateAsync(4);
        await using var c = new SkepCluster(network.AddressOf(0));
        await PartitionableCluster.StartManagersAsync(c, network);
        Daemon worker = PartitionableCluster.Join(c, network, await c.WorkerTokenAsync(), through: c.Daemons[Follower]);
        await c.ReadyAsync(4);
        Bystanders tasks = await Bystanders.StartAsync(c, 1, OnWorker);
        int logged = worker.Log.Length;

        await PartitionableCluster.CutAsync(network, [Follower], [0, 1]);
        await c.WrittenAsync(() => c.CreateAsync("meanwhile", Bystanders.Sleep, OnWorker));
        await c.RunsAsync("meanwhile", 1);

        await SaysAsync(c, "UNREACHABLE", "cluster", "status");
        Assert.Contains(c.Daemons[Follower].Address, worker.Log[logged..], StringComparison.Ordinal);
        await Wait.Until(
            "the follower serves no agent",
            async () => await SmallCluster.MetricAsync(c.Daemons[Follower], "skep_dispatcher_sessions", network.WrapperOf(Follower)) == 0);
        await network.HealAsync();
        await tasks.AreUnharmedAsync();
    }

    private static async Task ReportsOfAnySizeArriveAsync(SkepCluster c)
    {
        using Grpc.Net.Client.GrpcChannel channel = SkepCluster.ChannelTo(c.Socket);
        var usage = new V1.Usage.UsageClient(channel);
        foreach (int bytes in (int[])[0, 200_000, 3_000_000])
        {
            Assert.NotNull(await usage.ReportAsync(new() { Tasks = { new V1.TaskUsage { TaskId = new('x', bytes) } } }));
        }
    }

    private static Task SaysAsync(SkepCluster c, string text, params string[] command) => Wait.Until(
        $"{string.Join(' ', command)} says '{text}'", async () => (await c.CtlAsync(command)).Output.Contains(text), c.LogsAsync);
}
