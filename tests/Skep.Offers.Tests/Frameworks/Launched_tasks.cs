using System.Text;
using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Templates;
using Skep.Mesos;
using Skep.Offers.Core;
using Skep.Offers.Tests.Support;
using Skep.Specs;
using Skep.Store;
using Skep.V1;
using static Skep.Offers.Tests.Support.TestFramework;

namespace Skep.Offers.Tests.Frameworks;

public sealed class Launched_tasks
{
    private const string Image = """ "container":{"type":"DOCKER","docker":{"image":"busybox" """;
    private const string AsUser = """ "command":{"value":"true","user":"1000"}, """;

    private readonly LittleCluster _c = new(nodes: 1);

    [Fact]
    public void Are_stored_as_assigned_in_one_transaction()
    {
        TestFramework f = _c.Subscribe(change: info => info.Name = "my batch!");
        using StoreSubscription commits = _c.Store.Subscribe();

        f.Accept(f.Offer, LaunchOf(Task(f.Offer, "a"), Task(f.Offer, "b", cpus: 0.5)));

        Assert.True(commits.Commits.TryRead(out StoreCommit? commit));
        Assert.Equal(
            [("my-batch.1", "n1", TaskState.Assigned), ("my-batch.2", "n1", TaskState.Assigned)],
            commit.Changes.Select(c => (SwarmTask)c.Object).Select(t => (ObjectNames.ServiceAndSlot(t), t.NodeId, t.Status.State)));
        Assert.Equal(2.5, f.Offered("cpus"));
    }

    [Fact]
    public void Are_all_stored_where_they_are_too_many_for_one_transaction()
    {
        TestFramework f = _c.Subscribe();

        f.Accept(f.Offer, LaunchOf([.. Enumerable.Range(0, 450).Select(i => Task(f.Offer, $"t{i}", 0.001, t => t.Resources.RemoveAt(1)))]));

        Assert.Equal(450, _c.Tasks.Count);
    }

    [Theory]
    [InlineData(""" "command":{"value":"echo hi"} """, "/bin/sh|-c|echo hi")]
    [InlineData(""" "command":{"shell":false,"value":"/bin/echo","arguments":["echo","hi"]} """, "/bin/echo|hi")]
    public void Without_an_image_are_processes(string json, string command) =>
        Assert.Equal(command, string.Join('|', ProcessRuntime.TryUnpack(Launched(_c, json).Spec)!.Command));

    [Fact]
    public void Get_their_environment_as_it_is_written()
    {
        const string Text = "{{.Node.ID}} {{{ }} {{";
        SwarmTask task = Launched(_c, $$$""" "command":{"value":"env","environment":{"variables":[{"name":"A","value":"{{{Text}}}"}]}} """);
        ProcessSpec process = ProcessRuntime.TryUnpack(task.Spec)!;

        SpecTemplates.Expand(process, new TemplateContext(task, null));

        Assert.Equal($"A={Text}", process.Env[0]);
    }

    [Fact]
    public void With_an_image_are_containers_with_their_ports_and_a_limit_of_memory()
    {
        SwarmTask task = Launched(
            _c,
            """ "command":{"shell":false,"arguments":["-v"],"user":"1000"}, """ + Image
                + ""","network":"BRIDGE","port_mappings":[{"host_port":31000,"container_port":80}]}}""");

        Assert.Equal(
            ("busybox", "-v", 0), (task.Spec.Container.Image, task.Spec.Container.Args.Single(), task.Spec.Container.Command.Count));
        Assert.Equal((31_000u, 80u), (task.Endpoint.Ports[0].PublishedPort, task.Endpoint.Ports[0].TargetPort));
        Assert.Equal(64L << 20, task.Spec.Resources.Limits.MemoryBytes);
        Assert.Empty(task.Networks);
    }

    [Fact]
    public void Use_the_network_of_the_host_unless_they_name_another() =>
        Assert.Equal("host-id", Launched(_c, AsUser + Image + "}}").Networks.Single().Network.Id);

