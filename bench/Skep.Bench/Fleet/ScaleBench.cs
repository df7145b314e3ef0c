using System.Diagnostics;
using Docker.Swarmkit.V1;
using Grpc.Net.Client;
using Skep.Bench.Fleet.Load;
using Skep.Bench.Shared;
using Skep.TestEngine;

namespace Skep.Bench.Fleet;

/// <summary>Fills a cluster: most tasks in one burst to measure throughput, and the rest at a steady rate to measure latency.</summary>
internal static class ScaleBench
{
    private const int SwarmPort = 2377;

    private static readonly (int Percent, int PerSecond)[] Paced = [(5, 1_000), (15, 3_750)];

    public static async Task SkepAsync(Options options, CancellationToken ct)
    {
        await using LocalCluster group = await LocalCluster.StartAsync(options.Managers, ct: ct);
        var rig = new Rig(Target.Of(group), options.Replicas, ct);
        await FillAsync(rig, options);
        if (group.Count >= 3)
        {
            int leader = await group.LeaderAsync();
            await rig.PhaseAsync($"the leader, manager {leader + 1}, is killed", () => RecoverAsync(rig, group, leader, ct));
        }
        rig.Fleet.StartFailing(Rig.FailuresPerSecond);
        await rig.ObserveAsync($"{Rig.FailuresPerSecond} tasks fail per second", options.Window);
    }

    /// <summary>The same with one Docker Swarm manager, in an engine and a network namespace of its own.</summary>
    public static async Task DockerAsync(Options options, CancellationToken ct)
    {
        if (DockerEngine.WhyNot is { } reason)
        {
            throw new InvalidOperationException(reason);
        }
        using var net = NetworkNamespace.Create();
        await using DockerEngine engine = await DockerEngine.StartAsync(net.Wrapper);
        Console.WriteLine($"Docker Engine {(await engine.GetAsync("/version")).GetProperty("Version")}");
        await Machine.RunAsync("docker", ["--host", "unix://" + engine.Socket, "swarm", "init", "--advertise-addr", net.Inside]);

        // Each node would need one of this network's 254 addresses.
        await engine.SendAsync(HttpMethod.Delete, "/networks/ingress");
        using GrpcChannel channel = ControlChannel.Open(Path.Combine(engine.Directory, "exec", "swarm", "control.sock"), tls: true);
        var rig = new Rig(new(new(channel), [$"{net.Inside}:{SwarmPort}"], [engine.ProcessId]), options.Replicas, ct);
        await FillAsync(rig, options);
    }

    private static async Task FillAsync(Rig rig, Options options)
    {
        int Share(int percent) => options.Tasks * percent / 100;
        await rig.JoinAsync(options.Nodes);
        await rig.CreateNetworksAsync(options.Networks);
        await rig.DeployAsync(options.Tasks - Paced.Sum(p => Share(p.Percent)));
        foreach ((int percent, int perSecond) in Paced)
        {
            await rig.DeployAsync(Share(percent), perSecond);
        }
        await rig.ObserveAsync("at rest", options.Window);
    }

    private static async Task<string> RecoverAsync(Rig rig, LocalCluster group, int leader, CancellationToken ct)
    {
        int arrivals = rig.Deployment.Arrivals;
        string address = Target.Of(group).Addresses[leader];
        ulong epoch = rig.Fleet.Agents.Max(static a => a.TableEpoch);
        var clock = Stopwatch.StartNew();
        double write = await KillAndWriteAsync(group, leader);
        Control.ControlClient survivor = group.ControlOf((leader + 1) % group.Count);
        await Wait.UntilAsync("all new sessions", () => rig.Fleet.Agents.All(a => a.IsConnected && a.Manager != address), ct);
        double last = clock.Elapsed.TotalSeconds;
        await Wait.UntilAsync("all new endpoint tables", () => rig.Fleet.Agents.All(a => a.TableEpoch > epoch), ct);
        await Wait.UntilAnsweredAsync("all tasks to run", () => rig.Deployment.RunsAsync(survivor, ct), ct);
        return $"a write after {write:0.0} s, all nodes back after {last:0.0} s, {rig.Deployment.Arrivals - arrivals:N0} tasks replaced";
    }

    // A shell takes the time, because this process is busy for seconds with the handshakes of thousands of agents.
    private static async Task<double> KillAndWriteAsync(LocalCluster group, int leader)
    {
        const string Script = """
            began=$(date +%s%N)
            kill -KILL "$1"
            until echo x | "$2" --socket "$3" config create "at-$(date +%s%N)" >/dev/null 2>&1; do :; done
            echo $(($(date +%s%N) - began))
            """;
        string survivor = group.SocketOf((leader + 1) % group.Count);
        string nanoseconds =
            await Machine.RunAsync("timeout", ["5m", "sh", "-c", Script, "sh", $"{group.PidOf(leader)}", group.Swarmctl, survivor]);
        return double.Parse(nanoseconds) / 1e9;
    }
}
