using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Images;
using Skep.Manager.Tests.Control;
using Skep.Manager.Tests.Stacks;
using Skep.Manager.Why;
using Skep.Store;
using Skep.TestObjects;
using Skep.V1;
using static Skep.Manager.Tests.Control.ControlCluster;

namespace Skep.Manager.Tests.Images;

public sealed class The_image_of_a_service : IDisposable
{
    private static readonly TestImage First = TestImage.Of("first");
    private static readonly TestImage Second = TestImage.Of("second");

    private readonly ControlCluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("web:1", "a", true)]
    [InlineData("skep.internal/web:1", "a", true)]
    [InlineData("skep.internal/web:1@DIGEST", "a", true)]
    [InlineData("web:1", "b", false)]
    [InlineData("web:2", "a", false)]
    [InlineData("web:1@DIGEST", "a", false)]
    public async Task Is_the_clusters_if_the_service_has_its_labels(string image, string team, bool isPinned)
    {
        Tag(_cluster.Store, First, "a");
        image = image.Replace("DIGEST", First.Digest, StringComparison.Ordinal);

        TaskSpec task = (await _cluster.CreateService(Spec(image, team))).Spec.Task;

        Assert.Equal(isPinned ? Pinned(First) : image, task.Container.Image);
        Assert.Equal(isPinned ? [new Platform { Os = "linux", Architecture = "amd64" }] : [], task.Placement?.Platforms ?? []);
    }

    [Fact]
    public async Task Is_refused_if_it_is_missing_or_the_service_lacks_or_drops_a_label()
    {
        await RefusedAbout(StatusCode.FailedPrecondition, "push it", () => _cluster.CreateService(Spec("skep.internal/web:1", "a")));
        Tag(_cluster.Store, First, "a");
        await RefusedAbout(
            StatusCode.FailedPrecondition, "lacks one of its labels", () => _cluster.CreateService(Spec(Pinned(First), "b")));
        await RefusedAbout(StatusCode.FailedPrecondition, "not in the cluster", () => _cluster.CreateService(Spec(Pinned(Second), "a")));
        Service service = await _cluster.CreateService(Spec("web:1", "a"));

        await RefusedAbout(StatusCode.FailedPrecondition, "lacks one of its labels", () => UpdateAsync(service, Spec(Pinned(First), "b")));
        await RefusedAbout(StatusCode.FailedPrecondition, "lacks one of its labels", () => UpdateAsync(service, Spec("web:1", "b")));
        await RefusedAbout(
            StatusCode.FailedPrecondition, "lacks one of its labels", () => UpdateAsync(service, Spec($"web:1@{Second.Digest}", "b")));
    }

    [Fact]
    public async Task That_is_stored_below_the_name_of_its_stack_does_not_fall_back_to_a_registry()
    {
        await _cluster.Store.UpdateAsync(static tx => StoredImages.Tag(
            tx, new() { Name = "shop/web" }, "1", new() { Digest = First.Digest, Os = "linux", Architecture = "amd64" }, new()));
        ServiceSpec spec = Spec("shop/web:1", "a");
        spec.Annotations.Labels["com.docker.stack.namespace"] = "shop";
        Service service = await _cluster.CreateService(spec.Clone());

        spec.Task.Container.Image = "web:1";

        Assert.Equal($"skep.internal/shop/web:1@{First.Digest}", (await UpdateAsync(service, spec)).Spec.Task.Container.Image);
    }

    [Fact]
    public async Task Changes_only_with_a_request_that_changes_it()
    {
        Service service = await _cluster.CreateService(Spec("web:1", "a"));
        Tag(_cluster.Store, First, "a");
        service = await UpdateAsync(service, service.Spec);
        Assert.Equal("web:1", service.Spec.Task.Container.Image);

        service = await UpdateAsync(service, Spec("skep.internal/web:1", "a"));
        Tag(_cluster.Store, Second, "a");
        service = await UpdateAsync(service, service.Spec);
        Assert.Equal(Pinned(First), service.Spec.Task.Container.Image);

        service = await UpdateAsync(service, Spec("web:1", "a"));
        Assert.Equal(Pinned(Second), service.Spec.Task.Container.Image);
        service = await UpdateAsync(service, service.Spec, UpdateServiceRequest.Types.Rollback.Previous);
        Assert.Equal(Pinned(First), service.Spec.Task.Container.Image);

        ServiceSpec fromRegistry = service.Spec.Clone();
        fromRegistry.Task.Container.Image = "nginx";
        Assert.Empty((await UpdateAsync(service, fromRegistry)).Spec.Task.Placement.Platforms);
    }

    [Fact]
    public async Task That_is_gone_prevents_no_other_change()
    {
        _cluster.Add(new Service { Id = "s", Spec = Spec(Pinned(First), "a") });
        ServiceSpec scaled = Spec(Pinned(First), "a");
        scaled.Replicated.Replicas = 5;

        Assert.Equal(5UL, (await UpdateAsync(_cluster.Get<Service>("s"), scaled)).Spec.Replicated.Replicas);
    }

    [Theory]
    [InlineData("web:1")]
    [InlineData("skep.internal/web:1")]
    public void In_a_stack_follows_the_tag_and_otherwise_restarts_nothing(string image)
    {
        StackCluster cluster = WithCapableNode();
        Tag(cluster.Store, First);
        cluster.Succeed(Shop.Of(Shop.Service("web", image)));
        Assert.Empty(cluster.Plan(Shop.Of(Shop.Service("web", image))).Actions());

        Tag(cluster.Store, Second);

        FieldChange change = Assert.Single(cluster.Plan(Shop.Of(Shop.Service("web", image))).Of("web").Changes);
        Assert.Equal((Pinned(First), Pinned(Second)), (change.From, change.To));
        cluster.Succeed(Shop.Of(Shop.Service("web", image)));
        Assert.All(cluster.Manager.Wanted(cluster.Service("web")!.Id), static t => Assert.Equal("capable", t.NodeId));
    }

    [Fact]
    public async Task Is_named_by_why_if_no_node_can_load_it_and_no_manager_has_it()
    {
        var cluster = new StackCluster();
        cluster.Manager.Write(static tx => tx.Create(OnAmd64(A.Engine("engine"))));
        Tag(cluster.Store, First);
        cluster.Start(Shop.Of(Shop.Service("web", "web:1")));
        cluster.Manager.Run(5);
        using var images = new ImageCluster(managers: 1, cluster.Store);
        var why = new WhyExplainer(cluster.Store, cluster.Manager.Waiting, new(), cluster.Manager.Time) { Images = images.Leader.Parts };
        why.Problems.Add(() => images.Leader.Parts.LastProblems);

        IList<Reason> reasons = (await why.WhyService(new() { Service = "shop_web" }, ImageCluster.Call)).Service.Reasons;

        Assert.Equal("nodes cannot fetch image skep.internal/web:1: no manager has all its blobs", reasons[0].Summary);
        Assert.Contains("requires an agent that loads the cluster's images", reasons[1].Summary, StringComparison.Ordinal);
        Assert.Equal(reasons[0], (await why.WhyTask(new() { TaskId = cluster.TaskIds("web")[0] }, ImageCluster.Call)).Task.Reasons[0]);
        ClusterStatusResponse status = await why.ClusterStatus(new(), ImageCluster.Call);
        Assert.StartsWith("web:1: no manager", Assert.Single(status.ImageProblems), StringComparison.Ordinal);
    }

    private static Node OnAmd64(Node node) =>
        node.With(static n => n.Description.Platform = new() { Os = "linux", Architecture = "x86_64" });

    private static StackCluster WithCapableNode()
    {
        var cluster = new StackCluster();
        Node node = OnAmd64(A.Node("capable"));
        node.Description.Engine.Labels[SkepMark.EngineLabel] = SkepMark.Version;
        cluster.Manager.Write(tx => tx.Create(node));
        return cluster;
    }

    private static string Pinned(TestImage image) => $"skep.internal/web:1@{image.Digest}";

    private static ServiceSpec Spec(string image, string team)
    {
        ServiceSpec spec = ServiceSpec();
        (spec.Task.Container.Image, spec.Annotations.Labels["team"]) = (image, team);
        return spec;
    }

    private static void Tag(ClusterStore store, TestImage image, string? team = null) => store.UpdateAsync(tx => StoredImages.Tag(
        tx,
        StoredImages.FindName(tx, "web") ?? new() { Name = "web", Labels = { image.As("web", team).Labels } },
        "1",
        new() { Digest = image.Digest, Os = "linux", Architecture = "amd64" },
        new())).GetAwaiter().GetResult();

    private async Task<Service> UpdateAsync(Service service, ServiceSpec spec, UpdateServiceRequest.Types.Rollback rollback = default) =>
        (await _cluster.Api.UpdateService(
            new() { ServiceId = service.Id, ServiceVersion = service.Meta.Version, Spec = spec.Clone(), Rollback = rollback },
            ImageCluster.Call)).Service;
}
