using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Stacks;

public sealed class The_owner_of_a_stack
{
    private const string Team = "team=shop";

    private readonly StackCluster _c = new();

    public The_owner_of_a_stack() => _c.Manager.Write(tx =>
    {
        FinalizedRelease.Write(tx);
        foreach (Node node in tx.List<Node>().ToList().Select(static node => node.Clone()))
        {
            node.Description.Engine.Labels[LabelLevel.EngineLabel] = $"{Specs.Labels.SkepLabels.Level}";
            tx.Update(node);
        }
    });

    private StackAccess Access => _c.Store.Read(static view => SharedKinds.AccessOf(view, Shop.Name));

    [Fact]
    public void Is_on_all_objects_and_an_administrator_who_confirms_it_changes_nothing()
    {
        Deploy(As(Team));

        IStoreLists all = _c.Store.CaptureLists();
        IStoreObject[] objects = [.. all.List<Service>(), .. all.List<Network>(), .. all.List<Secret>(), .. all.List<Config>()];
        Assert.Equal(["shop", "shop", "shop", "shop"], objects.Select(static o => StackObjects.AnnotationsOf(o)!.Labels["team"]));
        Assert.Equal(["shop_data"], Access.CheckedVolumes);

        Assert.Contains("confirm that with --owner team=shop", _c.Plan(As()).AllErrors()[0], StringComparison.Ordinal);
        Assert.Empty(Deploy(new(As()) { Owner = Team }).Actions());
        Assert.Empty(Deploy(As()).Actions());
    }

    [Theory]
    [InlineData("a record")]
    [InlineData("an empty volume on a node")]
    [InlineData("another stack")]
    [InlineData("a service")]
    public void Gets_no_volume_whose_name_is_known_to(string holder)
    {
        DeployStackRequest request = As(Team);
        _c.Manager.Write(tx =>
        {
            switch (holder)
            {
                case "a record":
                    StoredVolumes.Put(tx, new() { Name = "shop_my_data", Copies = { new StoredVolumeCopy { NodeId = "n1" } } });
                    break;
                case "an empty volume on a node":
                    StoredVolumes.Inventories.Put(
                        tx, "n2", new() { Volumes = { new DiskVolume { Name = "shop_my_data", Exists = true } } });
                    break;
                case "another stack":
                    SharedKinds.StackAccess.Put(
                        tx, SharedKinds.KeyOfStack("shop_my"), new() { Name = "shop_my", TrustedVolumes = { "shop_my_data" } });
                    break;
                default:
                    var spec = new ServiceSpec(WithVolume("x", "shop_my_data").Spec) { Annotations = new() { Name = "x" } };
                    tx.Create(new Service { Id = "other", Spec = spec });
                    break;
            }
        });

        // As authorization marks a volume that it takes for new.
        request.Stack.Services[0] = WithVolume("db", "shop_my_data");
        request.Stack.Services[0].Spec.Task.Container.Mounts[0].VolumeOptions.Labels[OwnedVolumes.OwnerLabel] = Team;

        Assert.Equal(
            "volume shop_my_data was not created by stack shop: use another name, or ask an administrator to run "
            + "swarmctl stack grant --owner=team=shop shop volume=shop_my_data",
            _c.Start(request).Plan.Errors[0].Message);
        Assert.Equal(new() { Name = Shop.Name }, Access);
    }

    [Fact]
    public void Keeps_the_name_and_the_volumes_after_a_removal_until_an_administrator_revokes_them()
    {
        Deploy(As(Team));
        _c.Remove();
        _c.Manager.Run(30);

        Assert.Contains("belongs to another team", _c.Plan(As("team=other")).AllErrors()[0], StringComparison.Ordinal);
        Assert.Empty(_c.Plan(As(Team)).AllErrors());

        Grant(new() { RevokeAll = true });
        _c.Manager.Run(2);

        Assert.Empty(SharedKinds.StackAccess.All(_c.Store.CaptureLists()));
    }

    [Fact]
    public void Does_not_get_the_volumes_of_an_earlier_stack_of_that_name()
    {
        Deploy(As());
        Assert.Equal(["shop_data"], Access.TrustedVolumes);
        _c.Remove();
        _c.Manager.Run(30);

        Assert.Equal("", _c.Plan(As(Team)).Owner);
        Assert.Empty(Grant(new() { Owner = Team, Add = { "uses=streams" } }).TrustedVolumes);
    }

    [Theory]
    [InlineData("use=streams", "", "invalid grant")]
    [InlineData("bind=", "", "invalid grant")]
    [InlineData("uses=streams", "skep.role=x", "invalid owner")]
    [InlineData("uses=streams", "team=other", "has another owner")]
    public void Gets_no_invalid_grant(string grant, string owner, string error)
    {
        Deploy(As(Team));

        RpcException refusal = Assert.Throws<RpcException>(() => Grant(new() { Add = { grant }, Owner = owner }));

        Assert.Contains(error, refusal.Status.Detail, StringComparison.Ordinal);
        Assert.Equal((Team, 0), (Access.Owner, Access.Grants.Count));
    }

    private static StackService WithVolume(string service, string volume) => Shop.Service(service).With(spec =>
        spec.Task.Container.Mounts.Add(new Mount
        {
            Type = Mount.Types.Type.Volume,
            Source = volume,
            Target = "/data",
            VolumeOptions = new() { Labels = { [StackLabels.Namespace] = Shop.Name } },
        }));

    private static DeployStackRequest As(params string[] labels) => new()
    {
        Stack = Shop.Of(WithVolume("db", "shop_data")).WithNetwork().WithSecret("s").WithConfig("c"),
        AnyLabel = { labels },
    };

    private StackPlan Deploy(DeployStackRequest request)
    {
        StackPlan plan = _c.Start(request).Plan;
        Assert.Empty(plan.AllErrors());
        Assert.Equal(Deployment.Types.State.Succeeded, _c.Finish().State);
        return plan;
    }

    private StackAccess Grant(GrantStackRequest request) =>
        _c.Stacks.Grant(new(request) { Name = Shop.Name }, StackCluster.Call).GetAwaiter().GetResult();
}
