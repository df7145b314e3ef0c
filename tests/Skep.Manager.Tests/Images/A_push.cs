using Google.Protobuf;
using Grpc.Core;
using Skep.Manager.Images;
using Skep.Manager.Tests.Support;
using Skep.V1;
using ZstdSharp;
using ZstdSharp.Unsafe;
using static Skep.Manager.Tests.Control.ControlCluster;

namespace Skep.Manager.Tests.Images;

public sealed class A_push : IDisposable
{
    private static readonly TestImage Web = TestImage.Of("base", "app");

    private readonly ImageCluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Is_on_two_managers_when_it_returns_and_the_next_one_sends_only_new_blobs()
    {
        _cluster.Managers[1].IsDown = true;

        ImageRow row = (await _cluster.PushAsync(Web)).Image;

        Assert.Equal(($"skep.internal/web:1@{Web.Digest}", 2u, "", 7L), (row.Reference, row.Copies, row.Problem, row.SizeBytes));
        Assert.True(_cluster.Leader.Has(Web) && _cluster.Managers[2].Has(Web));
        var next = TestImage.Of("base", "next");
        Assert.Equal([next.Layers[1].Digest, next.Digest], await _cluster.StartAsync(next.As("web:2")));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(64 * 1024)]
    [InlineData(3 * 64 * 1024)]
    [InlineData(5_000_001)]
    public async Task Accepts_a_layer_of_any_size_to_a_single_manager(int bytes)
    {
        using var single = new ImageCluster(managers: 1);

        ImageRow row = (await single.PushAsync(TestImage.Of([new TestBlob(new byte[bytes])]))).Image;

        Assert.Equal((1u, "", bytes), (row.Copies, row.Problem, row.SizeBytes));
    }

    [Fact]
    public async Task Fails_with_each_managers_reason_if_there_is_no_second_copy()
    {
        (_cluster.Managers[1].IsEarlierRelease, _cluster.Managers[2].CapacityBytes) = (true, 0);

        await RefusedAbout(
            StatusCode.Unavailable,
            "m2: its release stores no images; upgrade it; m3: the manager's disk is too full",
            () => _cluster.PushAsync(Web));

        Assert.Empty(await _cluster.ListAsync());
    }

    [Theory]
    [InlineData("other content", "its content has the digest")]
    [InlineData("longer", "longer than the declared size")]
    [InlineData("shorter", "ends prematurely")]
    [InlineData("cut", "ends prematurely")]
    [InlineData("not compressed", "not a valid Zstandard stream")]
    [InlineData("large window", "window of at most 8 MiB")]
    [InlineData("padding", "compressed stream is too long")]
    [InlineData("huge", "expected at most 32 GiB")]
    [InlineData("path", "invalid digest")]
    public async Task Refuses_a_corrupt_layer_and_keeps_nothing(string fault, string reason)
    {
        BlobUpload upload = Web.Layers[0].Upload(Web.As("web:1"));
        upload.SizeBytes = fault switch { "longer" => 3, "shorter" => 5, "huge" => 1L << 40, _ => 4 };
        upload.Digest = fault == "path" ? "sha256:../../raft" : upload.Digest;
        upload.Data = fault switch
        {
            "other content" => TestBlob.Of("evil").Compressed(),
            "cut" => ByteString.CopyFrom(upload.Data.Span[..^1]),
            "not compressed" => ByteString.CopyFromUtf8("plain text, not Zstandard"),
            "large window" => WithWindow(27),
            "padding" => ByteString.CopyFrom([0x50, 0x2A, 0x4D, 0x18, 0, 0, 0, 1, .. new byte[100_000]]),
            _ => upload.Data,
        };

        await RefusedAbout(StatusCode.InvalidArgument, reason, () => _cluster.UploadAsync(upload));

        Assert.Empty(_cluster.Leader.Files);
    }

    [Theory]
    [InlineData("""{"rootfs":{"diff_ids":[]}}""", "differ from the layers")]
    [InlineData("""{"rootfs":{"diff_ids":["LAYER"]},"RootFS":{}}""", "rootfs twice")]
    [InlineData("""{"rootfs":{"diff_ids":["LAYER"]},"os":"a\nb"}""", "its os must have")]
    [InlineData("[]", "invalid image config")]
    [InlineData("{", "invalid image config")]
    public async Task Refuses_an_invalid_config(string json, string reason)
    {
        var image = new TestImage(TestBlob.Of(json.Replace("LAYER", Web.Layers[0].Digest, StringComparison.Ordinal)), [Web.Layers[0]]);

        await RefusedAbout(StatusCode.InvalidArgument, reason, () => _cluster.PushAsync(image));
    }

