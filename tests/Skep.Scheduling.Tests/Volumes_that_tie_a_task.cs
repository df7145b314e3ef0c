using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.TestObjects;

namespace Skep.Scheduling.Tests;

public sealed class Volumes_that_tie_a_task
{
    [Theory]
    [InlineData("data", 1, "data")]
    [InlineData("data", 3, null)]
    [InlineData("", 1, null)]
    [InlineData("data-{{.Task.Slot}}", 1, "data-2")]
    [InlineData("data-{{.Task.Slot}}", 3, "data-2")]
    [InlineData("{{.Service.Name}}-data", 1, "db-data")]
    [InlineData("{{.Service.Name}}-data", 3, null)]
    [InlineData("data-{{.Node.Hostname}}", 1, null)]
    [InlineData("data-{{.Task.ID}}", 1, null)]
    [InlineData("data-{{slice .Node.ID 0 8}}", 1, null)]
    [InlineData("data-{{.Nothing}}", 1, null)]
    [InlineData("two words", 1, null)]
    public void A_name_ties_if_it_stays_the_same_and_no_other_replica_uses_it(string source, ulong replicas, string? tied) => Assert.Equal(
        tied,
        TiedTo(new() { Replicated = new() { Replicas = replicas } }, Mounting(new() { Source = source })).SingleOrDefault());

    [Theory]
    [InlineData("local", "", true)]
    [InlineData("", "none", true)]
    [InlineData("local", "ext4", true)]
    [InlineData("local", "nfs", false)]
    [InlineData("", "nfs4", false)]
    [InlineData("local", "cifs", false)]
    [InlineData("local", "tmpfs", false)]
    [InlineData("rexray", "", false)]
    public void Only_data_on_the_disk_of_the_node_ties(string driver, string type, bool ties)
    {
        var mount = new Mount { Source = "data", VolumeOptions = new() { DriverConfig = new() { Name = driver } } };
        mount.VolumeOptions.DriverConfig.Options["type"] = type;
        Assert.Equal(ties, TiedTo(new(), Mounting(mount)).Count > 0);
    }

    [Fact]
    public void Global_services_and_caches_are_not_tied()
    {
        SwarmTask task = Mounting(new() { Source = "data" });
        Assert.Empty(TiedTo(new() { Global = new() }, task));
        Assert.Empty(TiedTo(new() { GlobalJob = new() }, task));
        Assert.Empty(TiedTo(new() { Annotations = new() { Labels = { ["skep.volumes"] = "per-node" } } }, task));
    }

    [Fact]
    public void A_job_is_tied_if_it_runs_one_task_at_a_time()
    {
        SwarmTask task = Mounting(new() { Source = "data" });
        Assert.Single(TiedTo(new() { ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 5 } }, task));
        Assert.Empty(TiedTo(new() { ReplicatedJob = new() { MaxConcurrent = 2, TotalCompletions = 5 } }, task));
    }

    private static SwarmTask Mounting(Mount mount) => A.Task("t").With(task =>
    {
        (mount.Type, task.Slot, task.ServiceAnnotations) = (Mount.Types.Type.Volume, 2, new() { Name = "db" });
        task.Spec.Container.Mounts.Add(mount);
    });

    private static IReadOnlyList<string> TiedTo(ServiceSpec spec, SwarmTask task) =>
        LocalVolumes.TiedTo(new() { Spec = spec, SpecVersion = SkepLabels.SpecVersionOf(spec, null, 0, SkepLabels.Level) }, task);
}
