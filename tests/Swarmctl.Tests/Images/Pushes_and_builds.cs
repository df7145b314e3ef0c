using Swarmctl.Services;
using Swarmctl.Tests.Stacks;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Images;

public sealed class Pushes_and_builds : StackTest
{
    private static readonly string Digest = FakeImages.DigestOf(FakeDocker.Config);

    private FakeImages Images => Manager.Images;

    private IEnumerable<string> Deployed => Stacks.Deploys[^1].Stack.Services.Select(static s => s.Spec.Task.Container.Image);

    [Theory]
    [InlineData("legacy")]
    [InlineData("oci")]
    [InlineData("containerd")]
    public async Task Send_each_missing_blob_once(string layout)
    {
        _ = new FakeDocker(Manager, layout);

        (await Manager.RunAsync("image", "push", "app")).Succeeds();
        Assert.Equal(FakeDocker.Layers.Distinct().Append(Digest).Order(), Images.Uploads.Order());

        Images.Uploads.Clear();
        Images.Blobs.IntersectWith([FakeDocker.Layers[0]]);
        CommandResult second = (await Manager.RunAsync("image", "push", "app")).Succeeds();
        Assert.Equal([FakeDocker.Layers[1], Digest], Images.Uploads);
        Assert.Matches($"^Layer 1/3 .*: already in the cluster\nLayer 2/3 .*: pushed .*\nPushed .*/app:latest@{Digest}\n$", second.Output);
    }

    [Fact]
    public async Task Skip_the_export_if_nothing_is_missing()
    {
        var docker = new FakeDocker(Manager);
        Images.Blobs.UnionWith([.. FakeDocker.Layers, Digest]);

        (await Manager.RunAsync("image", "push", "app")).Succeeds();

        Assert.Equal(["image inspect -- app"], docker.Calls);
    }

    [Fact]
    public async Task Start_again_if_a_new_leader_lacks_the_blobs()
    {
        _ = new FakeDocker(Manager);
        Images.BeforeFinish = () => Images.Blobs.RemoveWhere(_ => Images.Uploads.Count == 3);

        CommandResult result = await Manager.RunAsync("image", "push", "app");

        Assert.Equal((0, 6), (result.ExitCode, Images.Uploads.Count));
        Assert.Contains("starts again: a blob is missing", result.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Refuse_a_truncated_archive()
    {
        string archive = new FakeDocker(Manager, "oci").PathOf("image.tar");
        File.WriteAllBytes(archive, File.ReadAllBytes(archive)[..400_000]);

        CommandResult result = await Manager.RunAsync("image", "push", "app");

        Assert.StartsWith("Error: the engine's archive of image app cannot be read", result.Errors, StringComparison.Ordinal);
        Assert.Empty(Images.Rows);
    }

    [Fact]
    public async Task Build_a_shared_image_once_and_give_it_the_labels_of_the_stack_and_the_team()
    {
        const string Keys = "{image: app, build: {args: {A: b c}, pull: true}, deploy: {labels: {team: a, version: '1'}}}";
        FakeDocker docker = WriteBuild($"web: {Keys}\n  worker: {Keys}");

        (await RunAsync("deploy")).Succeeds();

        Assert.Equal(
            $"build --tag=app:latest --file={docker.PathOf("Dockerfile")} --pull --build-arg=A=b c -- {Manager.WorkingDirectory}",
            Assert.Single(docker.Calls, static call => call.StartsWith("build", StringComparison.Ordinal)));
        Assert.Equal([Images.Rows[0].Reference, Images.Rows[0].Reference], Deployed);
        Assert.Equal(["com.docker.stack.namespace", "team"], Images.Rows[0].Labels.Keys.Order());

        (await RunAsync("deploy staging")).Succeeds();
        Assert.Equal($"skep.internal/staging/app:latest@{Digest}", Deployed.First());
    }

    [Fact]
    public async Task Change_nothing_if_a_build_fails()
    {
        WriteBuild("web: {build: .}");
        Write("broken", "");

        CommandResult result = await RunAsync("deploy");

        Assert.Equal(
            "Error: compose.yaml:2: docker build of shop-web:latest exited with code 1; stack shop was not changed\n", result.Errors);
        Assert.Equal((0, 0), (Images.Rows.Count, Stacks.Deploys.Count));
    }

    [Theory]
    [InlineData("failed to prepare extraction snapshot \"extract-1\": parent snapshot sha256:59 does not exist", 2, 0)]
    [InlineData("process \"/bin/sh -c make\" did not complete successfully: exit code: 2", 1, 255)]
    public async Task Build_again_only_if_the_engine_has_lost_a_snapshot(string error, int builds, int exitCode)
    {
        FakeDocker docker = WriteBuild("web: {build: .}");
        Write("first-error", $"{new string('#', 20_000)}\nERROR: failed to build: failed to solve: {error}\n");

        CommandResult result = await RunAsync("deploy");

        Assert.Equal(exitCode, result.ExitCode);
        Assert.Equal(builds, docker.Calls.Count(static call => call.StartsWith("build", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("plan", "web: {build: .}", "a plan builds and pushes nothing")]
    [InlineData("deploy", "a: {build: .}\n  b: {build: absent}", "compose.yaml:3: services.b.build.context: ./absent does not exist")]
    [InlineData("deploy --no-build", "web: {build: absent, image: app}", "")]
    public async Task Do_not_run_docker_for_a_plan_an_invalid_file_or_on_request(string command, string services, string message)
    {
        FakeDocker docker = WriteBuild(services);

        CommandResult result = await RunAsync(command);

        Assert.Contains(message, result.Errors, StringComparison.Ordinal);
        Assert.Equal((0, message.Length == 0 ? 1 : 0), (docker.Calls.Length, Stacks.Deploys.Count));
    }

    [Fact]
    public async Task Pin_a_tag_of_the_cluster_without_a_registry()
    {
        Manager.Variables.Remove(ImagePin.NoResolveVariable);
        Images.Rows.Add(new() { Name = "127.0.0.1:1/app", Tag = "1", Reference = $"skep.internal/app:1@{Digest}" });
        Write("compose.yaml", "services:\n  web: {image: '127.0.0.1:1/app:1'}");

        (await RunAsync("deploy")).Succeeds();

        Assert.Equal([Images.Rows[0].Reference], Deployed);
    }

    private FakeDocker WriteBuild(string services)
    {
        Write("Dockerfile", "FROM scratch");
        Write("compose.yaml", $"services:\n  {services}");
        return new(Manager);
    }
}
