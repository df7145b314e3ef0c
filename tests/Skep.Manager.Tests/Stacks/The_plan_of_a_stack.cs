using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.TestObjects;
using Skep.V1;
using Condition = Skep.V1.StackDependency.Types.Condition;

namespace Skep.Manager.Tests.Stacks;

/// <summary>The cluster has three nodes with 8 GiB each.</summary>
public sealed class The_plan_of_a_stack
{
    private readonly StackCluster _cluster = new();

    [Fact]
    public void Lists_objects_then_services_in_the_order_of_their_dependencies_and_writes_nothing()
    {
        ulong version = _cluster.Store.Version;

        StackPlan plan = _cluster.Plan(Shop.Usual().WithNetwork().WithSecret("one").WithConfig("text"));

        Assert.Equal(
            ["Create default", "Create key", "Create conf", "Create db", "Create migrate", "Create web", "Create cache"], plan.Actions());
        Assert.Equal("shop_default", plan.Of("web").Changes.Single(static c => c.Field == "task.networks[0].target").To);
        Assert.Equal(version, _cluster.Store.Version);
    }

    [Fact]
    public void Has_all_errors_at_once_and_then_Deploy_writes_nothing()
    {
        _cluster.Succeed(Shop.Of(Shop.Service("agent")));
        _cluster.Manager.Create(id: "shop_loose");
        _cluster.Manager.Write(static tx => tx.Create(new Secret
        {
            Id = "id",
            Spec = new() { Annotations = new() { Name = "shop_key", Labels = { [StackLabels.Namespace] = "other" } } },
        }));
        StackSpec stack = Shop.Of(
            Shop.Service("a").After("b"),
            Shop.Service("b").After("a"),
            Shop.Service("c").After("typo").After("debug").After("absent", optional: true).After("a", Condition.Completed),
            Shop.Service("d").With(static s => s.Task.Networks.Add(new NetworkAttachmentConfig { Target = "proxy" })),
            Shop.Service("d"),
            Shop.Service("agent").With(static s => s.Global = new()),
            Shop.Service("loose"),
            Shop.Service("bare").With(static s => s.Annotations.Labels.Clear())).WithSecret("one").WithConfig("").WithNetwork();
        stack.InactiveServices.Add("shop_debug");
        ulong version = _cluster.Store.Version;

        DeployStackResponse response = _cluster.Start(stack);

        Assert.Equal(
            [
                "secret shop_key already exists and belongs to stack other: declare it as external, or use another name",
                "config data must be larger than 0 and less than 1024000 bytes",
                "the dependencies form a cycle: shop_a -> shop_b -> shop_a; remove one of them",
                "it depends on shop_typo, which is not a service of the stack: add that service, or remove the dependency",
                "it depends on shop_debug, whose profile is not active: activate the profile, or set required: false",
                "it waits for shop_a to complete, but only jobs complete: give shop_a the mode replicated-job",
                "external network proxy not found: create it with swarmctl network create, or declare it in the stack. If it belongs to "
                + "another stack, deploy or restore that one first",
                "the stack has more than one service named shop_d: rename one",
                "the mode cannot change from replicated to global: remove the service with swarmctl service rm shop_agent and deploy "
                + "again, or give it another name",
                "service shop_loose already exists and belongs to no stack: remove it, or use another name",
                "the service must have the label com.docker.stack.namespace=shop",
            ],
            response.Plan.AllErrors());
        Assert.Equal((null, version), (response.Deployment, _cluster.Store.Version));
    }

    [Fact]
    public void Reports_missing_parts_of_a_request_as_errors()
    {
        var stack = new StackSpec
        {
            Name = "no name",
            Services = { new StackService(), new StackService { Spec = new() { Annotations = new() { Name = "x" } } } },
            Networks = { new NetworkSpec() },
            Secrets = { new SecretSpec() },
            Configs = { new ConfigSpec() },
        };

        StackPlan plan = _cluster.Plan(new DeployStackRequest { Stack = stack, Timeout = new() { Seconds = long.MaxValue } });

        Assert.Equal(["name", "timeout"], plan.Errors.Select(static e => e.Field));
        Assert.All(plan.Objects, static o => Assert.NotEmpty(o.Plan.Errors));
        Assert.Equal("services", Assert.Single(_cluster.Plan(Shop.Of(), prune: true).Errors).Field);
    }

