using System.Text.Json;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

[Collection(SharedLan.Name)]
public sealed class A_container_with_skep_uses(SharedLan.Fixture shared)
{
    private const string Kcat = "kcat -b streams.skep.internal:9092";

    [Fact]
    public async Task Reaches_streams_and_coordination_from_a_node_that_runs_neither_and_other_tasks_do_not()
    {
        Assert.SkipUnless(File.Exists(ImageTar.KcatPath), "kcat is not installed");
        LanCluster c = await shared.GetAsync();
        LanNode node = c[3];
        await node.Machine.Engine.ImportAsync("kcat", "latest", ImageTar.Kcat);
        await c.CreateNetworkAsync("uses-internal", "--internal");
        string[] create = ["service", "create", "--image", "kcat", "--command", "sleep,600", "--stop-grace-period", "0s", node.Only];
        Task CreateAsync(string name, params string[] flags) => c.Skep.OkAsync([.. create, "--name", name, .. flags]);
        await Task.WhenAll(
            CreateAsync("uses-both", "--label", "skep.uses=streams,coordination"),
            CreateAsync("uses-streams", "--label", "skep.uses=streams", "--network", "uses-internal"),
            CreateAsync("uses-nothing"));
        LanTask both = (await c.TasksAsync("uses-both", 1))[0];
        LanTask streams = (await c.TasksAsync("uses-streams", 1))[0];
        LanTask nothing = (await c.TasksAsync("uses-nothing", 1))[0];

        await c.UntilAsync("both brokers are listed", async () => (await both.RunAsync($"{Kcat} -L")).Output.Contains(" 2 brokers:"));
        await c[1].Machine.RunAsync(
            $"'{Programs.Swarmctl}' streams create uses --partitions 2 --replication-factor 1 --server 127.0.0.1:9092");
        _ = (await both.RunAsync($"echo apples | {Kcat} -P -t uses -p 0 && echo pears | {Kcat} -P -t uses -p 1")).Ok;
        var metadata = JsonElement.Parse((await both.RunAsync($"{Kcat} -L -J -t uses")).Ok);
        Assert.Equal(
            ["streams.skep.internal:10001", "streams.skep.internal:10002"],
            metadata.GetProperty("brokers").EnumerateArray().Select(static b => b.GetProperty("name").GetString()).Order());
        JsonElement partitions = metadata.GetProperty("topics")[0].GetProperty("partitions");
        Assert.Equal([1, 2], partitions.EnumerateArray().Select(static p => p.GetProperty("leader").GetInt32()).Order());
        string consumed = (await streams.RunAsync($"{Kcat} -q -X auto.offset.reset=earliest -c 2 -G uses uses")).Ok;
        Assert.Equal(["apples", "pears"], consumed.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order());
        Assert.Equal("imok", (await both.RunAsync("printf ruok | nc coordination.skep.internal 2181")).Ok);

        Assert.Empty((await streams.RunAsync("printf ruok | nc streams.skep.internal 2181")).Output);
        Assert.Empty((await nothing.RunAsync("grep skep.internal /etc/hosts; printf ruok | nc 169.254.64.3 2181")).Output);
        Assert.Equal(2, await node.MetricAsync("skep_agent_uses_connections_total", "result=\"denied\""));
        await c.UntilAsync("the denials are logged", () => Task.FromResult(
            node.Daemon.Log is var log && log.Contains("does not list coordination") && log.Contains("not a running task with the label")));
        await c.RemoveAsync("uses-both", "uses-streams", "uses-nothing");
        await c.Skep.OkAsync("network", "remove", "uses-internal");
    }
}
