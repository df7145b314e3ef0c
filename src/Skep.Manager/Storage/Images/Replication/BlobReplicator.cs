using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.Manager.Loops;
using Skep.Store;

namespace Skep.Manager.Images;

/// <summary>Runs on every manager, and fetches the blobs that it lacks from the others.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "The semaphore never creates a wait handle.")]
internal sealed class BlobReplicator(ClusterStore store, BlobStore blobs, IImagePeers peers, TimeProvider time, ILogger logger)
    : ManagerLoop(time, logger)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(30);

    // Each attempt fills the disk up to its reserve.
    private static readonly TimeSpan FullDiskPause = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Task<RpcException?>> _downloads = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _slots = new(ImageLimits.MaxDownloads);
    private readonly Channel<bool> _wakeUps =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private string? _lastFailure;

    /// <summary>The needed blobs that this manager lacked after the last pass.</summary>
    public int MissingCount { get; private set; }

    public void Wake() => _wakeUps.Writer.TryWrite(true);

    /// <summary>Fetches and leases the blobs of a push. A download continues if its caller leaves, since the image needs it.</summary>
    public async Task EnsureAsync(IEnumerable<string> digests, CancellationToken stopping, CancellationToken ct)
    {
        List<ImageManager> sources = [.. peers.Managers().Where(m => m.NodeId != peers.SelfId)];
        foreach (string digest in await blobs.LeaseAsync(digests))
        {
            if (await Download(digest, sources, stopping).WaitAsync(ct) is { } failure)
            {
                throw failure;
            }
        }
    }

    /// <summary>Tries once to fetch all blobs that images need.</summary>
    public async Task ReplicateAsync(CancellationToken ct)
    {
        HashSet<string> missing = StoredImages.AllBlobs(store.CaptureLists());
        missing.ExceptWith(missing.Count == 0 ? [] : blobs.Files.List());
        string? failure = null;
        if (missing.Count > 0)
        {
            ManagerBlobs[] others = await ManagerBlobs.ReadAsync(peers, blobs, ct);
            failure = "no manager that responds has them";
            foreach (string digest in missing.ToList())
            {
                List<ImageManager> sources = [.. others.Where(m => m.Has(digest)).Select(static m => m.Manager)];
                if (sources.Count == 0)
                {
                    continue;
                }
                if (await Download(digest, sources, ct).WaitAsync(ct) is not { } error)
                {
                    missing.Remove(digest);
                    continue;
                }
                failure = error.Status.Detail;
                if (error.StatusCode == StatusCode.ResourceExhausted)
                {
                    break;
                }
            }
        }
        MissingCount = missing.Count;
        if (missing.Count > 0 && failure != _lastFailure)
        {
            ImageLog.NotReplicated(Logger, missing.Count, failure!);
        }
        _lastFailure = missing.Count > 0 ? failure : null;
    }

    /// <summary>Waits for the downloads, whose tokens have been cancelled.</summary>
    public Task DrainAsync()
    {
        lock (_gate)
        {
            return Task.WhenAll([.. _downloads.Values]);
        }
    }

    protected override async Task RunAsync(CancellationToken ct)
    {
        blobs.Files.DeleteLeftovers();
        using StoreSubscription subscription = store.Subscribe();
        subscription.Filter = StoredImages.IsImage;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task[] parts = [WatchAsync(subscription, ending.Token), RepeatAsync(ending.Token)];
        Task first = await Task.WhenAny(parts);
        await ending.CancelAsync();
        await Task.WhenAll(parts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    private async Task WatchAsync(StoreSubscription subscription, CancellationToken ct)
    {
        await foreach (StoreCommit commit in subscription.Commits.ReadAllAsync(ct))
        {
            if (commit.Changes.Any(StoredImages.IsImage))
            {
                Wake();
            }
        }
    }

    private async Task RepeatAsync(CancellationToken ct)
    {
        for (int failures = 0; ;)
        {
            await ReplicateAsync(ct);
            failures = MissingCount == 0 ? 0 : Math.Min(failures + 1, 100);
            using var pause = new CancellationTokenSource(
                failures == 0 ? MaxPause : blobs.IsDiskFull ? FullDiskPause : Backoff.After(failures, FirstPause, MaxPause), Time);
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct, pause.Token);
            Task woken = _wakeUps.Reader.ReadAsync(ending.Token).AsTask();
            await woken.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            ct.ThrowIfCancellationRequested();
        }
    }

    // Callers that need the same blob share one download.
    private Task<RpcException?> Download(string digest, List<ImageManager> sources, CancellationToken ct)
    {
        lock (_gate)
        {
            return _downloads.GetValueOrDefault(digest) ?? (_downloads[digest] = Task.Run(InSlotAsync, CancellationToken.None));
        }

        async Task<RpcException?> InSlotAsync()
        {
            await _slots.WaitAsync(CancellationToken.None);
            try
            {
                return blobs.Files.TryLease(digest) ? null : await DownloadAsync(digest, sources, ct);
            }
            catch (OperationCanceledException)
            {
                return new(new Status(StatusCode.Unavailable, "the download was interrupted"));
            }
            finally
            {
                _slots.Release();
                lock (_gate)
                {
                    _downloads.Remove(digest);
                }
            }
        }
    }

    private async Task<RpcException?> DownloadAsync(string digest, List<ImageManager> sources, CancellationToken ct)
    {
        List<string> reasons = [];
        foreach (ImageManager source in sources)
        {
            try
            {
                await blobs.WriteAsync(digest, token => peers.FetchAsync(source, digest, token), ct);
                return null;
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.ResourceExhausted)
            {
                return e;
            }
            catch (RpcException e)
            {
                reasons.Add($"{source.Name}: {e.Status.Detail}");
            }
        }
        return new(new Status(StatusCode.Unavailable, $"failed to fetch blob {digest} ({string.Join("; ", reasons)})"));
    }
}
