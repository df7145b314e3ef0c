using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Agent.Executors.Docker;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Agent.Tests.Executors.Docker;

public sealed class Binds_of_the_engines_socket
{
    private const string Label = "skep.engine-api";

    /// <summary>Adds the label as a manager of this version admits it.</summary>
    internal static void ReadOnly(SwarmTask task)
    {
        task.ServiceAnnotations.Labels[Label] = "read-only";
        task.SpecVersion = LabelLevel.Record(1, SkepLabels.Level);
    }

    [Theory]
    [InlineData("/var/run/docker.sock", true)]
    [InlineData("/run/docker.sock", true)]
    [InlineData("/var/run/podman/podman.sock", true)]
    [InlineData("/run/podman", false)]
    [InlineData("/srv/docker.sock", false)]
    public void Are_found_under_each_of_its_names(string source, bool isFound) =>
        Assert.Equal(isFound ? ["/api"] : [], Of(source, static _ => { }).Targets);

    [Theory]
    [InlineData("/var/run/docker.sock")]
    [InlineData(EngineApiMounts.Placeholder)]
    [InlineData("/run/pod")]
    public void Are_read_only_with_the_label(string source) => Assert.True(Of(source, ReadOnly).IsReadOnly());

    [Fact]
    public void Have_full_access_without_it() => Assert.False(Of("/run/docker.sock", static _ => { }).IsReadOnly());

    [Theory]
    [InlineData("/")]
    [InlineData("/var/run")]
    [InlineData("/run/podman/")]
    [InlineData("/srv/link")]
    [InlineData("/run/swarmd-docker.sock")]
    [InlineData("/var/lib")]
    public void A_read_only_task_cannot_mount_another_path_that_leads_to_the_socket(string source) =>
        Assert.Contains("the mount /api contains the engine's own socket", Refusal(source, ReadOnly));

    [Fact]
    public void A_read_only_task_cannot_reach_the_socket_through_a_volume() => Assert.Contains(
        "contains the engine's own socket",
        Refusal("sockets", static task =>
        {
            ReadOnly(task);
            task.Spec.Container.Mounts[0].Type = Mount.Types.Type.Volume;
            task.Spec.Container.Mounts[0].VolumeOptions = new() { DriverConfig = new() { Options = { ["device"] = "/run" } } };
        }));

    [Fact]
    public void A_label_that_is_not_in_effect_refuses_the_task() => Assert.All(
        [
            Refusal("/run/docker.sock", static task => task.ServiceAnnotations.Labels[Label] = "read-only"),
            Refusal("/run/docker.sock", static task => task.Spec.Container.Labels[Label] = "read-only"),
            Refusal("/run/docker.sock", static task =>
            {
                ReadOnly(task);
                task.ServiceAnnotations.Labels[Label] = "readonly";
            }),
            Refusal(EngineApiMounts.Placeholder, static _ => { }),
        ],
        static refusal => Assert.StartsWith("label skep.engine-api is not in effect", refusal));

    private static string Refusal(string source, Action<SwarmTask> change) =>
        Assert.Throws<TaskRejectedException>(() => Of(source, change).IsReadOnly()).Message;

    private static EngineSocketBinds Of(string source, Action<SwarmTask> change)
    {
        SwarmTask task = DockerRun.NewTask();
        task.Spec.Container.Mounts.Add(new Mount { Source = source, Target = "/api" });
        change(task);
        return new(task, "/run/podman/podman.sock", ["/var/run/swarmd-docker.sock", "/var/lib/swarmd/full"], Resolve);

        static string Resolve(string path) =>
            path == "/srv/link" ? "/run/docker.sock" : path.Replace("/var/run", "/run", StringComparison.Ordinal);
    }
}