    [Theory]
    [InlineData(""" "task_id":{"value":"a/b"} """, "is not a valid id")]
    [InlineData(""" "agent_id":{"value":"n9"} """, "it names the agent 'n9'")]
    [InlineData(""" "command":null """, "it has no command")]
    [InlineData(""" "command":{} """, "its command has no value")]
    [InlineData(""" "executor":{"executor_id":{"value":"e"}} """, "Skep does not run custom executors")]
    [InlineData(""" "command":{"value":"x","uris":[{"value":"http://x"}]} """, "uris[0] needs a file name")]
    [InlineData(""" "command":{"value":"x","uris":[{"value":"/a","output_file":"../a"}]} """, "inside the sandbox")]
    [InlineData(""" "command":{"value":"x","uris":[{"value":"hdfs://x/a"}]} """, "expected an http")]
    [InlineData(""" "command":{"shell":false,"user":"1","uris":[{"value":"/a"}]}, """ + Image + "}}", "the image's own entrypoint")]
    [InlineData(AsUser + Image + """},"linux_info":{"seccomp":{}}}""", "only an empty linux_info")]
    [InlineData(AsUser + Image + ""","network":"USER"},"network_infos":[{"name":"n"}]}""", "no overlay network 'n'")]
    [InlineData(AsUser + Image + ""","parameters":[{"key":"ulimit","value":"x"}]}}""", "'ulimit' is invalid")]
    [InlineData(""" "resources":[] """, "it uses no resources")]
    [InlineData(""" "resources":[{"name":"cpus","type":"SCALAR","scalar":{"value":-1}}] """, "cpus is -1")]
    [InlineData(""" "resources":[{"name":"cpus","type":"SCALAR","scalar":{"value":1e300}}] """, "cpus is 1E+300")]
    [InlineData(""" "resources":[{"name":"cpus","type":"SCALAR","scalar":{"value":4}}] """, "than available")]
    [InlineData(""" "resources":[{"name":"cpus","type":"SCALAR","scalar":{"value":1},"role":"x"}] """, "than available")]
    [InlineData(""" "resources":[{"name":"bananas","type":"SCALAR","scalar":{"value":1}}] """, "'bananas' is unknown")]
    [InlineData(""" "resources":[{"name":"cpus","type":"SCALAR","scalar":{"value":1},"allocation_info":{"role":"x"}}] """, "the role 'x'")]
    [InlineData(""" "limits":{"disk":{"value":1}} """, "expected cpus or mem")]
    [InlineData(""" "limits":{"mem":{"value":1}} """, "below its request")]
    [InlineData(""" "kill_policy":{"grace_period":{"nanoseconds":-1}} """, "is negative")]
    [InlineData(""" "max_completion_time":{"nanoseconds":-1} """, "is negative")]
    [InlineData(""" "health_check":{"command":{"value":"true"}} """, "a task without an image")]
    [InlineData(AsUser + Image + """}},"health_check":{"http":{"port":80,"path":"@other"}}""", "a path that starts with /")]
    [InlineData(AsUser + Image + ""","privileged":true}}""", "privileged")]
    [InlineData(AsUser + """ "container":{"type":"DOCKER","docker":{"image":"skep.internal/web:1"}}""", "the cluster's images")]
    [InlineData(AsUser + Image + ""","parameters":[{"key":"pid","value":"host"}]}}""", "the parameter 'pid'")]
    [InlineData(AsUser + Image + ""","network":"BRIDGE","port_mappings":[{"host_port":22,"container_port":22}]}}""", "not among")]
    [InlineData(Image + "}}", "may run as root")]
    [InlineData(AsUser + Image + ""","parameters":[{"key":"user","value":"0"}]}}""", "may run as root")]
    [InlineData(AsUser + Image + """},"volumes":[{"container_path":"/h","host_path":"/","mode":"RW"}]}""", "--allow-root-tasks")]
    public void Are_judged_one_by_one(string json, string message)
    {
        TestFramework f = _c.Subscribe();

        f.Accept(f.Offer, LaunchOf(Task(f.Offer, "good"), Changed(f.Offer, json)));

        StatusUpdate update = Assert.Single(f.TakeUpdates());
        Assert.Equal((RunState.TaskError, StatusSource.SourceMaster, false), (update.State, update.Source, update.HasUuid));
        Assert.Contains(message, update.Message, StringComparison.Ordinal);
        Assert.Single(_c.Tasks);
    }

    [Fact]
    public void Run_as_root_in_a_container_where_the_leader_allows_it() =>
        Assert.Equal("", Launched(new(allowsRoot: true), Image + "}}").Spec.Container.User);

    [Fact]
    public void Run_as_a_user_of_the_host_only_for_an_administrator()
    {
        var alice = new Person { Name = "alice", Grants = { new Grant { Role = Grant.Types.Role.Operator } } };
        TestFramework f = _c.Subscribe(caller: new Caller(alice));

        f.Launch("t", change: t => t.Command.User = "postgres");

        Assert.Equal(StatusReason.ReasonTaskUnauthorized, Assert.Single(f.TakeUpdates()).Reason);
    }

    [Theory]
    [InlineData("net", "of-a", true)]
    [InlineData("shm-size", "1g", true)]
    [InlineData("net", "of-b", false)]
    [InlineData("volume", "/:/host", false)]
    [InlineData("device", "/dev/sda", false)]
    [InlineData("security-opt", "seccomp=unconfined", false)]
    [InlineData("ulimit", "memlock=-1", false)]
    [InlineData("log-driver", "syslog", false)]
    public void Get_only_what_their_user_could_give_a_service(string parameter, string value, bool isAllowed)
    {
        var c = new LittleCluster(allowsRoot: true);
        foreach (string team in (string[])["a", "b"])
        {
            var spec = new NetworkSpec { Annotations = new() { Name = $"of-{team}", Labels = { ["skep.role"] = team } } };
            c.Write(tx => tx.Create(new Network { Id = team, Spec = spec, DriverState = new() { Name = "overlay" } }));
        }
        var alice = new Person { Name = "alice", Grants = { new Grant { Role = Grant.Types.Role.Operator, Label = "skep.role=a" } } };
        TestFramework f = c.Subscribe("a", caller: new Caller(alice));

        f.Accept(f.Offer, LaunchOf(Changed(f.Offer, Image + $$$""","parameters":[{"key":"{{{parameter}}}","value":"{{{value}}}"}]}}""")));

        Assert.Equal(isAllowed, !f.TakeUpdates().Exists(static u => u.Reason == StatusReason.ReasonTaskUnauthorized));
    }

