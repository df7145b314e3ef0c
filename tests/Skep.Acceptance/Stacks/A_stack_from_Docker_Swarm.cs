using Skep.Acceptance.Networks;
using Skep.TestEngine;

namespace Skep.Acceptance.Stacks;

/// <summary>Follows "From Docker Swarm" in docs/start/moving-in.md.</summary>
public sealed class A_stack_from_Docker_Swarm
{
    private const string Compose = """
        version: "3.8"
        services:
          db:
            image: busybox
            command: [sh, -c, "cat /run/secrets/password >> /data/log; exec sleep 1000"]
            stop_signal: SIGKILL
            secrets: [password]
            volumes: [data:/data]
            deploy: { replicas: 1 }
        secrets:
          password: { file: ./password }
        volumes:
          data:
        """;

    [Fact]
    public async Task Continues_with_its_volume_on_the_machine_that_has_left_the_swarm()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        LanMachine machine = await c.AddMachineAsync("former");
        using Project project = new(c, "shop", Compose);
        project.Write("password", "honey\n");
        string docker = $"{CondaPrograms.Docker} --config {project.PathOf(".docker")} --host unix://{machine.Engine.Socket}";
        string log = Path.Combine(machine.Engine.Directory, "data", "volumes", "shop_data", "_data", "log");
        await machine.RunAsync($"""
            {docker} swarm init --advertise-addr {machine.Address}
            {docker} stack deploy --detach --resolve-image never -c {project.PathOf("compose.yaml")} shop
            """);
        await Wait.Until("Docker Swarm has started the task", () => File.Exists(log) && File.ReadAllText(log) == "honey\n");

        await machine.RunAsync($"{docker} stack rm shop");
        await c.UntilAsync("its containers are gone", async () => await machine.RunAsync($"{docker} ps --all --quiet") == "");
        await machine.RunAsync($"{docker} swarm leave --force");
        await c.JoinAsync(machine);

        Assert.Contains("found on former", (await project.StackAsync(null, "plan")).Ok, StringComparison.Ordinal);
        _ = (await project.StackAsync(null, "deploy")).Ok;
        Assert.Equal("honey\nhoney\n", await File.ReadAllTextAsync(log));
    }
}
