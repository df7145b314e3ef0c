using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Skep.Agent.Executors.Docker;
using Skep.Api;
using Skep.V1;

namespace Skep.Node.Disks;

/// <summary>
/// Watches the disks of the state directory, of the engine's data root, and of its images and volumes. It reports one that is nearly full,
/// and frees the one that has the images by removing those that are unused.
/// </summary>
/// <param name="report">Receives the findings after each measurement.</param>
internal sealed partial class DiskWatch(
    string stateDirectory, DockerExecutor engine, Action<IReadOnlyList<CheckFinding>> report, ILogger<DiskWatch> logger)
{
    private const string State = "state";
    private const string Engine = "engine";
    private const string Images = "images";
    private const string Volumes = "volumes";

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private volatile Disk[] _disks = [];
    private long _removedImages;

    public void AddMetrics(Meter meter)
    {
        IEnumerable<Measurement<long>> Each(Func<DiskSpace, long> value) =>
            _disks.Select(d => new Measurement<long>(value(d.Space), new KeyValuePair<string, object?>("disk", d.Kind)));
        meter.CreateObservableGauge(
            "skep.agent.disk_nearly_full", () => Each(static s => s.IsNearlyFull ? 1 : 0), description: "Whether the disk is nearly full");
        meter.CreateObservableGauge("skep.agent.disk_available", () => Each(static s => s.AvailableBytes), "By", "Free space of the disk");
        meter.CreateObservableCounter(
            "skep.agent.images_removed", () => Interlocked.Read(ref _removedImages), description: "Images removed to free disk space");
    }

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(TimeProvider time, CancellationToken ct)
    {
        using var timer = new PeriodicTimer(Period, time);
        do
        {
            // A file system that hangs must not keep the node from stopping.
            await Task.Run(() => CheckAsync(ct), ct).WaitAsync(ct);
        }
        while (await timer.WaitForNextTickAsync(ct));
    }

    private async Task CheckAsync(CancellationToken ct)
    {
        Measure();
        if (Array.Find(_disks, static d => d is { HasImages: true, Space.IsNearlyFull: true }) is not { } full)
        {
            return;
        }
        try
        {
            int removed = await engine.RemoveUnusedImagesAsync(() => DiskSpace.Of(full.Directory)?.HasMargin != false, ct);
            Interlocked.Add(ref _removedImages, removed);
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            // The reports must continue, whatever the engine returns.
            LogNotFreed(logger, e.Message);
        }
        Measure();
    }

    private void Measure()
    {
        static Disk[] At(string kind, string? directory, bool hasImages = false) =>
            !string.IsNullOrEmpty(directory) && DiskSpace.Of(directory) is { } space ? [new(kind, directory, space, hasImages)] : [];
        (string? dataRoot, string? imageRoot) = (engine.DataRoot, engine.ImageRoot);
        bool areApart = dataRoot is not null && imageRoot is not null && !DiskSpace.AreOnOneFileSystem(dataRoot, imageRoot);
        Disk[] ofImages = areApart ? At(Images, imageRoot, hasImages: true) : [];
        string volumeRoot = Path.Combine(dataRoot ?? "", "volumes");
        Disk[] ofVolumes = dataRoot is not null && !DiskSpace.AreOnOneFileSystem(dataRoot, volumeRoot) ? At(Volumes, volumeRoot) : [];
        Disk[] disks =
            [.. At(State, stateDirectory), .. At(Engine, dataRoot, hasImages: ofImages.Length == 0), .. ofImages, .. ofVolumes];
        foreach (Disk disk in disks)
        {
            bool wasFull = _disks.Any(d => d.Kind == disk.Kind && d.Space.IsNearlyFull);
            if (disk.Space.IsNearlyFull && !wasFull)
            {
                LogFull(logger, disk.Text);
            }
            else if (!disk.Space.IsNearlyFull && wasFull)
            {
                LogFreed(logger, disk.Directory, disk.Space);
            }
        }
        _disks = disks;
        report([.. disks.Where(static d => d.Space.IsNearlyFull).Select(
            static d => new CheckFinding { Name = CheckLine.FullDisk, Level = CheckFinding.Types.Level.Warning, Text = d.Text })]);
    }

    [LoggerMessage(EventId = 2721, Level = LogLevel.Warning, Message = "A disk is nearly full: {Text}")]
    private static partial void LogFull(ILogger logger, string text);

    [LoggerMessage(EventId = 2722, Level = LogLevel.Information, Message = "The disk of {Directory} has free space again: {Space} used")]
    private static partial void LogFreed(ILogger logger, string directory, DiskSpace space);

    [LoggerMessage(EventId = 2723, Level = LogLevel.Warning, Message = "Failed to remove unused images: {Reason}")]
    private static partial void LogNotFreed(ILogger logger, string reason);

    private sealed record Disk(string Kind, string Directory, DiskSpace Space, bool HasImages)
    {
        private const string Removal = "The node removes unused images that it pulled; docker system df shows what else uses the space";

        public string Text => $"{Space} used under {Directory}, " + Kind switch
        {
            Images => $"where containerd keeps the images and the containers' writable layers. {Removal}",
            Volumes => "where the engine keeps the volumes: free space, enlarge the disk, or move a volume with swarmctl volume move",
            Engine when HasImages => $"the engine's data root. {Removal}",
            Engine => "the engine's data root, which has the volumes and the containers' logs: free space, or enlarge the disk",
            _ => "the state directory. When it is full, the node rejects new tasks and a manager cannot write its log: free space, or "
                + "enlarge the disk",
        };
    }
}
