using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.Stacks;
using Skep.Manager.VolumeOperations;
using Skep.Specs;
using Skep.V1;

namespace Skep.Manager.Tests.Stacks;

public sealed class Removing_a_stack
{
    private readonly StackCluster _cluster = new();

    public Removing_a_stack() => _cluster.Manager.StopsFor = TimeSpan.FromSeconds(10);

    private string NetworkId => Assert.Single(_cluster.Store.CaptureLists().List<Network>()).Id;

    [Fact]
    public void Does_not_wait_for_its_tasks_and_frees_their_network_when_they_have_stopped()
    {
        StackSpec stack = Shop.Of(Shop.Service("db")).WithNetwork().WithSecret("one").WithConfig("text");
        stack.Services[0].Spec.Task.Container.Mounts.Add(new Mount
        {
            Type = Mount.Types.Type.Volume,
            Source = "shop_data",
            Target = "/data",
            VolumeOptions = new() { Labels = { [StackLabels.Namespace] = Shop.Name } },
        });
        _cluster.Succeed(stack);

        RemoveStackResponse response = _cluster.Remove();

        Assert.Equal(["shop_db", "shop_key", "shop_conf", "shop_default"], response.Removed.Select(static o => o.Plan.Name));
        Assert.Equal(["shop_data"], response.Volumes);
        Assert.Empty(_cluster.List());
        Assert.Equal(StatusCode.NotFound, Assert.Throws<RpcException>(() => _cluster.Get()).StatusCode);
        _cluster.Manager.Run(5);
        _cluster.ChangeLeader();
        Assert.Equal(["shop_default"], _cluster.Names<Network>());
        _cluster.Manager.Run(7);
        Assert.Empty(_cluster.Names<Network>().Concat(_cluster.Records()));
        Assert.Single(_cluster.Store.CaptureLists().ResourcesOfKind("skep.volume.v1"));
    }

    [Fact]
    public void Does_not_count_a_volume_that_another_service_has_used_as_its_own()
    {
        static StackSpec With(string service) => Shop.Of(Shop.Service(service).With(static spec => spec.Task.Container.Mounts.Add(new Mount
        {
            Type = Mount.Types.Type.Volume,
            Source = "pgdata",
            Target = "/data",
            VolumeOptions = new() { Labels = { [StackLabels.Namespace] = Shop.Name } },
        })));
        _cluster.Succeed(With("prod"));
        _cluster.Remove();
        _cluster.Succeed(With("test"));

        RemoveStackResponse response = _cluster.Remove();

        Assert.Empty(response.Volumes);
        Assert.StartsWith("volume pgdata stays, because it may hold data of the service shop_prod", Assert.Single(response.Warnings));
    }

