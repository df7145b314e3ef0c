using System.Text.Json;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Managers.Storms;
using Skep.TestEngine;

namespace Skep.Acceptance.Peers;

/// <summary>
/// Three machines, each a network of its own, joined by a bridge: a manager, two stock engines, and later one beside the manager. Names
/// are asked as <c>tasks.NAME</c>: virtual addresses take IP_VS, which not every machine's kernel has.
/// </summary>
public sealed class Overlay_networks_of_Docker_Engines
{
    [Fact]
    public async Task Containers_on_two_engines_find_and_reach_each_other()
    {
        Assert.SkipWhen(DockerEngine.WhyNot is not null, DockerEngine.WhyNot ?? "");
        await using StormNetwork network = await StormNetwork.CreateAsync(3);
        await using DockerEngine one = await DockerEngine.StartAsync(network.WrapperOf(1));
        await using DockerEngine two = await DockerEngine.StartAsync(network.WrapperOf(2));
        await using DockerEngine beside = await DockerEngine.StartAsync(network.WrapperOf(0));
        await using var c = new SkepCluster(network.AddressOf(0));
        c.AddIn(
            network.WrapperOf(0),
            "node-1",
            "--listen-control-api",
            c.Socket,
            "--listen-remote-api",
            c.Address,
            "--default-addr-pool",
            "10.99.0.0/16").Start();
        await c.AnswersAsync();
        string token = await c.WorkerTokenAsync();
        foreach (DockerEngine engine in (DockerEngine[])[one, two, beside])
        {
            (await Docker_Engine_as_worker.DockerAsync(engine, "swarm", "join", "--token", token, c.Address)).Ok.ToString();
        }
        await c.ReadyAsync(4);
        await Wait.Until(
            "the engine beside the manager has the port for itself",
            () => File.ReadAllText(beside.LogPath).Contains("joined gossip cluster", StringComparison.Ordinal));
        string besideId = (await c.NodesAsync()).Single(n => n.Status.Addr == network.AddressOf(0) && n.ManagerStatus is null).Id;

        await c.OkAsync("network", "create", "--name", "back");
        await c.OkAsync(
            "service",
            "create",
            "--name",
            "app",
            "--image",
            "busybox:latest",
            "--command",
            "sleep",
            "--args",
            "100000",
            "--network",
            "back",
            "--replicas", "2", "--replicas-max-per-node", "1", "--constraint", "node.id!=" + besideId);
        IReadOnlyList<SwarmTask> tasks = await c.RunsAsync("app", 2);
        string[] addresses = [.. tasks.Select(t => t.Networks.Single().Addresses.Single().Split('/')[0])];
        Assert.All(addresses, a => Assert.StartsWith("10.99.1.", a, StringComparison.Ordinal));

        foreach (DockerEngine engine in (DockerEngine[])[one, two])
        {
            string container = (await engine.ContainersAsync()).Single().GetProperty("Id").GetString()!;
            await Wait.Until(
                "tasks.app is both containers",
                async () => await InAsync(engine, container, "nslookup", "tasks.app", "127.0.0.11") is { Exit: 0 } said
                    && addresses.All(a => said.Output.Contains(a, StringComparison.Ordinal)),
                async () => (await InAsync(engine, container, "nslookup", "tasks.app", "127.0.0.11")).Output
                    + File.ReadAllText(engine.LogPath) + await c.LogsAsync());
            foreach (string address in addresses)
            {
                (await InAsync(engine, container, "ping", "-c", "1", "-w", "10", address)).Ok.ToString();
            }
        }

        await c.OkAsync(
            "service",
            "create",
            "--name",
            "plain",
            "--image",
            "busybox:latest",
            "--command",
            "sleep",
            "--args",
            "100000",
            "--network",
            "host");
        string onHost = (await c.RunsAsync("plain", 1)).Single().Status.Container.ContainerId;
        List<JsonElement> containers = [.. await one.ContainersAsync(), .. await two.ContainersAsync(), .. await beside.ContainersAsync()];
        Assert.Equal(
            "host",
            containers.Single(e => e.GetProperty("Id").GetString() == onHost)
                .GetProperty("HostConfig").GetProperty("NetworkMode").GetString());
    }

    private static Task<Said> InAsync(DockerEngine engine, string container, params string[] command) =>
        Docker_Engine_as_worker.DockerAsync(engine, ["exec", container, "busybox", .. command]);
}