    [Fact]
    public void Warns_of_a_network_that_differs_and_leaves_it()
    {
        _cluster.Succeed(Shop.Usual().WithNetwork());
        StackSpec same = Shop.Usual().WithNetwork();
        same.Networks[0].DriverConfig = new() { Name = "overlay" };
        same.Networks[0].Ipam = new() { Driver = new() { Name = "default" } };

        StackPlan plan = _cluster.Plan(Shop.Usual().WithNetwork(isInternal: true));

        Assert.StartsWith("network shop_default exists with other settings (internal)", Assert.Single(plan.Of("default").Warnings).Message);
        Assert.Empty(plan.Actions());
        Assert.Empty(_cluster.Plan(same).Of("default").Warnings);
    }

    [Fact]
    public void Has_no_changes_for_a_spec_that_Docker_stored_with_its_defaults_and_order()
    {
        static StackSpec Stack(string image) =>
            Shop.Of(Shop.Service("web", image).With(static s => s.Task.Container.Env.Add(["B=2", "A=1"])));
        ServiceSpec docker = Stack("nginx:latest@sha256:" + new string('a', 64)).Services[0].Spec;
        (docker.Endpoint, docker.Task.Placement, docker.Task.Resources) = (new(), new(), new() { Limits = new() });
        (docker.Task.Container.Privileges, docker.Task.Container.Env[0], docker.Task.Container.Env[1]) = (new(), "A=1", "B=2");
        _cluster.Manager.Write(tx => tx.Create(new Service { Id = "web", Spec = docker }));
        _cluster.Manager.Run(10);
        StackSpec scaled = Stack("nginx");
        scaled.Services[0].Spec.Replicated.Replicas = 2;

        Assert.Empty(_cluster.Plan(Stack("nginx")).Actions());
        Assert.Equal("replicated.replicas", Assert.Single(_cluster.Plan(scaled).Of("web").Changes).Field);
        Assert.False(_cluster.Plan(scaled).Of("web").ReplacesTasks);
        Assert.True(_cluster.Plan(Stack("nginx:latest@sha256:" + new string('b', 64))).Of("web").ReplacesTasks);
        Assert.True(_cluster.Plan(Stack("nginx:2")).Of("web").ReplacesTasks);
    }

    [Fact]
    public void And_the_stored_deployment_never_contain_the_data_of_a_secret()
    {
        _cluster.Succeed(Shop.Usual().WithSecret("first-password"));

        DeployStackResponse response = _cluster.Start(Shop.Usual().WithSecret("second-password"));

        Assert.Equal(["Update key", "Run migrate", "Update web"], response.Plan.Actions());
        Assert.Equal(
            new FieldChange { Field = "annotations.name", From = "shop_key", To = "shop_key.2" }, response.Plan.Of("key").Changes[0]);
        IEnumerable<Google.Protobuf.IMessage> shown = [response, _cluster.Get(), .. _cluster.Store.CaptureLists().List<Resource>()];
        Assert.All(shown, static m => Assert.Equal(-1, Google.Protobuf.MessageExtensions.ToByteArray(m).AsSpan().IndexOf("-password"u8)));
    }

    [Fact]
    public void Gives_a_changed_secret_a_free_name_that_is_not_too_long()
    {
        string longest = new('k', 59);
        StackSpec Stack(string data) => Shop.Of(Shop.Service("web")).WithSecret(data).WithSecret("x", "key.2").WithSecret(data, longest);
        _cluster.Succeed(Stack("one"));

        _cluster.Succeed(Stack("two"));

        Assert.Equal(
            ["shop_key.3", "shop_key.2", $"shop_{longest[2..]}.2"],
            _cluster.Service("web")!.Spec.Task.Container.Secrets.Select(static s => s.SecretName));
        Assert.Empty(_cluster.Plan(Stack("two")).Actions());
    }

