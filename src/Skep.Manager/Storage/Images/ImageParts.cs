using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Manager.Loops;
using Skep.Manager.Problems;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Images;

/// <summary>The state of the cluster's images, for the leader's metrics.</summary>
public sealed record ImageCounts(int Images, int UnderReplicated, int Unavailable);

/// <summary>A manager's services and loops for the cluster's images.</summary>
public sealed class ImageParts : IAsyncDisposable
{
    private const int MaxLoggedProblems = 20;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan FirstScrub = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan ScrubPeriod = TimeSpan.FromDays(1);

    private readonly CancellationTokenSource _stopping = new();
    private List<Problem> _problems = [];

    internal ImageParts(ClusterStore store, BlobStore blobs, IImagePeers peers, ImageUses uses, TimeProvider time, ILogger logger)
    {
        (Store, Blobs, Peers, Uses, Time, Logger, Stopping) = (store, blobs, peers, uses, time, logger, _stopping.Token);
        Replicator = new(store, blobs, peers, time, logger);
        blobs.CorruptionFound += Replicator.Wake;
        Upkeep = new(store, blobs, peers, time, logger);
        (ImagesService, BlobsService, ReplicasService) = (new(this), new(this), new(this));
        Loops =
        [
            Replicator,
            new PeriodicImageLoop(Period, Period, () => Upkeep.SweepAsync, time, logger),
            new PeriodicImageLoop(FirstScrub, ScrubPeriod, () => Upkeep.ScrubAsync, time, logger),
        ];
        LeaderLoops =
        [
            new PeriodicImageLoop(Period, Period, () => new ImageCollector(store, uses, time, logger).CollectAsync, time, logger),
            new PeriodicImageLoop(TimeSpan.FromSeconds(2), Period, () => FindProblemsAsync, time, logger),
        ];
    }

    public ClusterImagesService ImagesService { get; }

    public ImageBlobsService BlobsService { get; }

    public ImageReplicasService ReplicasService { get; }

    /// <summary>As of the last census.</summary>
    public ImageCounts Counts { get; private set; } = new(0, 0, 0);

    /// <summary>The latest result of <see cref="FindProblemsAsync"/>, which calls all managers.</summary>
    internal IReadOnlyList<Problem> LastProblems => Volatile.Read(ref _problems);

    /// <summary>The blobs that images need and this manager lacks.</summary>
    public int MissingBlobs => Replicator.MissingCount;

    /// <summary>This manager's corrupt blobs that have not been replaced.</summary>
    public int CorruptBlobs => Blobs.Files.CountCorrupt();

    public bool IsDiskFull => Blobs.IsDiskFull;

    internal ClusterStore Store { get; }

    internal BlobStore Blobs { get; }

    internal IImagePeers Peers { get; }

    internal ImageUses Uses { get; }

    internal BlobReplicator Replicator { get; }

    internal BlobUpkeep Upkeep { get; }

    internal TimeProvider Time { get; }

    internal ILogger Logger { get; }

    internal CancellationToken Stopping { get; }

    /// <summary>The loops of every manager.</summary>
    internal IReadOnlyList<ManagerLoop> Loops { get; }

    internal IReadOnlyList<ManagerLoop> LeaderLoops { get; }

    /// <summary>Ends the downloads, once the loops have stopped.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Replicator.DrainAsync();
        _stopping.Dispose();
    }

    internal Task<ImageCensus> CensusAsync(CancellationToken ct) => ImageCensus.TakeAsync(Store, Peers, Blobs, ct);

    /// <summary>Takes a census. It logs the new problems, and updates <see cref="Counts"/>.</summary>
    internal async Task<List<Problem>> FindProblemsAsync(CancellationToken ct)
    {
        ImageCensus census = await CensusAsync(ct);
        Counts = new(census.Images.Count, census.UnderReplicatedCount, census.UnavailableCount);
        List<Problem> problems = census.FindProblems();
        IReadOnlyList<Problem> earlier = Interlocked.Exchange(ref _problems, problems);
        foreach (string problem in problems.Select(DetailOf).Except(earlier.Select(DetailOf)).Take(MaxLoggedProblems))
        {
            ImageLog.Problem(Logger, problem);
        }
        return problems;

        static string DetailOf(Problem problem) => problem.Describe().Detail;
    }

    /// <summary>Why no node can fetch a task's image; null if it can, or if the image is not the cluster's.</summary>
    internal async Task<Reason?> ExplainAsync(TaskSpec? task, CancellationToken ct)
    {
        if (ImageUses.Of(task) is not { } used)
        {
            return null;
        }
        ImageCensus census = await CensusAsync(ct);
        (string Cause, string Fix)? problem = census.Images.GetValueOrDefault(used.Digest ?? "") is not { } image
            ? ("it is not in the cluster", "push it with swarmctl image push, and update the service with --image")
            : census.IsUnavailable(image) ? census.ProblemOf(image) : null;
        return problem is not var (cause, fix) ? null : new()
        {
            Kind = Reason.Types.Kind.Image,
            Summary = $"nodes cannot fetch image {ImageReference.ForTable(task!.Container.Image)}: {cause}",
            Mend = char.ToUpperInvariant(fix[0]) + fix[1..],
        };
    }

    internal async Task WriteAsync(Action<WriteTransaction> change, CancellationToken ct)
    {
        try
        {
            await Store.UpdateAsync(change, ct);
        }
        catch (StoreException e)
        {
            throw Refusal.From(e);
        }
    }

    // Each start of the loop creates the work again, without the state of an earlier leadership.
    private sealed class PeriodicImageLoop(
        TimeSpan first, TimeSpan period, Func<Func<CancellationToken, Task>> create, TimeProvider time, ILogger logger)
        : ManagerLoop(time, logger)
    {
        protected override async Task RunAsync(CancellationToken ct)
        {
            Func<CancellationToken, Task> work = create();
            for (TimeSpan pause = first; ; pause = period)
            {
                await Task.Delay(pause, Time, ct);
                await work(ct);
            }
        }
    }
}