    [Fact]
    public async Task Is_refused_beyond_the_limits()
    {
        var tall = TestImage.Of([.. Enumerable.Range(0, ImageLimits.MaxLayers + 1).Select(static n => $"{n}")]);
        await RefusedAbout(StatusCode.InvalidArgument, "at most 128", () => _cluster.PushAsync(tall));
        await RefusedAbout(StatusCode.InvalidArgument, "invalid image name", () => _cluster.PushAsync(Web, "Web:1"));
        await RefusedAbout(
            StatusCode.InvalidArgument, "at most 4 MiB", () => _cluster.PushAsync(new(new(new byte[ImageLimits.MaxConfigBytes + 1]), [])));
        await _cluster.PushAsync(Web);
        await _cluster.Store.UpdateAsync(static tx =>
        {
            StoredImageName name = StoredImages.FindName(tx, "web")!;
            name.Tags.Add(Enumerable.Range(2, ImageLimits.MaxTagsPerName - 1).Select(static n => new StoredImageTag
            {
                Tag = $"{n}",
                Digest = Web.Digest,
            }));
            StoredImages.Save(tx, name, []);
        });

        await RefusedAbout(StatusCode.ResourceExhausted, "web has 500 tags", () => _cluster.PushAsync(Web, "web:more"));
        await _cluster.PushAsync(Web);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task That_stalls_or_breaks_off_leaves_nothing_behind(bool stalls)
    {
        await _cluster.UploadAsync(Web.Layers[0].Upload(Web.As("web:1")));
        await _cluster.Leader.SweepAsync();
        using var call = Call.FromManager("m1");
        BlobUpload first = Web.Layers[1].Upload(Web.As("web:1"));
        first.Data = ByteString.CopyFrom(first.Data.Span[..^1]);
        var messages = new StallingUpload(first);
        Task upload = _cluster.Api.Upload(messages, call);
        await messages.Stalled.Task.Within("the upload waits for its second message");
        Assert.Equal(2, _cluster.Leader.Files.Length);

        if (stalls)
        {
            _cluster.Time.Advance(ImageLimits.StallTimeout);
            await RefusedAbout(StatusCode.DeadlineExceeded, "stalled for 1m", () => upload);
        }
        else
        {
            call.Hang();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => upload);
        }

        Assert.Single(_cluster.Leader.Files);
        Assert.Contains(_cluster.Log, static line => line.StartsWith("The upload of blob", StringComparison.Ordinal));
        _cluster.Time.Advance(ImageLimits.PushLease + TimeSpan.FromSeconds(1));
        await _cluster.Leader.SweepAsync();
        Assert.Empty(_cluster.Leader.Files);
    }

    [Fact]
    public async Task To_a_full_disk_leaves_the_reserve_and_is_reported_until_it_would_fit()
    {
        var large = TestImage.Of([TestBlob.Noise(600_000)]);
        _cluster.Leader.CapacityBytes = 500_000;

        await RefusedAbout(StatusCode.ResourceExhausted, "must leave 256 MiB free", () => _cluster.PushAsync(large));

        Assert.Empty(_cluster.Leader.Files);
        Assert.True(_cluster.Leader.Parts.IsDiskFull);
        Assert.StartsWith("the disk of m1 is too full", Assert.Single(await _cluster.ProblemsAsync()), StringComparison.Ordinal);
        Assert.Contains(_cluster.Log, static line => line.StartsWith("The disk is too full", StringComparison.Ordinal));
        _cluster.Leader.CapacityBytes = 700_000;
        Assert.Empty(await _cluster.ProblemsAsync());
        await _cluster.PushAsync(large);
        Assert.Empty(await _cluster.ProblemsAsync());
    }

    [Fact]
    public async Task Needs_a_label_of_the_name_even_if_the_name_was_taken_after_its_start()
    {
        var mine = TestImage.Of("mine");
        await _cluster.UploadMissingAsync(mine, mine.As("web:2", "b"));
        await _cluster.PushAsync(Web, team: "a");
        PushImageRequest unlabeled = mine.As("other:1", "b");
        unlabeled.Labels.Clear();

        await RefusedAbout(
            StatusCode.PermissionDenied,
            "needs the operator role",
            () => _cluster.Api.FinishPush(mine.As("web:2", "b"), ImageCluster.Call));
        await RefusedAbout(StatusCode.PermissionDenied, "one of your labels: team=b", () => _cluster.StartAsync(unlabeled));
        await RefusedAbout(
            StatusCode.PermissionDenied,
            "needs the operator role",
            () => _cluster.Api.Remove(new() { Name = "web:1", AnyLabel = { "team=b" } }, ImageCluster.Call));
        Assert.Empty(await _cluster.ListAsync("team=b"));
        Assert.Single(await _cluster.ListAsync("team=a"));
    }

    [Fact]
    public async Task Must_upload_a_layer_that_only_another_team_has()
    {
        await _cluster.PushAsync(TestImage.Of("public"), "base:1");
        await _cluster.PushAsync(TestImage.Of("private"), "theirs:1", "a");
        var image = TestImage.Of("public", "private");
        PushImageRequest request = image.As("mine:1", "b");
        await _cluster.UploadAsync(image.Config.Upload(request));

        Assert.Equal([image.Layers[1].Digest], await _cluster.StartAsync(request));
        await RefusedAbout(
            StatusCode.FailedPrecondition, image.Layers[1].Digest, () => _cluster.Api.FinishPush(request, ImageCluster.Call));
        await _cluster.PushAsync(image, "mine:1", "b");
    }

    private static ByteString WithWindow(int log)
    {
        using var output = new MemoryStream();
        using (var zstd = new CompressionStream(output))
        {
            zstd.SetParameter(ZSTD_cParameter.ZSTD_c_windowLog, log);
            zstd.Write("base"u8);
        }
        return ByteString.CopyFrom(output.ToArray());
    }

    private sealed class StallingUpload(BlobUpload first) : IAsyncStreamReader<BlobUpload>
    {
        private bool _hasStarted;

        public TaskCompletionSource Stalled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public BlobUpload Current => first;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (_hasStarted)
            {
                Stalled.SetResult();
                await Task.Delay(Timeout.Infinite, cancellationToken);
            }
            return _hasStarted = true;
        }
    }
}
