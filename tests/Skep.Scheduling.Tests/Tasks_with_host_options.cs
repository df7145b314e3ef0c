using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.TestObjects;
using static Docker.Swarmkit.V1.PortConfig.Types;

namespace Skep.Scheduling.Tests;

public sealed class Tasks_with_host_options
{
    [Theory]
    [InlineData("skep.privileged", "true", "privileged", true)]
    [InlineData("skep.privileged", "true", "devices,security-opt", false)]
    [InlineData("skep.devices", "/dev/fuse", "future,devices", true)]
    [InlineData("skep.devices", "/dev/fuse", "privileged", false)]
    [InlineData("skep.security-opt", "seccomp=unconfined", "security-opt", true)]
    [InlineData("skep.security-opt", "seccomp=unconfined", "", false)]
    [InlineData("skep.ports", "127.0.0.1:80:80", "", true)]
    public void Fit_only_nodes_that_allow_them(string label, string value, string allowed, bool fits)
    {
        Assert.Equal(fits ? FeasibilityFilters.None : FeasibilityFilters.HostOptions, Check(With(label, value), Allowing(allowed)));
        Assert.Equal(FeasibilityFilters.Labels, Check(With(label, value), A.Engine("engine")));
    }

    [Fact]
    public void Avoid_Podman_with_an_option_that_it_lacks()
    {
        Node podman = Allowing("").With(static n => n.Description.Engine.Labels[NodeTraits.PodmanLabel] = "true");
        SwarmTask task = A.Task("t").With(static t => t.Spec.Container.Mounts.Add(new Mount { VolumeOptions = new() { Subpath = "a" } }));

        Assert.Equal(FeasibilityFilters.Podman, Check(task, podman));
        Assert.Equal(FeasibilityFilters.None, Check(task, Allowing("")));
        Assert.Equal(FeasibilityFilters.None, Check(A.Task("plain"), podman));
    }

    [Fact]
    public void Share_no_cached_result_with_tasks_that_need_other_access() => Assert.NotEqual(
        TaskRequirements.Of(With("skep.privileged", "true")).NodeOnlyKey, TaskRequirements.Of(With("skep.devices", "/dev/a")).NodeOnlyKey);

    [Fact]
    public void Fit_no_node_if_an_earlier_leader_stored_the_label()
    {
        SwarmTask task = With("skep.ports", "127.0.0.1:80:80").With(static t => t.SpecVersion = new() { Index = 7 });

        Assert.All([Allowing(""), A.Node("old"), A.Engine("engine")], n => Assert.Equal(FeasibilityFilters.HostOptions, Check(task, n)));
    }

    [Theory]
    [InlineData("20.10.24", true, FeasibilityFilters.HostOptions)]
    [InlineData("25.0.0", true, FeasibilityFilters.None)]
    [InlineData("20.10.24", false, FeasibilityFilters.None)]
    public void Avoid_Docker_Engines_that_ignore_their_privileges_unless_a_release_created_them(
        string version, bool isAdmitted, FeasibilityFilters expected)
    {
        SwarmTask task = A.Task("t").With(static t => t.Spec.Container.Privileges = new() { NoNewPrivileges = true });
        task.SpecVersion = isAdmitted ? SkepLabels.SpecVersionOf(new() { Task = task.Spec }, null, 0, SkepLabels.Level) : null;

        Assert.Equal(expected, Check(task, A.Engine("engine").With(n => n.Description.Engine.EngineVersion = version)));
    }

    [Theory]
    [InlineData("127.0.0.1:80:80", "127.0.0.1:80:81", true)]
    [InlineData("127.0.0.1:80:80", "0.0.0.0:80:80", true)]
    [InlineData("[::]:80:80", "[::1]:80:80", true)]
    [InlineData("127.0.0.1:80:80", "host", true)]
    [InlineData("host", "127.0.0.1:80:80", true)]
    [InlineData("127.0.0.1:80:80", "127.0.0.2:80:80", false)]
    [InlineData("0.0.0.0:80:80", "[::1]:80:80", false)]
    [InlineData("127.0.0.1:80:80", "127.0.0.1:80:80/udp", false)]
    [InlineData("127.0.0.1::80", "127.0.0.1::80", false)]
    public void Do_not_share_a_node_while_their_ports_conflict(string held, string wanted, bool conflicts)
    {
        static SwarmTask Publishing(string port) =>
            port == "host" ? A.Task("t").Publishing(80, PublishMode.Host) : With("skep.ports", port);
        var node = new NodeState(Allowing(""));
        var task = TaskRequirements.Of(Publishing(wanted));

        node.Put(Publishing(held));
        Assert.Equal(conflicts ? FeasibilityFilters.HostPorts : FeasibilityFilters.None, Feasibility.FirstFailure(task, node.Copy()));

        node.Remove("t");
        Assert.True(Feasibility.Fits(task, node));
    }

    private static SwarmTask With(string label, string value) => A.Task("t").With(t =>
        (t.ServiceAnnotations, t.SpecVersion) = (new() { Labels = { [label] = value } }, LabelLevel.Record(1, SkepLabels.Level)));

    private static Node Allowing(string access) => A.Node("n1").With(n =>
    {
        n.Description.Engine.Labels[LabelLevel.EngineLabel] = $"{SkepLabels.Level}";
        n.Description.Engine.Labels[AllowedHostAccess.EngineLabel] = access;
    });

    private static FeasibilityFilters Check(SwarmTask task, Node node) => Feasibility.FirstFailure(TaskRequirements.Of(task), new(node));
}
