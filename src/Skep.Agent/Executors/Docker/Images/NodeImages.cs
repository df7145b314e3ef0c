using System.Collections.Concurrent;
using Docker.DotNet.Models;
using Microsoft.Extensions.Logging;
using Skep.Specs;

namespace Skep.Agent.Executors.Docker.Images;

/// <summary>Provides the images of this node's tasks, and removes the unused ones that it has pulled.</summary>
internal sealed class NodeImages : IDisposable
{
    private readonly EngineClient _engine;
    private readonly ILogger _logger;
    private readonly ImageLedger _ledger;
    private readonly ImageLoads _loads;
    private readonly ImagePulls _pulls;
    private readonly ConcurrentDictionary<object, (string ServiceId, string Image)> _held = new();

    // Held while an image is checked and removed. So either the check sees a new task, or that task sees that the image is gone.
    private readonly SemaphoreSlim _removing = new(1);

    public NodeImages(EngineClient engine, DockerExecutorOptions options, ILogger logger)
    {
        (_engine, _logger) = (engine, logger);
        _ledger = new ImageLedger(Path.Combine(options.StateDirectory, "worker", "images.json"), logger);
        _loads = new ImageLoads(engine, options, _ledger, logger);
        _pulls = new ImagePulls(engine, options.MaxPulls, _loads, _ledger, logger);
    }

    /// <inheritdoc cref="DockerExecutor.ImageFailures"/>
    public (long Fetches, long Loads) Failures => (_loads.FetchFailures, _loads.LoadFailures);

    /// <summary>Protects the image of a task from removal, until <see cref="Release"/> is called with the same owner.</summary>
    public void Hold(object owner, string serviceId, string image) => _held[owner] = (serviceId, image);

    public void Release(object owner) => _held.TryRemove(owner, out _);

    /// <summary>Pulls or loads an image that is held, unless it is pinned to a digest and the engine has it.</summary>
    /// <param name="image">As in the task's spec.</param>
    /// <returns>Why the pull failed; null if it succeeded or was not needed.</returns>
    /// <exception cref="TaskTemporaryException">The engine does not respond.</exception>
    public async Task<string?> ProvideAsync(string serviceId, string image, string registryAuth, CancellationToken ct)
    {
        bool isOwn = ClusterImage.Is(image);
        if (isOwn && !ImageReference.IsDigest(ClusterImage.Of(image)?.Digest))
        {
            throw new TaskRejectedException($"image {image} has no digest: the manager does not store images, or is of an earlier release");
        }

        string name = ImageReference.InEngine(image);
        await _removing.WaitAsync(ct);
        _removing.Release();
        if (serviceId.Length > 0)
        {
            _ledger.Use(serviceId, name);
        }

        bool isPresent = image.Contains('@', StringComparison.Ordinal) && await HasAsync(name, ct);
        return isPresent ? null : await (isOwn ? _pulls.PullAsync(image, "", ct) : _pulls.PullAsync(name, registryAuth, ct));
    }

    /// <inheritdoc cref="DockerExecutor.RemoveUnusedImagesAsync"/>
    public async Task<int> RemoveUnusedAsync(Func<bool> isEnough, CancellationToken ct)
    {
        if (_ledger.Content.Pulled.Length == 0)
        {
            return 0;
        }

        IList<ContainerListResponse> containers = await _engine.CallAsync(
            (c, token) => c.Containers.ListContainersAsync(new ContainersListParameters { All = true }, token), ct);
        HashSet<string> neededIds = [.. containers.Select(static c => c.ImageID)];
        HashSet<string> resolved = [], gone = [];
        int removed = 0;
        try
        {
            foreach (PulledImage pulled in _ledger.Content.Pulled.Where(p => !neededIds.Contains(p.Id)).TakeWhile(_ => !isEnough()))
            {
                await _removing.WaitAsync(ct);
                try
                {
                    foreach (string name in NeededNames(containers).Where(resolved.Add))
                    {
                        if (await _engine.FindImageAsync(name, ct) is { } needed)
                        {
                            neededIds.Add(needed.Id);
                        }
                    }

                    if (await _engine.FindImageAsync(pulled.Id, ct) is not { } present)
                    {
                        gone.Add(pulled.Id);
                    }
                    else if (!neededIds.Contains(pulled.Id) && present.Names.All(pulled.Names.Contains) && await RemoveAsync(present, ct))
                    {
                        gone.Add(pulled.Id);
                        removed++;
                    }
                }
                finally
                {
                    _removing.Release();
                }
            }
        }
        finally
        {
            _ledger.Forget(gone);
        }

        return removed;
    }

    public void Dispose()
    {
        _pulls.Dispose();
        _removing.Dispose();
    }

    public async Task<bool> HasAsync(string image, CancellationToken ct)
    {
        try
        {
            return await _engine.FindImageAsync(image, ct) is not null;
        }
        catch (EngineException)
        {
            // The pull reports what is wrong with the name.
            return false;
        }
    }

    // The images of the node's tasks, and the last two of each service that has a task or a container here.
    private HashSet<string> NeededNames(IEnumerable<ContainerListResponse> containers)
    {
        (string ServiceId, string Image)[] held = [.. _held.Values];
        HashSet<string?> services =
        [
            .. held.Select(static h => h.ServiceId),
            .. containers.Select(static c => c.Labels?.TryGetValue(ContainerLabels.ServiceId, out string? id) == true ? id : null),
        ];
        return
        [
            .. held.Select(static h => h.Image),
            .. _ledger.Content.Services.Where(s => services.Contains(s.ServiceId))
                .SelectMany(static s => (string[])[s.Latest, s.Previous ?? s.Latest]),
        ];
    }

    private async Task<bool> RemoveAsync(PulledImage image, CancellationToken ct)
    {
        string name = image.Names.FirstOrDefault() ?? image.Id;
        try
        {
            // The engine refuses the ID of an image that has several repositories, as one with several names in the cluster does.
            string[] tags = [.. image.Names.Where(static n => ClusterImage.Is(n) && !n.Contains('@', StringComparison.Ordinal))];
            foreach (string tag in tags.Skip(1))
            {
                await _engine.RemoveImageAsync(tag, ct);
            }

            await _engine.RemoveImageAsync(image.Id, ct);
            ImageLog.Removed(_logger, name);
            return true;
        }
        catch (EngineException e)
        {
            ImageLog.Kept(_logger, name, e.Message);
            return false;
        }
    }
}
