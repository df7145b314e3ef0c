using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Control;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;
using Kind = Skep.V1.ProjectDirectory.Types.Kind;

namespace Skep.Manager.Tests.Stacks;

public sealed class A_stack_from_one_machine
{
    private const string DataVolume = "shop_data-01234567";

    private readonly StackCluster _c = new();

    public A_stack_from_one_machine() => _c.Manager.Write(static tx =>
    {
        foreach (Node node in tx.List<Node>().Select(static stored => stored.Clone()).ToList())
        {
            node.Description.Engine.Labels[LabelLevel.EngineLabel] = "3";
            tx.Update(node);
        }
        FinalizedRelease.Write(tx);
    });

    [Fact]
    public void Stays_on_its_node_until_a_deployment_ends_that()
    {
        Deploy(Shop.Of(Shop.Service("web"), Shop.Service("db")), node: "n2");
        StackSpec larger = Shop.Of(Shop.Service("web"), Shop.Service("db"), Shop.Service("cache"));

        StackPlan plan = Deploy(larger);

        Assert.Equal("n2", plan.NodeId);
        Assert.Equal(["Create cache"], plan.Actions());
        Assert.Empty(plan.Of("cache").Warnings);
        Assert.Equal(["n2", "n2", "n2"], [NodeOf("web"), NodeOf("db"), NodeOf("cache")]);

        string[] tasks = _c.TaskIds("db");
        Deploy(larger, node: "any");
        Assert.Equal("", _c.Plan(larger).NodeId);
        Assert.Equal(tasks, _c.TaskIds("db"));
    }

    [Fact]
    public void Runs_no_job_again_for_its_node()
    {
        Deploy(Shop.Usual());
        StackSpec stack = Shop.Of(Shop.Job("migrate", "migrate:1"), Shop.Service("db", "db:1"));

        Deploy(stack, NodeOf("db"));
        Deploy(stack, "any");

        Assert.Equal(1ul, _c.RunsOf("migrate"));
    }

    [Fact]
    public void Needs_the_choice_again_while_a_service_has_its_data_in_the_earlier_place()
    {
        Deploy(Shop.Of(WithVolume(Shop.Service("db"))));

        Assert.Contains("still has its data for ./data", Assert.Single(_c.Plan(Bound()).AllErrors()), StringComparison.Ordinal);
    }

    [Fact]
    public void Is_not_put_on_a_node_that_lacks_its_data()
    {
        StackSpec stack = Shop.Of(WithVolume(Shop.Service("db")));
        Deploy(stack, node: "n1");

        StackPlan plan = _c.Plan(new DeployStackRequest { Stack = stack, NodeId = "n2" });

        Assert.Matches($"{DataVolume} is on .*swarmctl volume move {DataVolume}", Assert.Single(plan.AllErrors()));
    }

    [Fact]
    public void Is_not_put_on_a_node_that_does_not_exist() => Assert.Contains(
        "is not in the cluster",
        Assert.Single(_c.Plan(new DeployStackRequest { Stack = Shop.Of(Shop.Service("db")), NodeId = "gone" }).AllErrors()),
        StringComparison.Ordinal);

    [Fact]
    public void Keeps_services_that_share_a_network_together_and_with_their_data()
    {
        Deploy(Shop.Of(WithVolume(Shop.Service("app"))), node: "n3");
        Deploy(Shop.Of(WithVolume(Shop.Service("app"))), node: "any");
        StackSpec stack = Shop.Of(
            Shop.Service("vpn").With(static spec => spec.Task.Container.Labels[StackLabels.Namespace] = Shop.Name),
            WithVolume(Shop.Service("app")).After("vpn").With(static spec => spec.Annotations.Labels["skep.network-of"] = "shop_vpn"));

        Deploy(stack);

        Assert.Equal(["n3", "n3"], [NodeOf("vpn"), NodeOf("app")]);
        Assert.Empty(_c.Plan(stack).Actions());
    }