    [Fact]
    public void Fail_at_once_on_a_node_that_cannot_run_them()
    {
        _c.ChangeNode("n1", n => n.Description.Engine.Plugins.Clear());
        TestFramework f = _c.Subscribe();

        f.Launch("t");

        StatusUpdate update = Assert.Single(f.TakeUpdates());
        Assert.Equal((RunState.TaskFailed, StatusReason.ReasonContainerLaunchFailed), (update.State, update.Reason));
    }

    [Fact]
    public void Cannot_have_the_id_of_one_that_has_not_ended()
    {
        TestFramework f = _c.Subscribe();
        f.Launch("t");
        f.Launch("t");
        Assert.Equal([RunState.TaskError], f.HearStates());

        _c.Report("t", TaskState.Rejected);
        f.Launch("t");

        Assert.Equal(2, _c.Tasks.Count);
    }

    [Fact]
    public void Are_lost_with_an_offer_that_is_not_valid_but_never_called_so_while_they_exist()
    {
        TestFramework f = _c.Subscribe();
        Offer used = f.Offer;
        f.Launch("t");

        f.Accept(used, LaunchOf(Task(used, "t"), Task(used, "new")));

        Assert.Equal(
            [("new", RunState.TaskLost, StatusReason.ReasonInvalidOffers), ("t", RunState.TaskStaging, StatusReason.ReasonReconciliation)],
            f.Hear().Select(u => (u.TaskId.Value, u.State, u.Reason)));
    }

    [Fact]
    public void Are_not_called_lost_after_an_end_that_is_still_to_be_told()
    {
        TestFramework f = _c.Subscribe();
        Offer used = f.Offer;
        f.Launch("t");
        _c.Report("t", TaskState.Complete);

        f.Accept(used, LaunchOf(Task(used, "t")));

        Assert.DoesNotContain(RunState.TaskLost, f.HearStates());
    }

    [Fact]
    public void Return_their_resources_to_the_scheduler_only_if_they_were_not_stored()
    {
        var c = new LittleCluster { SettlesByItself = false };
        TestFramework f = c.Subscribe();
        c.Settle();
        f.Accept(f.Offer, LaunchOf(Task(f.Offer, "stored"), Task(f.Offer, "lost", cpus: 2)));
        c.Write(tx => tx.Create(c.Master.Books.Tasks.Values.Single(t => t.Record.MesosId == "stored").Record.Stored));

        c.Fleet.Leave(c.Store);

        Assert.Equal(3 * LittleCluster.Cpu, c.Fleet.Read(fleet => fleet[0].FreeNanoCpus));
    }

    [Fact]
    public void Cannot_use_the_offers_of_two_nodes_or_of_another_framework()
    {
        var c = new LittleCluster(nodes: 2);
        (TestFramework f, TestFramework thief) = (c.Subscribe(), c.Subscribe());

        thief.Accept(f.Offers[0], LaunchOf(Task(f.Offers[0], "stolen")));
        Assert.Equal(2, f.Offers.Count);
        f.Accept([.. f.Offers], 0, LaunchOf(Task(f.Offers[0], "wide")));

        Assert.Equal([RunState.TaskLost, RunState.TaskLost], [.. thief.HearStates(), .. f.HearStates()]);
        Assert.Empty(c.Tasks);
    }

    [Fact]
    public void In_a_group_are_refused()
    {
        TestFramework f = _c.Subscribe();
        var group = new Operation.Types.LaunchGroup { Executor = new(), TaskGroup = new() { Tasks = { Task(f.Offer, "t") } } };

        f.Accept(f.Offer, new Operation { Type = Operation.Types.Type.LaunchGroup, LaunchGroup = group });

        Assert.Equal(StatusReason.ReasonTaskGroupInvalid, Assert.Single(f.Hear()).Reason);
    }

    // A good task with a port, in which the given fields are replaced.
    private static TaskInfo Changed(Offer offer, string fields)
    {
        JsonNode task = JsonNode.Parse(MesosCodec.Json.Write(Task(offer, "t", change: t => t.Resources.Add(Ports(31_000, 31_000)))))!;
        foreach ((string name, JsonNode? value) in JsonNode.Parse($"{{{fields}}}")!.AsObject())
        {
            task[name] = value?.DeepClone();
        }
        return MesosCodec.Json.Read<TaskInfo>(Encoding.UTF8.GetBytes(task.ToJsonString()));
    }

    private static SwarmTask Launched(LittleCluster c, string fields)
    {
        TestFramework f = c.Subscribe();
        f.Accept(f.Offer, LaunchOf(Changed(f.Offer, fields)));
        Assert.Empty(f.TakeUpdates());
        return c.TaskOf("t");
    }
}