    [Fact]
    public void Tells_where_volumes_are()
    {
        static StackService Mounting(string name, string volume, ulong replicas = 1) => Shop.Service(name).With(spec =>
        {
            spec.Replicated.Replicas = replicas;
            spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Volume, Source = volume, Target = "/data" });
        });
        _cluster.Succeed(Shop.Of(Mounting("db", "data")));
        string node = "host-" + _cluster.Manager.Running(_cluster.Service("db")!.Id)[0].NodeId;

        StackPlan plan = _cluster.Plan(Shop.Of(Mounting("db", "data"), Mounting("web", "cache", 2), Mounting("log", "l{{.Task.Slot}}", 2)));

        Assert.Equal(
            ["cache shop_web  False", $"data shop_db {node} True", "l1 shop_log  True", "l2 shop_log  True"],
            plan.Volumes.Select(static v => $"{v.Name} {string.Join(',', v.Services)} {string.Join(',', v.Nodes)} {v.Pinned}"));
    }

    [Fact]
    public void Counts_what_the_earlier_services_reserve()
    {
        static StackService Large(string name) => Shop.Service(name).With(static spec =>
            (spec.Replicated.Replicas, spec.Task.Resources) = (2, new() { Reservations = new() { MemoryBytes = 5 * A.GiB } }));

        StackPlan plan = _cluster.Plan(Shop.Of(Large("a"), Large("b")));

        Assert.Equal([2UL, 1UL], plan.Objects.Select(static o => o.Plan.Fit.FittingTasks));
    }

    [Fact]
    public void Names_the_fix_for_a_port_that_a_pruned_service_has()
    {
        static StackSpec Stack(string name) => Shop.Of(Shop.Service(name).With(
            static s => s.Endpoint = new() { Ports = { new PortConfig { TargetPort = 80, PublishedPort = 80 } } }));
        _cluster.Succeed(Stack("old"));

        Assert.EndsWith("swarmctl service rm shop_old", Assert.Single(_cluster.Plan(Stack("new"), prune: true).AllErrors()));
    }

    [Fact]
    public void Finds_a_port_that_two_of_its_services_publish()
    {
        static StackService Publishing(string name, uint port) => Shop.Service(name).With(
            s => s.Endpoint = new() { Ports = { new PortConfig { TargetPort = 80, PublishedPort = port } } });

        StackPlan plan = _cluster.Plan(Shop.Of(Publishing("a", 80), Publishing("b", 81), Publishing("c", 81)));

        Assert.StartsWith("port '81' is already in use by service 'shop_b'", Assert.Single(plan.AllErrors()));
    }

    [Fact]
    public void Handles_the_largest_stack_and_refuses_a_larger_one()
    {
        StackSpec stack = Shop.Of(Enumerable.Range(0, StackLimits.MaxServices).Reverse().Select(static i =>
            Enumerable.Range(0, i).TakeLast(20).Aggregate(Shop.Service($"s{i}"), static (service, j) => service.After($"s{j}"))))
                .WithNetwork();

        DeployStackResponse response = _cluster.Start(stack);

        Assert.Equal(Enumerable.Range(0, StackLimits.MaxServices).Select(static i => $"Waiting s{i}"), response.Deployment.States());
        stack.Services.Add(Shop.Service("more"));
        Assert.StartsWith("the stack has 501 services", Assert.Throws<RpcException>(() => _cluster.Plan(stack)).Status.Detail);
    }

    [Fact]
    public void Shows_a_caller_with_labels_nothing_of_other_teams_and_spares_their_deployment()
    {
        static StackSpec Stack(string team) => Shop.Of(Shop.Service(team).With(s => s.Annotations.Labels["team"] = team));
        var request = new DeployStackRequest { Stack = Stack("a"), AnyLabel = { "team=a" } };
        _cluster.Start(Stack("b"));
        _cluster.Manager.Run(1);

        Assert.Equal((uint)StatusCode.PermissionDenied, Assert.Single(_cluster.Start(request).Plan.Errors).Code);
        Assert.Equal(StatusCode.NotFound, Assert.Throws<RpcException>(() => _cluster.Get(Shop.Name, "team=a")).StatusCode);
        Assert.Empty(_cluster.List("team=a"));
        _cluster.Finish();
        _cluster.Succeed(Stack("a")); // only a user with a role for the stack can let another team in
        request.Stack.Services[0].Spec.Task.Container.Image = "app:2";
        Assert.Equal(["Update a"], _cluster.Start(request).Plan.Actions());
        _cluster.Finish();
        GetStackResponse ofB = _cluster.Get(Shop.Name, "team=b");
        Assert.Equal(("shop_b", null), (Assert.Single(ofB.Services).Name, ofB.Deployment));
        Assert.NotNull(_cluster.Get(Shop.Name, "team=a").Deployment);
    }
}