    [Fact]
    public void Again_names_the_volumes_that_it_has_left()
    {
        _cluster.Succeed(Shop.Of(Volumes.StormStack.WithVolume("db", "db:1", replicas: 1, "shop_data-{{.Task.Slot}}")).WithNetwork());
        string network = NetworkId;
        _cluster.Manager.Create(spec => spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = network }), "client");
        Assert.Empty(_cluster.Remove().LeftVolumes);

        RemoveStackResponse withNetwork = _cluster.Remove();

        Assert.Equal(["shop_data-1"], withNetwork.LeftVolumes);
        Assert.StartsWith("volume shop_data-1 stays", withNetwork.Warnings[^1]);
        _cluster.Manager.Remove("client");
        _cluster.Manager.Run(20);
        _cluster.Remove();
        Assert.Contains("its volumes remain: shop_data-1", Assert.Throws<RpcException>(() => _cluster.Remove()).Status.Detail);
    }

    [Fact]
    public void Names_the_data_from_before_a_restore_without_offering_it_for_deletion()
    {
        _cluster.Succeed(Shop.Of(Volumes.StormStack.WithVolume("db", "db:1", replicas: 1, "shop_data")));
        _cluster.Manager.Write(static tx =>
            StoredVolumes.Put(tx, new() { Name = "shop_data-replaced-1", Copies = { new StoredVolumeCopy { NodeId = "n1" } } }));

        RemoveStackResponse response = _cluster.Remove();

        Assert.Equal(["shop_data"], response.Volumes);
        Assert.StartsWith("volume shop_data-replaced-1 stays", Assert.Single(response.Warnings));
    }

    [Fact]
    public void Finds_a_drill_that_has_failed()
    {
        _cluster.Manager.Write(static tx => IncompleteRestores.Put(tx, new() { Stack = "drill", Source = "shop", Snapshot = "01234567" }));

        _cluster.Remove("drill");

        Assert.Empty(_cluster.Store.Read(static view => StackRestoreProblems.Find(view).ToList()));
        Assert.Equal(StatusCode.NotFound, Assert.Throws<RpcException>(() => _cluster.Remove("drill")).StatusCode);
    }

    [Fact]
    public void Allows_deploying_it_again_at_once_with_the_same_network()
    {
        _cluster.Succeed(Shop.Usual().WithNetwork().WithSecret("one"));
        string network = NetworkId;
        _cluster.Remove();

        _cluster.Succeed(Shop.Usual().WithNetwork().WithSecret("two"));
        _cluster.Manager.Run(20);

        Assert.Equal((network, 1UL), (NetworkId, _cluster.Deployment.Number));
        Assert.Equal(["shop_key"], _cluster.Names<Secret>());
        Assert.Equal(["skep.deployment.v1"], _cluster.Records());
    }

    [Fact]
    public async Task Fails_no_plan_that_is_made_while_its_network_goes()
    {
        StackSpec stack = Shop.Usual().WithNetwork();
        for (int round = 0; round < 20; round++)
        {
            _cluster.Succeed(stack);
            _cluster.Remove();

            // The cluster's own sweeper sees this only in the next round.
            SwarmTask[] stopping = [.. _cluster.Store.CaptureLists().List<SwarmTask>()];
            await _cluster.Store.BatchAsync(stopping, static (tx, task) => tx.Remove<SwarmTask>(task.Id));
            StackSweeper sweeper = _cluster.Stacks.NewSweeper();
            sweeper.Load(_cluster.Store.CaptureLists());
            Task<StackPlan>[] plans =
                [.. Enumerable.Range(0, 8).Select(_ => _cluster.Stacks.Plan(new() { Stack = stack.Clone() }, StackCluster.Call))];

            await plans[0];
            await sweeper.StepAsync(CancellationToken.None);

            Assert.All(await Task.WhenAll(plans), static plan => Assert.Empty(plan.AllErrors()));
            Assert.Empty(_cluster.Names<Network>());
        }
    }

    [Fact]
    public async Task Makes_a_deployment_with_a_changed_network_wait_for_the_old_one_to_go()
    {
        _cluster.Succeed(Shop.Usual().WithNetwork());
        _cluster.Remove();

        Task<StackPlan> plan = _cluster.Stacks.Plan(new() { Stack = Shop.Usual().WithNetwork(isInternal: true) }, StackCluster.Call);
        Assert.False(plan.IsCompleted);
        _cluster.Manager.Run(31);

        Assert.Empty(_cluster.Names<Network>());
        Assert.Contains("Create default", (await plan).Actions());
    }

    [Fact]
    public void Ends_its_deployment()
    {
        _cluster.Start(Shop.Usual().WithNetwork().WithSecret("one"));
        _cluster.Manager.Run(0.2);

        Assert.Empty(_cluster.Remove().Warnings);
        _cluster.Manager.Run(20);

        Assert.Empty(_cluster.Names<Service>().Concat(_cluster.Names<Secret>()).Concat(_cluster.Names<Network>()));
        Assert.Empty(_cluster.Records());
    }

    [Fact]
    public void That_Docker_created_keeps_what_other_services_use()
    {
        _cluster.Manager.Write(static tx =>
        {
            tx.Create(new Network { Id = "net", Spec = new() { Annotations = Shop.Named("default") } });
            tx.Create(new Service { Id = "db", Spec = Shop.Service("db").Spec });
        });
        _cluster.Manager.Create(static spec => spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = "net" }), "outsider");
        Assert.Null(_cluster.Deployment);

        RemoveStackResponse response = _cluster.Remove();

        Assert.Equal("shop_db", Assert.Single(response.Removed).Plan.Name);
        Assert.StartsWith("network shop_default stays", Assert.Single(response.Warnings));
        Assert.Equal(["outsider"], _cluster.Names<Service>());
    }

    [Fact]
    public void With_Docker_also_removes_its_failed_deployment()
    {
        _cluster.Deploy(Shop.Of(Shop.Job("migrate", "crash")));

        _cluster.Manager.Remove(_cluster.Service("migrate")!.Id);

        Assert.Empty(_cluster.List());
        _cluster.Manager.Run(12);
        Assert.Empty(_cluster.Records());
    }

    [Theory]
    [InlineData("", "", StatusCode.InvalidArgument)]
    [InlineData("Shop", "", StatusCode.NotFound)]
    [InlineData("shop", "of other objects", StatusCode.Aborted)]
    public async Task Needs_its_exact_name_and_the_objects_that_were_authorized(string name, string fingerprint, StatusCode code)
    {
        _cluster.Succeed(Shop.Of(Shop.Service("db")));

        RpcException error = await Assert.ThrowsAsync<RpcException>(
            () => _cluster.Stacks.Remove(new() { Name = name, Fingerprint = fingerprint }, StackCluster.Call));

        Assert.Equal(code, error.StatusCode);
        Assert.NotNull(_cluster.Service("db"));
    }
}
