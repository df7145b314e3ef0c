using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.Tests.Support;
using Skep.TestObjects;
using Skep.V1;
using static Skep.Manager.Tests.Control.ControlCluster;

namespace Skep.Manager.Tests.Images;

public sealed class Copies_of_an_image : IDisposable
{
    private static readonly TestImage Web = TestImage.Of("base", "app");

    private readonly ImageCluster _cluster = new();

    private ImageCluster.Member Second => _cluster.Managers[1];

    private ImageCluster.Member Third => _cluster.Managers[2];

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Are_counted_on_managers_that_are_up_and_fetched_by_one_that_returns()
    {
        Third.IsDown = true;
        await _cluster.PushAsync(Web);
        (Second.IsDown, Third.IsDown) = (true, false);

        Assert.Equal(["web:1: it has 1 of 2 copies: start m2, which does not respond"], await _cluster.ProblemsAsync());
        Assert.Equal(new(1, 1, 0), _cluster.Leader.Parts.Counts);
        Assert.Contains(_cluster.Log, static line => line.Contains("1 of 2 copies", StringComparison.Ordinal));

        await _cluster.ReplicateAsync();
        Assert.True(Third.Has(Web));
        Assert.Empty(await _cluster.ProblemsAsync());
    }

    [Fact]
    public async Task That_are_corrupt_are_found_when_read_never_replicated_and_replaced()
    {
        Third.IsDown = true;
        await _cluster.PushAsync(Web);
        _cluster.Leader.Corrupt(Web.Layers[1]);
        (Second.IsDown, Third.IsDown) = (true, false);

        await _cluster.ReplicateAsync();

        Assert.False(Third.Has(Web));
        Assert.Equal((1, 1), (_cluster.Leader.Parts.CorruptBlobs, Third.Parts.MissingBlobs));
        Assert.Equal(
            [
                "m1 has 1 corrupt blob: it fetches sound copies if another manager has them",
                "web:1: no manager that responds has all its blobs: start m2, or push it again with swarmctl image push",
            ],
            await _cluster.ProblemsAsync());
        Second.IsDown = false;
        await _cluster.ReplicateAsync();
        Assert.Equal(3u, Assert.Single(await _cluster.ListAsync()).Copies);
        Assert.Empty(await _cluster.ProblemsAsync());
    }