    [Fact]
    public void Cannot_use_the_network_of_another_stack()
    {
        Deploy(Shop.Of(Shop.Service("vpn")));
        StackService intruder = Shop.Service("app").With(static spec => spec.Annotations = new()
        {
            Name = "blog_app",
            Labels = { [StackLabels.Namespace] = "blog", ["skep.network-of"] = "shop_vpn" },
        });

        StackPlan plan = _c.Plan(new DeployStackRequest { Stack = new() { Name = "blog", Services = { intruder } }, NodeId = "n1" });

        Assert.Equal(["cannot use the network of shop_vpn: expected a service of the same stack"], plan.AllErrors());
    }

    [Fact]
    public void Gives_the_defaults_of_Compose_only_to_new_services_and_they_keep_them()
    {
        Deploy(Shop.Of(Shop.Service("old")));
        StackSpec stack = Shop.Of(Shop.Service("old"), Shop.Service("new"));
        stack.HasComposeDefaults = true;
        Assert.Equal(["Create new"], Deploy(stack).Actions());

        Deploy(Shop.Of(Shop.Service("old", "app:2"), Shop.Service("new", "app:2")));

        Assert.DoesNotContain("skep.defaults", _c.Service("old")!.Spec.Annotations.Labels.Keys);
        Assert.Equal("compose", _c.Service("new")!.Spec.Annotations.Labels["skep.defaults"]);
    }

    [Fact]
    public void Notices_a_restart_key_that_replaces_the_default_of_Compose()
    {
        StackSpec stack = Shop.Of(Shop.Service("web").With(static spec => spec.Task.Restart = null));
        stack.HasComposeDefaults = true;
        Deploy(stack);

        stack.Services[0].Spec.Task.Restart = new() { Condition = RestartPolicy.Types.RestartCondition.Any };

        Assert.Equal(["Update web"], _c.Plan(stack).Actions());
    }

    [Fact]
    public void Keeps_a_bound_directory_from_a_client_that_does_not_know_it_even_after_its_removal()
    {
        Deploy(Bound());
        _c.Remove();
        StackSpec ofEarlierClient = Shop.Of(WithVolume(Shop.Service("db")));

        Assert.Contains("would start without its data", Assert.Single(_c.Plan(ofEarlierClient).AllErrors()), StringComparison.Ordinal);

        ofEarlierClient.Directories.Add(new ProjectDirectory { Volume = DataVolume, Name = "./data", IsChosen = true });
        Deploy(ofEarlierClient);
        Assert.Empty(_c.Plan(Shop.Of(WithVolume(Shop.Service("db")))).AllErrors());
    }

    [Fact]
    public void Tells_an_operator_how_a_bound_directory_becomes_a_volume()
    {
        Deploy(Bound());
        var ofOperator = new DeployStackRequest { Stack = Shop.Of(WithVolume(Shop.Service("db"))) };
        Assert.Contains(_c.Plan(ofOperator).AllErrors(), static error => error.EndsWith("./data=copy", StringComparison.Ordinal));

        ofOperator.AnyLabel.Add($"{StackLabels.Namespace}={Shop.Name}");

        Assert.Contains(_c.Plan(ofOperator).AllErrors(), static error => error.EndsWith("PATH=copy", StringComparison.Ordinal));
    }

