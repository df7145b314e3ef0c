using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.StackBackups;
using Skep.Manager.Stacks;
using Skep.Manager.Tests.Stacks;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.StackBackups;

public sealed class A_restored_stack
{
    private readonly StackCluster _c = NewCluster();
    private readonly List<string> _warnings = [];

    [Fact]
    public void Runs_no_job_and_is_otherwise_what_its_file_describes()
    {
        _c.Succeed(Shop.Usual().WithSecret("old").WithNetwork());
        StackSpec file = Shop.Usual().WithSecret("new").WithConfig("port=1").WithNetwork();
        _c.Succeed(file);
        StackCluster other = NewCluster();

        other.Succeed(Restore(BackUp()));

        Assert.Equal(["shop_cache", "shop_db", "shop_web"], other.Names<Service>());
        Assert.Equal("new", Assert.Single(other.Store.CaptureLists().List<Secret>()).Spec.Data.ToStringUtf8());
        Assert.Equal(["Create migrate"], other.Plan(file).Actions());
    }

    [Fact]
    public void Has_the_version_that_was_running_after_a_deployment_had_failed()
    {
        _c.Succeed(Shop.Usual());
        _c.Deploy(Shop.Usual(web: "web:2", migrate: "crash"));

        StackSpec restored = Restore(BackUp());

        Assert.Equal("web:1", restored.Services.Single(static s => s.Spec.Annotations.Name == "shop_web").Spec.Task.Container.Image);
    }

    [Fact]
    public void Runs_beside_its_original_as_a_drill_and_shares_nothing_with_it()
    {
        _c.Manager.Write(static tx => tx.Create(new Network { Id = "p", Spec = new() { Annotations = new() { Name = "proxy" } } }));
        _c.Succeed(Shop.Usual().WithSecret("key").WithNetwork());
        StackBackupManifest manifest = BackUp();
        ServiceSpec web = manifest.Stack.Services[^1].Spec;
        web.Annotations.Labels.Add(new Dictionary<string, string> { ["skep.route"] = "a.test:80", ["skep.uses"] = "streams" });
        web.Endpoint = new() { Ports = { new PortConfig { TargetPort = 80, PublishedPort = 80 } } };
        web.Task.Networks.Add(new NetworkAttachmentConfig { Target = "proxy" });
        Driver nfs = new() { Name = "local", Options = { ["type"] = "nfs" } };
        web.Task.Container.Mounts.Add(
        [
            new Mount { Type = Mount.Types.Type.Volume, Source = "shop_data", Target = "/a" },
            new Mount { Type = Mount.Types.Type.Volume, Source = "data", Target = "/b", VolumeOptions = new() { DriverConfig = nfs } },
            new Mount { Source = "/data", Target = "/c" },
            new Mount { Source = "/", Target = "/host", Readonly = true },
        ]);
        manifest.Stack.Services[0].Spec.Task.Networks.Clear();

        StackSpec drill = Restore(manifest, "drill");
        _c.Succeed(drill);

        ServiceSpec copy = drill.Services[^1].Spec;
        Assert.DoesNotMatch("skep.route|skep.uses|proxy|nfs|[pP]ublished|/host", copy.ToString());
        Assert.Equal(
            3, copy.Task.Container.Mounts.Select(static m => m.Source).Where(static s => s.StartsWith("drill_")).Distinct().Count());
        Assert.All(drill.Networks, static network => Assert.True(network.Internal));
        Assert.All(drill.Services, static service => Assert.StartsWith("drill_", Assert.Single(service.Spec.Task.Networks).Target));
        Assert.Contains("shop_web does not get / without --with host", _warnings);
        Assert.Contains(_warnings, static warning => warning.Contains("without --with uses", StringComparison.Ordinal));
        Assert.Contains("skep.route", Restore(manifest, "drill", "routes").ToString());
    }

    [Fact]
    public void Creates_an_excluded_directory_empty_but_not_one_that_the_backup_lacks()
    {
        StackSpec stack = Shop.Of(Shop.Service("web").With(static spec =>
        {
            spec.Task.Container.Mounts.Add([new Mount { Source = "/srv/cache" }, new Mount { Source = "/srv/data" }]);
            spec.Annotations.Labels["skep.bind-create"] = "/srv/cache,/srv/data";
        }));
        stack.Backup = new() { Exclude = { "/srv/cache" } };

        StackSpec restored = Restore(new() { Stack = stack });

        Assert.Equal("/srv/cache", restored.Services[0].Spec.Annotations.Labels["skep.bind-create"]);
        Assert.Equal(["shop_web starts only on a node that has /srv/data: copy or create that there"], _warnings);
    }

    [Fact]
    public async Task Gives_a_team_no_copy_of_a_volume_that_it_was_never_granted()
    {
        _c.Start(new DeployStackRequest { Stack = Shop.Of(Shop.Service("web")), Owner = "team=shop" });
        _c.Finish();
        StackBackupManifest manifest = BackUp();
        manifest.Volumes.Add(new BackedUpVolume { Name = "bank_data" });
        var request = new RestoreStackRequest { As = "drill" };
        var stack = new RestoredStack(manifest, request);
        request.Deploy = new(stack.ToDeployment(static _ => true, _warnings)) { AnyLabel = { "team=shop" } };
        var plan = new RestorePlan(stack, request);
        PlannedDeployment planned = await _c.Stacks.PlanAsync(request.Deploy, plan.Data, TestContext.Current.CancellationToken);

        RpcException refusal = Assert.Throws<RpcException>(() => plan.Check(_c.Store, planned));

        Assert.EndsWith("swarmctl stack grant shop volume=bank_data", refusal.Status.Detail);
    }

    [Theory]
    [InlineData("team=shop", true)]
    [InlineData("com.docker.stack.namespace=shop", true)]
    [InlineData("tier=web", false)]
    [InlineData("team=bank", false)]
    public void Is_read_only_by_a_role_for_the_whole_stack(string label, bool mayRead)
    {
        StackSpec stack = Shop.Of(Shop.Service("web").With(static spec => spec.Annotations.Labels["tier"] = "web"));
        _c.Start(new DeployStackRequest { Stack = stack, Owner = "team=shop" });
        _c.Finish();
        StackBackupManifest manifest = BackUp();

        Assert.Equal(mayRead, RestoredStack.MayRead(manifest, [label]));

        manifest.Stack.Secrets.Add(new SecretSpec { Annotations = new() { Labels = { [StackLabels.Namespace] = "shop" } } });
        Assert.False(RestoredStack.MayRead(manifest, ["team=shop"]));
    }

    private static StackCluster NewCluster()
    {
        var cluster = new StackCluster();
        cluster.Manager.Write(FinalizedRelease.Write);
        return cluster;
    }

    private StackBackupManifest BackUp() => _c.Store.Read(view => new StackCapture(view, Shop.Name).ToManifest(_c.Manager.Now));

    private StackSpec Restore(StackBackupManifest manifest, string name = "", params string[] with) =>
        new RestoredStack(manifest, new() { As = name, With = { with } }).ToDeployment(static _ => true, _warnings).Stack;
}
