using System.Net;
using Docker.DotNet.Models;
using Skep.Agent.Executors.Docker.Podman;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Agent.Executors.Docker;

/// <summary>Creates, starts and removes one task's container. An interrupted request can be repeated, and takes effect once.</summary>
internal sealed class ContainerCreation(
    string name, SwarmTask task, ContainerWatch watch, ContainerOverlays overlays, EngineServices services)
{
    private const int MaxWarningsChars = 1000;

    private const string NotPulled = "the service's pull policy is never; load the image on this node, or run swarmctl image push";

    // The last request to create or start the container.
    private volatile Task _inProgress = Task.CompletedTask;

    /// <summary>The engine's warnings when it created the container.</summary>
    public string Warnings { get; private set; } = "";

    /// <summary>The task's volumes as of its last update, which may have added some of its image.</summary>
    public IReadOnlyList<string> MountedVolumes { private get; set; } = NamedVolumes.MountedBy(task);

    /// <summary>Whether no leader knows what the task has written to the volumes of its image.</summary>
    public bool KeepsWrittenVolumes { private get; set; }

    /// <summary>Returns the task's container, which it creates unless it exists.</summary>
    public async Task<ContainerInspectResponse> ProvideAsync(CreateContainerParameters request, CancellationToken ct)
    {
        await SettleAsync(ct);
        if ((await watch.InspectAsync(ct)).Container is not { } container || !IsOurs(container))
        {
            container = await MakeAsync(request, ct);
        }
        else if (await AmendAsync(request, container, ct))
        {
            // An earlier attempt was interrupted before it had replaced this container.
            await RemoveAsync(ct);
            container = await MakeAsync(request, ct);
        }

        return container;
    }

    /// <returns>False if the container had been started already.</returns>
    public Task<bool> StartAsync(CancellationToken ct) =>
        CarryOutAsync((c, token) => c.Containers.StartContainerAsync(name, new ContainerStartParameters(), token), ct);

    /// <summary>Waits for the last request. Its result does not matter, because the container is found by its name.</summary>
    public async Task SettleAsync(CancellationToken ct)
    {
        await _inProgress.WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ct.ThrowIfCancellationRequested();
    }

    public async Task RemoveAsync(CancellationToken ct)
    {
        try
        {
            if ((await watch.InspectAsync(ct)).Container is { } container)
            {
                var volumes = new AnonymousVolumes(container, services);
                List<string> unreported = KeepsWrittenVolumes ? await volumes.FindUnreportedAsync(ct) : [];
                await volumes.RemoveContainerAsync(force: true, [.. MountedVolumes, .. unreported], ct);
            }
        }
        catch (EngineException e) when (e.StatusCode == HttpStatusCode.NotFound)
        {
            // The container does not exist.
        }
        catch (EngineException e) when (e.StatusCode == HttpStatusCode.Conflict)
        {
            throw new TaskTemporaryException(e.Message, e);
        }

        watch.Invalidate();
    }

    private async Task<ContainerInspectResponse> MakeAsync(CreateContainerParameters request, CancellationToken ct)
    {
        string auth = task.Spec.Container.PullOptions?.RegistryAuth ?? "";
        string image = task.Spec.Container.Image;
        bool mayPull = SkepLabels.Of(task)[SkepLabels.Pull] is null || ClusterImage.Is(image);
        string? pulled = mayPull ? await services.Images.ProvideAsync(task.ServiceId, image, auth, ct) : NotPulled;
        if (await services.Engine.IsPodmanAsync(ct))
        {
            PodmanRequest.Adapt(request);
            await PodmanMounts.PrepareAsync(request.HostConfig!.Mounts!, services, ct);
        }

        services.LogRotation.AddIfKnown(request.HostConfig!);
        ContainerInspectResponse container = await CreateAsync(request, pulled, ct);
        if (await AmendAsync(request, container, ct))
        {
            await RemoveAsync(ct);
            container = await CreateAsync(request, pulled, ct);
        }

        return container;
    }

    // Adds to the request what a new container shows to be needed, and returns whether that must be created again.
    private async Task<bool> AmendAsync(CreateContainerParameters request, ContainerInspectResponse container, CancellationToken ct)
    {
        if (container.State?.Status != "created")
        {
            return false;
        }

        bool lacksRotation = services.LogRotation.AddIfMissing(request.HostConfig!, container.HostConfig!);
        bool hasSplitCheck = await services.Engine.IsPodmanAsync(ct) && PodmanRequest.EncodeHealthCheckIfSplit(request, container);
        bool mayHideStop = await services.Engine.IsPodman4Async(ct) && PodmanStopSignal.MoveToLabel(task, request, container);
        return lacksRotation || hasSplitCheck || mayHideStop;
    }

    private async Task<ContainerInspectResponse> CreateAsync(CreateContainerParameters request, string? pulled, CancellationToken ct)
    {
        try
        {
            CreateContainerResponse made = await CarryOutAsync((c, token) => c.Containers.CreateContainerAsync(request, token), ct);
            Note(made.Warnings ?? []);
        }
        catch (EngineException e) when (e.StatusCode == HttpStatusCode.Conflict)
        {
            // The name is taken before the container is visible: the engine is still executing a request from before the node's restart.
            if ((await watch.InspectAsync(ct)).Container is not { } there)
            {
                throw new TaskTemporaryException(e.Message, e);
            }

            if (!IsOurs(there))
            {
                services.Files.Remove(task.Id);
                throw new TaskRejectedException(e.Message, e);
            }
        }
        catch (EngineException e) when (overlays.IsMissingNetwork(e))
        {
            throw new TaskTemporaryException(e.Message, e);
        }
        catch (EngineException e)
        {
            services.Files.Remove(task.Id);
            throw new TaskRejectedException(
                e.StatusCode == HttpStatusCode.NotFound && pulled is not null
                    ? $"{e.Message} (pulling the image failed: {pulled})"
                    : e.Message,
                e);
        }

        return (await watch.InspectAsync(ct)).Container
            ?? throw new TaskTemporaryException("the container was removed immediately after it was created");
    }

    private void Note(IList<string> warnings)
    {
        foreach (string warning in warnings)
        {
            DockerLog.CreateWarning(services.Logger, name, warning);
        }

        string all = string.Join(' ', warnings);
        Warnings = all.Length <= MaxWarningsChars ? all : all[..MaxWarningsChars] + "…";
    }

    // Cannot be cancelled: the engine would still execute the request, and the next one must find the result.
    private async Task<T> CarryOutAsync<T>(
        Func<global::Docker.DotNet.DockerClient, CancellationToken, Task<T>> request, CancellationToken ct)
    {
        Task<T> inProgress = services.Engine.CallAsync(request, CancellationToken.None);
        _inProgress = inProgress;
        return await inProgress.WaitAsync(ct);
    }

    private bool IsOurs(ContainerInspectResponse container) =>
        container.Config?.Labels is { } labels && labels.TryGetValue(ContainerLabels.TaskId, out string? id) && id == task.Id;
}
