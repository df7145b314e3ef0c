using System.Runtime.CompilerServices;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Skep.Manager.Images;
using Skep.Manager.Stacks;
using Skep.Manager.Tests.Support;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Images;

/// <summary>Managers m1, m2, … with the real image services and directories. m1 leads; other stores lag until they catch up.</summary>
internal sealed class ImageCluster : IDisposable
{
    private readonly KeptLog _log = new();
    private readonly string _root = Directory.CreateTempSubdirectory("skep-images-").FullName;

    public ImageCluster(int managers = 3, ClusterStore? store = null)
    {
        Store = store ?? new(Time);
        Managers = [.. Enumerable.Range(1, managers).Select(n => new Member(this, $"m{n}", n == 1 ? Store : new(Time)))];
    }

    public static Call Call { get; } = Call.FromManager("m1");

    public FakeTimeProvider Time { get; } = new();

    public ClusterStore Store { get; }

    public Member[] Managers { get; }

    public Member Leader => Managers[0];

    public ClusterImagesService Api => Leader.Parts.ImagesService;

    public IReadOnlyList<string> Log => _log.Lines;

    public async Task<IList<string>> StartAsync(PushImageRequest request) => (await Api.StartPush(request, Call)).MissingDigests;

    public async Task UploadAsync(BlobUpload upload)
    {
        var messages = new Stream<BlobUpload>();
        await messages.WriteAsync(upload);
        messages.End();
        await Api.Upload(messages, Call);
    }

    public async Task UploadMissingAsync(TestImage image, PushImageRequest request)
    {
        foreach (string digest in await StartAsync(request))
        {
            await UploadAsync(image.Blobs.First(b => b.Digest == digest).Upload(request));
        }
    }

    public async Task<FinishPushResponse> PushAsync(TestImage image, string name = "web:1", string? team = null)
    {
        await UploadMissingAsync(image, image.As(name, team));
        return await Api.FinishPush(image.As(name, team), Call);
    }

    public async Task<IList<ImageRow>> ListAsync(params string[] anyLabel) =>
        (await Api.List(new() { AnyLabel = { anyLabel } }, Call)).Images;

    public async Task<List<string>> ProblemsAsync() =>
        (await Leader.Parts.FindProblemsAsync(CancellationToken.None)).ConvertAll(static problem => problem.Describe().Detail);

    public ImageCollector NewCollector() => new(Store, Leader.Parts.Uses, Time, _log);

    /// <summary>Lets each manager that is up fetch what it lacks.</summary>
    public async Task ReplicateAsync()
    {
        foreach (Member manager in Managers.Where(static m => !m.IsDown))
        {
            await manager.TryCatchUpAsync(CancellationToken.None);
            await manager.Parts.Replicator.ReplicateAsync(CancellationToken.None);
            await manager.Parts.Replicator.DrainAsync();
        }
    }

    public void Dispose()
    {
        Task.WhenAll(Managers.Select(static m => m.Parts.DisposeAsync().AsTask())).GetAwaiter().GetResult();
        Directory.Delete(_root, recursive: true);
    }

    internal sealed class Member : IImagePeers
    {
        private readonly ImageCluster _cluster;
        private readonly ClusterStore _store;

        public Member(ImageCluster cluster, string id, ClusterStore store)
        {
            (_cluster, SelfId, _store) = (cluster, id, store);
            Restart();
        }

        public string SelfId { get; }

        public ImageParts Parts { get; private set; } = null!;

        public string Root => Path.Combine(_cluster._root, SelfId);

        public string[] Files => Directory.Exists(Root) ? Directory.GetFiles(Root) : [];

        public bool IsDown { get; set; }

        public bool IsEarlierRelease { get; set; }

        public bool IsStaying { get; set; } = true;

        public bool HasNoLeader { get; set; }

        /// <summary>What blobs may occupy before they reach the reserve.</summary>
        public long CapacityBytes { get; set; } = 1L << 40;

        public void Restart()
        {
            var blobs = new BlobStore(new(Root, _cluster.Time), Measure, _cluster.Time, _cluster._log);
            Parts = new(_store, blobs, this, new(StoredDeployments.PendingSpecs), _cluster.Time, _cluster._log);
        }

        public bool Has(TestImage image) => image.Blobs.All(b => File.Exists(Parts.Blobs.Files.PathOf(b.Digest)));

        public void Corrupt(TestBlob blob)
        {
            string path = Parts.Blobs.Files.PathOf(blob.Digest);
            byte[] bytes = File.ReadAllBytes(path);
            bytes[^2] ^= 1;
            File.WriteAllBytes(path, bytes);
        }

        public Task SweepAsync() => Parts.Upkeep.SweepAsync(CancellationToken.None);

        public IReadOnlyList<ImageManager> Managers() =>
            [.. _cluster.Managers.Select(static m => new ImageManager(m.SelfId, m.SelfId, IsVoter: true, m.IsStaying))];

        public Task<bool> TryCatchUpAsync(CancellationToken ct)
        {
            if (!HasNoLeader && _store != _cluster.Store)
            {
                _store.Restore(_cluster.Store.Version, _cluster.Store.TakeSnapshot().Clone());
            }
            return Task.FromResult(!HasNoLeader);
        }

        public Task<BlobInventory> InventoryAsync(ImageManager manager, CancellationToken ct) =>
            Reach(manager).ReplicasService.Inventory(new() { NodeId = manager.NodeId }, Call);

        public Task ReplicateAsync(ImageManager manager, IEnumerable<string> digests, CancellationToken ct) =>
            Reach(manager).ReplicasService.Replicate(new() { NodeId = manager.NodeId, Digests = { digests } }, Call);

        public async IAsyncEnumerable<BlobChunk> FetchAsync(
            ImageManager manager, string digest, [EnumeratorCancellation] CancellationToken ct)
        {
            var chunks = new Stream<BlobChunk>();
            await Reach(manager).BlobsService.Fetch(new() { Digest = digest }, chunks, Call);
            while (chunks.TryNext(out BlobChunk? chunk))
            {
                yield return chunk!;
            }
        }

        private (long, long) Measure(string directory) =>
            (1L << 30, ImageLimits.ReserveOf(1L << 30) + CapacityBytes - (CapacityBytes < 1L << 30 ? Files.Sum(SizeOf) : 0));

        private static long SizeOf(string file) => new FileInfo(file) is { Exists: true } info ? info.Length : 0;

        // A manager of an earlier release forwards unknown methods to the leader.
        private ImageParts Reach(ImageManager manager) => _cluster.Managers.Single(m => m.SelfId == manager.NodeId) switch
        {
            { IsDown: true } => throw new RpcException(new(StatusCode.Unavailable, "connection refused")),
            { IsEarlierRelease: true } => _cluster.Leader.Parts,
            var other => other.Parts,
        };
    }
}