    [Fact]
    public async Task That_are_corrupt_are_found_by_the_scrub()
    {
        await _cluster.PushAsync(Web);
        Second.Corrupt(Web.Config);

        await Second.Parts.Upkeep.ScrubAsync(TestContext.Current.CancellationToken);

        Assert.Equal(1, Second.Parts.CorruptBlobs);
        Assert.Contains(_cluster.Log, static line => line.Contains($"blob {Web.Digest} is corrupt", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Are_missing_after_a_restore_until_the_image_is_pushed_again()
    {
        await _cluster.PushAsync(Web);
        using var restored = new ImageCluster(managers: 1, _cluster.Store);

        ImageRow row = Assert.Single(await restored.ListAsync());
        Assert.Equal((0u, "no manager has all its blobs: push it again with swarmctl image push"), (row.Copies, row.Problem));

        row = (await restored.PushAsync(Web)).Image;
        Assert.Equal((1u, ""), (row.Copies, row.Problem));
    }

    [Fact]
    public async Task Of_a_package_are_built_again_after_a_restore()
    {
        await _cluster.PushAsync(Web, "catalog/redis:7.0.0");
        using var restored = new ImageCluster(managers: 1, _cluster.Store);

        Assert.Contains("swarmctl catalog build redis,", Assert.Single(await restored.ListAsync()).Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Keep_a_demoted_manager_until_another_has_them()
    {
        Third.IsDown = true;
        await _cluster.PushAsync(Web);
        (_cluster.Leader.IsStaying, Second.IsStaying, Third.IsDown) = (false, false, false);
        var blobs = new BlobDigests { Digests = { Web.Digest, TestBlob.Of("unused").Digest } };

        Assert.Contains("m2 has the last copy", await WhyNeededAsync(), StringComparison.Ordinal);
        Assert.Equal([Web.Digest], (await _cluster.Leader.Parts.ReplicasService.FindLastCopies(blobs, ImageCluster.Call)).Digests);

        await _cluster.ReplicateAsync();
        Assert.Null(await WhyNeededAsync());
        Assert.Empty((await _cluster.Leader.Parts.ReplicasService.FindLastCopies(blobs, ImageCluster.Call)).Digests);

        async Task<string?> WhyNeededAsync() => (await _cluster.Leader.Parts.CensusAsync(CancellationToken.None)).WhyNeeded("m2");
    }

    [Fact]
    public async Task Stay_on_a_former_manager_until_two_others_have_them()
    {
        Third.IsDown = true;
        await _cluster.PushAsync(Web);
        (Second.IsStaying, Third.IsDown) = (false, false);
        var blobs = new BlobDigests { Digests = { Web.Digest } };

        Assert.Equal(blobs, await _cluster.Leader.Parts.ReplicasService.FindLastCopies(blobs, ImageCluster.Call));

        await _cluster.ReplicateAsync();
        Assert.Empty((await _cluster.Leader.Parts.ReplicasService.FindLastCopies(blobs, ImageCluster.Call)).Digests);
    }

    [Fact]
    public async Task That_were_set_aside_return_with_the_scrub_only_if_they_are_sound()
    {
        using var single = new ImageCluster(managers: 1);
        ImageCluster.Member only = single.Leader;
        await single.PushAsync(Web);
        string path = only.Parts.Blobs.Files.PathOf(Web.Digest);
        byte[] sound = await File.ReadAllBytesAsync(path, TestContext.Current.CancellationToken);
        only.Corrupt(Web.Config);
        await ScrubAsync();
        await ScrubAsync();
        Assert.False(only.Has(Web));

        await File.WriteAllBytesAsync(Path.ChangeExtension(path, "corrupt"), sound, TestContext.Current.CancellationToken);
        await ScrubAsync();

        Assert.Empty(await single.ProblemsAsync());
        Assert.Single(single.Log, static line => line.Contains("is readable again", StringComparison.Ordinal));

        Task ScrubAsync() => only.Parts.Upkeep.ScrubAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Are_sent_only_to_a_worker_whose_task_may_use_the_image()
    {
        var other = TestImage.Of("other");
        await _cluster.PushAsync(other, "other:1");
        string reference = (await _cluster.PushAsync(Web, team: "a")).Image.Reference;
        await _cluster.Store.UpdateAsync(tx =>
        {
            tx.Create(TaskOn("own", "a", TaskState.Assigned));
            tx.Create(TaskOn("foreign", "b", TaskState.Assigned));
            tx.Create(TaskOn("ended", "a", TaskState.Failed));
        });

        Second.HasNoLeader = true;
        await RefusedAbout(StatusCode.Unavailable, "try again", () => FetchAsync("own", Web.Layers[0]));
        Second.HasNoLeader = false;
        Assert.Equal(new() { SizeBytes = 4, Data = Web.Layers[0].Compressed() }, await FetchAsync("own", Web.Layers[0]));
        await RefusedAbout(StatusCode.PermissionDenied, "a task on this node", () => FetchAsync("own", other.Layers[0]));
        foreach (string node in (string[])["foreign", "ended", "idle"])
        {
            await RefusedAbout(StatusCode.PermissionDenied, "a task on this node", () => FetchAsync(node, Web.Layers[0]));
        }

        SwarmTask TaskOn(string node, string team, TaskState state) => A.Task(node, node: node, state: state).With(t =>
            (t.Spec.Container, t.ServiceAnnotations) = (new() { Image = reference }, new() { Labels = { ["team"] = team } }));
    }

    private async Task<BlobChunk> FetchAsync(string node, TestBlob blob)
    {
        using var call = Call.From(node);
        var chunks = new Stream<BlobChunk>();
        await Second.Parts.BlobsService.Fetch(new() { ImageDigest = Web.Digest, Digest = blob.Digest }, chunks, call);
        return await chunks.NextAsync("the first chunk");
    }
}
