using Skep.TestEngine;
using Swarmctl.Tests.Stacks;

namespace Swarmctl.Tests.Images;

[Needs(Need.Docker)]
public sealed class A_build_on_a_real_engine : StackTest
{
    [Fact]
    public async Task Is_pushed_with_only_its_changed_layer()
    {
        await using DockerEngine engine = await DockerEngine.StartAsync();
        Manager.Variables["PATH"] = Environment.GetEnvironmentVariable("PATH")!;
        Manager.Variables["DOCKER_HOST"] = "unix://" + engine.Socket;
        Manager.Variables["DOCKER_CONFIG"] = engine.Directory;
        Write("compose.yaml", "services:\n  web:\n    build: {dockerfile_inline: \"FROM busybox\\nCOPY text /text\"}");

        Assert.Equal(3, await UploadsOfAsync("one"));
        Assert.Equal(0, await UploadsOfAsync("one"));
        Assert.Equal(Stacks.Deploys[0].Stack, Stacks.Deploys[1].Stack);
        Assert.Equal(2, await UploadsOfAsync("other"));
    }

    private async Task<int> UploadsOfAsync(string text)
    {
        Write("text", text);
        Manager.Images.Uploads.Clear();
        Support.CommandResult result = await RunAsync("deploy");
        Assert.True(result.ExitCode == 0, result.Errors);
        return Manager.Images.Uploads.Count;
    }
}
