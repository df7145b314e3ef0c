using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;
using Skep.Api;

namespace Skep.Acceptance.Offers;

public sealed class Tasks_of_known_frameworks
{
    [Fact]
    public async Task Fetch_files_join_overlays_are_checked_and_run_to_their_end()
    {
        await using LanCluster c =
            await LanCluster.StartAsync(1, static _ => ["--offers", "5050", "--allow-root-tasks", "--allow-host-access", "privileged"]);
        await c.CreateNetworkAsync("ci");
        await c.UntilPrintsAsync(@"skep\.data-path\b[^.]", "node", "inspect", "node-1");
        await c.UntilAsync("the node has its engine", async () => NodeTraits.HasEngine((await c.Skep.NodeAsync("node-1")).Description));
        string script = Path.Combine(Repository.Root, "tests/Skep.Acceptance/Offers/clients/shapes.py");
        string[] enter = c[1].Machine.Wrapper;

        Said said = await Shell.RunAsync(enter[0], [.. enter[1..], "/usr/bin/python3", script, "5050"], timeout: TimeSpan.FromMinutes(2));

        string logs = (await c.Skep.CtlAsync("framework", "logs", "shapes")).Errors;
        TestContext.Current.TestOutputHelper!.WriteLine(said.Output + logs);
        Assert.Equal(
            """
            server TASK_RUNNING True
            jenkins TASK_FINISHED it exited with status 0
            compose TASK_FINISHED it exited with status 0
            airflow TASK_FINISHED it exited with status 0
            missing TASK_FAILED Command exited with status 1
            sick TASK_FAILED unhealthy task: the tcp check of port 8081 failed: Connection refused
            frozen TASK_FAILED unhealthy task: the http check of port 8082 failed: no response within 0.5 s
            server TASK_KILLED it was killed
            """,
            said.Ok.Trim());
        Assert.Contains("cannot fetch ./absent", logs);
        string privileged = ObjectNames.Of((await c.Skep.Control.ListTasksAsync(new())).Tasks.MaxBy(static t => t.Slot)!);
        Assert.Contains("\"Privileged\":true", await c[1].Machine.Engine.TextAsync($"/containers/{privileged}/json"));
    }
}
