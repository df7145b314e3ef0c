using System.Text.RegularExpressions;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>On Docker 28, release 0.3.0 gives a container a wrong MAC address on its second network.</summary>
public sealed class A_second_network_after_an_upgrade
{
    [Fact]
    public async Task Is_reported_without_a_restart_of_its_task_and_works_after_the_advised_command()
    {
        await using LanCluster c = await LanCluster.StartAsync(2, program: Release.V0_3.Swarmd);
        await c.CreateNetworkAsync("front");
        await c.CreateNetworkAsync("back", "--internal");
        await c.CreateEchoAsync("db", c[1].Only, "--network", "back");
        LanTask web = (await c.StartEchoAsync("web", 1, c[2].Only, "--network", "front", "--network", "back"))[0];
        LanTask db = (await c.TasksAsync("db", 1))[0];
        await web.Network.CannotReachAsync(db.AddressOn("back"), EchoServer.Port);

        // The worker first: a manager of the release shows the report too.
        const string Report = "network back: the container's MAC address is .* instead of 02:42:.*, so other nodes cannot reach it";
        await c[2].UpgradeAsync();
        await c.UntilPrintsAsync(Report, "service", "why", "web");
        await c[1].UpgradeAsync();
        await c.UntilPrintsAsync($"(?s)web.*{Report}", "cluster", "status");
        await c.UntilPrintsAsync($"FAILED +tunnel .*{Report}", "network", "why", "web", $"db:{EchoServer.Port}");
        string why = await c.Skep.OkAsync("service", "why", "web");
        Assert.DoesNotMatch("; converged|node drain", why);
        Said scaled = await c.Skep.CtlAsync("service", "scale", "web=1", "--detach=false");
        Assert.Contains("1 of 1 tasks differ from their spec", scaled.Errors, StringComparison.Ordinal);
        Assert.Equal([web.Id], (await c.Skep.TasksAsync("web")).Select(static task => task.Id));
        Assert.True(Posix.Runs(web.ProcessId));

        await c.Skep.OkAsync(Regex.Match(why, "Replace the task: swarmctl (.*)").Groups[1].Value.Split(' '));

        LanTask replacement = (await c.TasksAsync("web", 1, task => task.Id != web.Id))[0];
        await replacement.Network.ReachesAsync(db.AddressOn("back"), EchoServer.Port, db);
        await c.UntilPrintsAsync("; converged", "service", "why", "web");

        DockerEngine engine = c[2].Machine.Engine;
        string container = replacement.Task.Status.Container.ContainerId;
        string bridge = (await engine.GetAsync($"/containers/{container}/json"))
            .GetProperty("NetworkSettings").GetProperty("Networks").EnumerateObject().First().Name;
        Assert.Equal(200, await engine.SendAsync(HttpMethod.Post, $"/networks/{bridge}/disconnect", new { container }));
        await c.UntilPrintsAsync("the container is not connected to it", "service", "why", "web");
    }
}
