using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Api;
using Skep.TestEngine;
using Skep.V1;
using static Skep.Agent.Tests.Executors.Docker.DockerRun;

namespace Skep.Agent.Tests.Executors.Docker;

[Needs(Need.Docker)]
public sealed class Anonymous_volumes(EngineFixture fixture)
{
    [Fact]
    public async Task Of_Compose_are_reported_after_their_container_is_gone_and_until_they_are_deleted()
    {
        await using var node = new DockerRun(await EngineAsync());
        string project = Ids.New();
        var labels = new Dictionary<string, string> { ["com.docker.compose.project"] = project, ["com.docker.compose.service"] = "db" };
        object container = new { Image = "declares:1", Cmd = new[] { "true" }, Labels = labels };
        Assert.Equal(201, await node.Engine.SendAsync(HttpMethod.Post, $"/containers/create?name={project}", container));
        DiskVolume found = Assert.Single(await ReportedAsync());
        Assert.Equal(("db", "/data"), (found.Compose.Service, found.Compose.Path));

        Assert.Equal(204, await node.Engine.SendAsync(HttpMethod.Delete, $"/containers/{project}"));
        Assert.Equal(found.Name, Assert.Single(await ReportedAsync()).Name);

        Assert.Equal(204, await node.Engine.SendAsync(HttpMethod.Delete, $"/volumes/{found.Name}"));
        Assert.Empty(await ReportedAsync());

        async Task<IEnumerable<DiskVolume>> ReportedAsync() =>
            (await node.Executor.Volumes!.ListAsync(Within())).Volumes.Where(volume => volume.Compose?.Project == project);
    }

    [Fact]
    public async Task Of_an_image_count_as_written_if_they_cannot_be_read_after_the_end()
    {
        await using var node = new DockerRun(await EngineAsync());
        IController task = node.Controller(Shell("sleep 1000", static t => t.Spec.Container.Image = "declares:1"));
        await task.PrepareAsync(Within());
        await task.StartAsync(Within());
        await task.ShutdownAsync(Within());
        ImageVolume volume = Assert.Single(await ((IImageVolumeController)task).FindImageVolumesAsync(Within()));
        Assert.False(volume.IsWritten);

        // No path to the innermost directory is short enough to be opened. The times stay those of an unwritten volume.
        string data = Path.Combine(node.Engine.Directory, "data", "volumes", volume.Name, "_data");
        string deep = string.Join('/', Enumerable.Repeat(new string('d', 200), 25));
        string script = $"cd {data}; mkdir -p {deep}; find . -depth -execdir touch -d 2001-01-01 {{}} +; touch -d 2001-01-01 .";
        using (var shell = System.Diagnostics.Process.Start("sh", ["-ec", script]))
        {
            await shell.WaitForExitAsync(Within());
            Assert.Equal(0, shell.ExitCode);
        }

        Assert.True(Assert.Single(await ((IImageVolumeController)task).FindImageVolumesAsync(Within())).IsWritten);
    }

    private async Task<DockerEngine> EngineAsync()
    {
        DockerEngine engine = await fixture.GetAsync();
        await engine.ImportAsync("declares", "1", ImageTar.Busybox, "VOLUME /data");
        return engine;
    }
}
