using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.Images;
using Skep.Manager.Stacks;
using Skep.TestObjects;
using Skep.V1;
using static Skep.Manager.Tests.Control.ControlCluster;

namespace Skep.Manager.Tests.Images;

public sealed class Unused_images : IDisposable
{
    private static readonly TestImage Old = TestImage.Of("base", "old");
    private static readonly TestImage New = TestImage.Of("base", "new");

    private readonly ImageCluster _cluster = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("spec", true)]
    [InlineData("previous spec", true)]
    [InlineData("pending spec", true)]
    [InlineData("running task", true)]
    [InlineData("ended task", false)]
    [InlineData("nothing", false)]
    public async Task Are_collected_after_the_grace_period_unless_something_names_them(string user, bool isKept)
    {
        ServiceSpec spec = SpecWith((await _cluster.PushAsync(Old)).Image.Reference);
        await _cluster.PushAsync(New);
        await _cluster.Store.UpdateAsync(
            tx =>
            {
                ServiceSpec? previous = user == "previous spec" ? spec : null;
                tx.Create(new Service { Id = "s", Spec = user == "spec" ? spec : SpecWith("x"), PreviousSpec = previous });
                StoredDeployments.Specs.Put(tx, "d.0", user == "pending spec" ? spec : new());
                tx.Create(A.Task("t", state: user == "running task" ? TaskState.Running : TaskState.Failed)
                    .With(t => t.Spec = user.EndsWith("task", StringComparison.Ordinal) ? spec.Task : t.Spec));
            },
            Ct);
        ImageCollector collector = _cluster.NewCollector();

        await PassAsync(TimeSpan.Zero);
        await PassAsync(ImageLimits.UnusedGrace - TimeSpan.FromSeconds(1));
        Assert.True(_cluster.Leader.Has(Old));

        await PassAsync(TimeSpan.FromSeconds(1));
        Assert.All(_cluster.Managers, m => Assert.Equal((isKept, true), (m.Has(Old), m.Has(New))));

        async Task PassAsync(TimeSpan time)
        {
            _cluster.Time.Advance(time);
            await collector.CollectAsync(Ct);
            await Task.WhenAll(_cluster.Managers.Select(static m => m.SweepAsync()));
        }
    }

    [Fact]
    public async Task Can_be_removed_at_once_and_others_cannot()
    {
        ServiceSpec spec = SpecWith((await _cluster.PushAsync(Old)).Image.Reference);
        await _cluster.PushAsync(Old, "alias:1");
        await _cluster.Store.UpdateAsync(tx => tx.Create(new Service { Id = "s", Spec = spec }), Ct);

        await RefusedAbout(StatusCode.FailedPrecondition, "in use by service web", () => RemoveAsync("web:1"));
        await RemoveAsync("alias:1");

        await RefusedAbout(StatusCode.NotFound, "alias:1 not found", () => RemoveAsync("alias:1"));
        Assert.Equal(["web"], Assert.Single(await _cluster.ListAsync()).Services);
    }

    [Fact]
    public async Task Keep_the_blobs_that_a_push_was_told_are_present()
    {
        await _cluster.PushAsync(Old);
        await RemoveAsync("web:1");
        _cluster.Time.Advance(ImageLimits.PushLease * 2);

        Assert.DoesNotContain(New.Layers[0].Digest, await _cluster.StartAsync(New.As("web:1")));
        await _cluster.Leader.SweepAsync();

        Assert.Equal([New.Layers[0].Digest], _cluster.Leader.Parts.Blobs.Files.List());
    }

    [Fact]
    public async Task Are_not_determined_from_a_store_that_lags()
    {
        await _cluster.PushAsync(Old);
        _cluster.Managers[1].HasNoLeader = true;
        _cluster.Time.Advance(ImageLimits.PushLease * 2);

        await _cluster.Managers[1].SweepAsync();

        Assert.True(_cluster.Managers[1].Has(Old));
    }

    [Theory]
    [Slow]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Never_take_a_blob_of_an_acknowledged_image_with_them(int seed)
    {
        var random = new Random(seed);
        Dictionary<string, TestImage> tags = [];
        List<(string Name, TestImage Image)> started = [];
        ImageCollector collector = _cluster.NewCollector();
        int acknowledged = 0;
        for (int step = 0; step < 300; step++)
        {
            ImageCluster.Member manager = _cluster.Managers[random.Next(3)];
            string name = $"n{random.Next(2)}:{random.Next(2)}";
            switch (random.Next(9))
            {
                case 0 or 1:
                    var image = TestImage.Of($"base {random.Next(2)}", $"app {random.Next(4)}");
                    await _cluster.UploadMissingAsync(image, image.As(name));
                    started.Add((name, image));
                    break;
                case 2 when started.Count > 0:
                    (name, image) = started[^Math.Min(started.Count, random.Next(1, 4))];
                    Task finish = _cluster.Api.FinishPush(image.As(name), ImageCluster.Call);

                    // Sweeps race with the commit. The push may fail, because its leases have ended or managers are down.
                    await Task.WhenAll(_cluster.Managers.Select(static m => m.SweepAsync()));
                    if (await Record.ExceptionAsync(() => finish) is { } error)
                    {
                        Assert.True(
                            error is RpcException { StatusCode: StatusCode.FailedPrecondition or StatusCode.Unavailable }, $"{error}");
                        break;
                    }
                    tags[name] = image;
                    acknowledged++;
                    break;
                case 3 when tags.Remove(name):
                    await RemoveAsync(name);
                    break;
                case 4:
                    _cluster.Time.Advance(TimeSpan.FromMinutes(random.Next(50)));
                    break;
                case 5:
                    manager.Restart();
                    collector = manager == _cluster.Leader ? _cluster.NewCollector() : collector;
                    break;
                case 6 when manager != _cluster.Leader:
                    (manager.IsDown, manager.HasNoLeader) = (random.Next(3) == 0, random.Next(2) == 0);
                    break;
                case 7:
                    await _cluster.ReplicateAsync();
                    break;
                default:
                    await collector.CollectAsync(Ct);
                    await manager.SweepAsync();
                    break;
            }
            Assert.All(
                tags, tag => Assert.True(_cluster.Managers.Count(m => m.Has(tag.Value)) >= 2, $"step {step}: {tag.Key} lost a copy"));
        }
        Assert.True(acknowledged > 5, $"only {acknowledged} pushes succeeded");
        Assert.Contains(_cluster.Log, static line => line.StartsWith("Deleted", StringComparison.Ordinal));
    }

    private static ServiceSpec SpecWith(string image) =>
        new() { Annotations = new() { Name = "web" }, Task = new() { Container = new() { Image = image } } };

    private Task<RemoveImageResponse> RemoveAsync(string name) => _cluster.Api.Remove(new() { Name = name }, ImageCluster.Call);
}
