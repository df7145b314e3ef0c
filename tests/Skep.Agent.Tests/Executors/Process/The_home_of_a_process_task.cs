using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.V1;
using static Skep.Agent.Tests.Executors.Process.ProcessTasks;

namespace Skep.Agent.Tests.Executors.Process;

[Needs(Need.Root)]
public sealed class The_home_of_a_process_task
{
    private const string Workdir = "skep.workdir";

    private const string Where = """echo "$HOME $PWD $MESOS_SANDBOX" """;

    [Theory]
    [InlineData(Workdir, "", "", "", "/run/skep-home /run/skep-home ")]
    [InlineData(Workdir, "/tmp", "", "", "/run/skep-home /tmp ")]
    [InlineData(Workdir, "", "HOME=/tmp", "", "/tmp /run/skep-home ")]
    [InlineData(Workdir, "", "", "nobody", "/run/skep-home /run/skep-home ")]
    [InlineData("of.an.earlier.service", "", "", "", "/run/skep-home / ")]
    [InlineData("of.an.earlier.service", "", "", "root", "/root / ")]
    [InlineData(FrameworkTasks.FrameworkLabel, "", "", "", "/run/skep-home /run/skep-home /run/skep-home")]
    public async Task Is_used_for_what_the_spec_leaves_open(string label, string workdir, string variable, string user, string expected)
    {
        await using var node = new ProcessTasks(allowRoot: true);
        ProcessSpec spec = Shell(Where);
        (spec.Dir, spec.User) = (workdir, user);
        spec.Env.AddRange(variable.Length > 0 ? [variable] : []);

        Assert.Equal(expected + "\n", await node.LogOf(await RunAsync(node, "t1", spec, label), new()));
    }

    [Fact]
    public async Task Belongs_to_the_task_alone_and_is_removed_with_it()
    {
        await using var node = new ProcessTasks();
        string homes = Path.Combine(node.Options.StateDir, "worker", "homes");
        string outside = Path.Combine(node.Options.StateDir, "outside");
        Directory.CreateDirectory(Path.Combine(outside, "kept"));
        string script = $"""[ -O . ] && stat -c %a . && mkdir -p a/b && : > "$(printf 'a/\351')" && ln -s {outside} link && chmod 0 a""";

        IController first = await RunAsync(node, "t1", Shell(script));
        IController second = await RunAsync(node, "t2", Shell($"ls -A; ls {homes}/t1 2>/dev/null || echo hidden"));
        Assert.Equal("755\n", await node.LogOf(first, new()));
        Assert.Equal("hidden\n", await node.LogOf(second, new()));

        await first.RemoveAsync(node.Ct);
        Assert.Equal([Path.Combine(homes, "t2")], Directory.GetDirectories(homes));
        Assert.True(Directory.Exists(Path.Combine(outside, "kept")));

        await node.RestartAgent();
        await node.Executor.RemoveOrphansAsync(new HashSet<string>(), node.Ct);
        Assert.Empty(Directory.GetDirectories(homes));
    }

    [Fact]
    public async Task Is_omitted_if_a_mount_of_the_spec_would_hide_it()
    {
        await using var node = new ProcessTasks();
        ProcessSpec spec = Shell(Where);
        spec.Mounts.Add(new Mount { Type = Mount.Types.Type.Tmpfs, Target = "/run/" });

        Assert.Equal("/ / \n", await node.LogOf(await RunAsync(node, "t1", spec), new()));
    }

    private static async Task<IController> RunAsync(ProcessTasks node, string id, ProcessSpec spec, string label = Workdir)
    {
        IController controller =
            node.Controller(Task(id, spec, t => t.ServiceAnnotations = new() { Labels = { [label] = SkepLabels.Private } }));
        await controller.PrepareAsync(node.Ct);
        await controller.StartAsync(node.Ct);
        await controller.WaitAsync(node.Ct);
        return controller;
    }
}