    [Fact]
    public void Does_not_start_before_its_directory_has_been_copied()
    {
        StackSpec stack = Shop.Of(WithVolume(Shop.Service("db")).With(static spec => StackNodes.Constrain(spec, "n2")));
        stack.Directories.Add(new ProjectDirectory { Volume = DataVolume, Name = "./data", Kind = Kind.Copy, Path = "/home/shop/data" });

        Assert.Equal("n2", _c.Plan(stack).Directories[0].NodeId);
        Assert.Equal(StatusCode.FailedPrecondition, Assert.Throws<RpcException>(() => _c.Start(stack)).StatusCode);
        Assert.Null(_c.Service("db"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Keeps_new_replicas_with_the_data_of_a_directory_although_the_client_does_not_know_where_it_is(bool wasRemoved)
    {
        Deploy(OnDirectory(replicas: 1));
        string node = NodeOf("db");
        if (wasRemoved)
        {
            _c.Remove();
        }

        Deploy(OnDirectory(replicas: 3));

        Assert.Equal([node, node, node], NodesOf("db"));
        Assert.Empty(_c.Plan(OnDirectory(replicas: 3)).Actions());
    }

    [Fact]
    public void Keeps_replicas_with_the_data_of_a_directory_when_its_service_is_scaled_directly()
    {
        Deploy(OnDirectory(replicas: 1));
        Assert.Empty(_c.Plan(OnDirectory(replicas: 1)).Actions());
        _c.Remove();
        Deploy(OnDirectory(replicas: 1));
        Assert.Empty(Deploy(OnDirectory(replicas: 1)).Actions());
        Service service = _c.Service("db")!;
        string node = NodeOf("db");
        var scale = new UpdateServiceRequest
        {
            ServiceId = service.Id,
            ServiceVersion = service.Meta.Version,
            Spec = new(service.Spec) { Replicated = { Replicas = 3 } },
        };

        _c.Manager.Write(tx => new Admission(tx, new(), new()).UpdateServiceDirectly(scale));
        _c.Manager.Run(10);

        Assert.Equal([node, node, node], NodesOf("db"));
    }

    [Fact]
    public void Leaves_replicas_alone_that_already_have_a_directory_on_several_nodes()
    {
        Deploy(OnDirectory(replicas: 3));

        Assert.Equal(3, NodesOf("db").Distinct().Count());
        Assert.Empty(_c.Plan(OnDirectory(replicas: 3)).Actions());
    }

    [Fact]
    public void Plans_all_replicas_on_the_node_of_a_copy()
    {
        StackSpec stack = OnDirectory(replicas: 3);
        stack.Directories.Add(new ProjectDirectory { Volume = DataVolume, Name = "./data", Kind = Kind.Copy, Path = "/home/shop/data" });

        Assert.True(Assert.Single(_c.Plan(stack).Volumes).Pinned);
    }

    [Fact]
    public void Is_warned_about_an_alias_that_another_stack_has_on_a_shared_network()
    {
        StackSpec shop = Shop.Of(Shop.Service("api")).WithNetwork();
        shop.Services[0].Spec.Task.Networks[0].Aliases.Add("api");
        Deploy(shop);
        StackService staging = shop.Services[0].Clone()
            .With(static spec => spec.Annotations = new() { Name = "staging_api", Labels = { [StackLabels.Namespace] = "staging" } });

        StackPlan plan = _c.Plan(new StackSpec { Name = "staging", Services = { staging } });

        Assert.StartsWith(
            "shop_api also has the name api on network shop_default",
            Assert.Single(plan.Objects[0].Plan.Warnings).Message,
            StringComparison.Ordinal);
    }

    private static StackService WithVolume(StackService service) => service.With(static spec =>
        spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Volume, Source = DataVolume, Target = "/data" }));

    private static StackSpec OnDirectory(ulong replicas) =>
        new(Shop.Of(WithVolume(Shop.Service("db")).With(spec => spec.Replicated = new() { Replicas = replicas })))
        {
            DirectoryVolumes = { DataVolume },
        };

    // Read-only, because these nodes have no agents that could be asked about other writers.
    private static StackSpec Bound()
    {
        var mount = new Mount { Type = Mount.Types.Type.Bind, Source = "/srv/shop/data", Target = "/data", Readonly = true };
        StackSpec stack = Shop.Of(Shop.Service("db").With(spec => spec.Task.Container.Mounts.Add(mount)));
        stack.Directories.Add(
            new ProjectDirectory { Volume = DataVolume, Name = "./data", Kind = Kind.Bind, Path = mount.Source, NodeId = "n1" });
        return stack;
    }

    private StackPlan Deploy(StackSpec stack, string node = "")
    {
        DeployStackResponse response = _c.Start(new DeployStackRequest { Stack = stack, NodeId = node });
        Assert.Empty(response.Plan.AllErrors());
        Assert.Equal(Deployment.Types.State.Succeeded, _c.Finish().State);
        return response.Plan;
    }

    private string NodeOf(string service) => NodesOf(service).Single();

    private IEnumerable<string> NodesOf(string service) => _c.Manager.Wanted(_c.Service(service)!.Id).Select(static task => task.NodeId);
}
