using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Skep.Specs;

namespace Skep.Agent.Executors.Docker.Images;

/// <summary>Loads the cluster's own images from the managers into the engine. It never contacts a registry.</summary>
internal sealed class ImageLoads(EngineClient engine, DockerExecutorOptions options, ImageLedger ledger, ILogger logger)
{
    private const int MaxConfigBytes = 8 * 1024 * 1024;
    private const int MaxAttempts = 8;

    private static readonly TimeSpan Timeout = TimeSpan.FromHours(1);

    private long _fetchFailures, _loadFailures;

    /// <summary>How often a manager did not provide a blob.</summary>
    public long FetchFailures => Interlocked.Read(ref _fetchFailures);

    /// <summary>How often the engine refused an image.</summary>
    public long LoadFailures => Interlocked.Read(ref _loadFailures);

    /// <summary>Gives the engine the image, under the name that <see cref="ImageReference.InEngine"/> returns.</summary>
    /// <exception cref="TaskTemporaryException">The managers do not provide it, or the engine does not respond.</exception>
    /// <exception cref="TaskRejectedException">The engine refuses it.</exception>
    public async Task LoadAsync(ClusterImage image, CancellationToken ct)
    {
        string tag = ImageReference.InEngine(image.ToString()), name = $"{image.Name}:{image.Tag}";
        try
        {
            // Another load may have ended while this one waited.
            if (await engine.FindImageAsync(tag, ct) is not null)
            {
                return;
            }

            // In Docker's classic store, the digest is the ID. The image may have been built here, or have a second name in the cluster.
            if (await engine.FindImageAsync(image.Digest!, ct) is not null)
            {
                string[] parts = tag.Split(':');
                await engine.SendAsync(HttpMethod.Post, $"/images/{image.Digest}/tag?repo={parts[0]}&tag={parts[1]}", null, ct);
            }
            else
            {
                await TransferAsync(image, tag, ct);
            }

            // Any other name is someone else's, and protects the image from removal.
            PulledImage loaded = await engine.FindImageAsync(tag, ct)
                ?? throw new TaskTemporaryException("the engine does not have it after loading it");
            ledger.Add(loaded with { Names = [.. loaded.Names.Where(static n => ClusterImage.Is(n))] });
        }
        catch (TaskTemporaryException e)
        {
            throw new TaskTemporaryException($"waiting for the cluster's image {name}: {e.Message}", e);
        }
        catch (EngineException e)
        {
            Interlocked.Increment(ref _loadFailures);
            ImageLog.LoadFailed(logger, name, e.Message);
            throw new TaskRejectedException(
                $"cannot load the cluster's image {name}: {(IsDiskFull(e) ? "the engine's disk is full: " : "")}{e.Message}", e);
        }
    }

    private static bool IsDiskFull(EngineException e) => e.Message.Contains("no space left", StringComparison.OrdinalIgnoreCase)
        || e.Message.Contains("disk quota exceeded", StringComparison.OrdinalIgnoreCase);

    private static string[] LayersOf(byte[] config)
    {
        try
        {
            JsonArray listed = JsonNode.Parse(config)?["rootfs"]?["diff_ids"]?.AsArray() ?? [];
            string[] layers = [.. listed.Select(static digest => (string?)digest ?? "")];
            return layers.All(ImageReference.IsDigest) ? layers : throw new JsonException("a layer has no SHA-256 digest");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new TaskRejectedException($"the config of the cluster's image is invalid: {e.Message}", e);
        }
    }

    private async Task TransferAsync(ClusterImage image, string tag, CancellationToken ct)
    {
        using var blobs = new BlobFetcher(
            image.Digest!, options.ImageSources(), () => Interlocked.Increment(ref _fetchFailures), options.Time, logger);
        int? present = null;
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                using var content = new MemoryStream();
                await blobs.CopyAsync(image.Digest!, MaxConfigBytes, static _ => Task.CompletedTask, content, ct);
                byte[] config = content.ToArray();
                string[] layers = LayersOf(config);
                int skipped = present ??= await EngineLayers.CountPresentAsync(engine, layers, ct);
                await engine.LoadImageAsync(
                    (tar, token) => LoadArchive.WriteAsync(tar, tag, config, layers, skipped, blobs, token), Timeout, ct);
                ImageLog.Loaded(logger, $"{image.Name}:{image.Tag}", image.Digest!, layers.Length - skipped, layers.Length);
                return;
            }
            catch (BrokenBlobException e) when (attempt >= MaxAttempts)
            {
                throw new TaskTemporaryException(e.Message, e);
            }
            catch (BrokenBlobException)
            {
                // The fetcher has logged it, and the engine has discarded the incomplete archive.
            }
            catch (EngineException e) when (present > 0 && !IsDiskFull(e))
            {
                // The layers may have been removed since, or this engine needs all files.
                ImageLog.PartialLoadFailed(logger, tag, e.Message);
                present = 0;
            }
        }
    }
}
