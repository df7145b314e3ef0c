using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using Docker.Swarmkit.V1;
using Skep.Linux;
using Skep.Networking.Model;
using Skep.Specs;
using ContainerStatus = Docker.Swarmkit.V1.ContainerStatus;
using PortStatus = Docker.Swarmkit.V1.PortStatus;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Holds an address in an overlay network for a container that is not a task. It lasts as long as the container, also while that is
/// stopped, because the engine may start it again at any time.
/// </summary>
internal sealed class AttachmentController(SwarmTask task, ITaskNetwork? network, EngineServices services) : IController
{
    private static readonly TimeSpan FirstInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(5);

    private readonly ContainerOverlays _overlays = new(task, network, services);

    private Attachment Attachment => TaskNetwork.Overlays(task) is [var only]
        ? only
        : throw new TaskRejectedException("containers can attach only to overlay networks");

    private string Key => task.Spec.Attachment.ContainerId;

    public Task UpdateAsync(SwarmTask task, CancellationToken ct) => Task.CompletedTask;

    public async Task PrepareAsync(CancellationToken ct)
    {
        try
        {
            _ = Attachment;
            await _overlays.ProvideAsync(ct);
        }
        catch (TaskRejectedException e)
        {
            services.Attachments.ResultOf(Key, task.Id)?.TrySetException(e);
            throw;
        }
    }

    public async Task StartAsync(CancellationToken ct)
    {
        await network!.UntilAttachedAsync(ct);
        services.Attachments.ResultOf(Key, task.Id)?.TrySetResult(Attachment);
    }

    public async Task WaitAsync(CancellationToken ct)
    {
        for (int checks = 1; ; checks++)
        {
            // Once the request has ended, the container exists unless it was removed.
            bool mayBeCreated = services.Attachments.IsInProgress(Key);
            if (await FindContainersAsync(ct) is [] && !mayBeCreated)
            {
                return;
            }
            await Task.Delay(Backoff.After(checks, FirstInterval, MaxInterval), services.Options.Time, ct);
        }
    }

    // The managers may give its address to a task.
    public async Task ShutdownAsync(CancellationToken ct)
    {
        foreach (ContainerListResponse container in _overlays.Any ? await FindContainersAsync(ct) : [])
        {
            var request = new JsonObject { ["Container"] = container.ID, ["Force"] = true };
            string path = $"/networks/{Attachment.Network.Bridge}/disconnect";
            await OrTemporaryAsync(services.Engine.SendAsync(HttpMethod.Post, path, request, ct));
        }
    }

    public Task TerminateAsync(CancellationToken ct) => ShutdownAsync(ct);

    public Task RemoveAsync(CancellationToken ct) => ShutdownAsync(ct);

    public Task ReleaseNetworksAsync(CancellationToken ct) => _overlays.ReleaseAsync(ct);

    public Task<ContainerStatus?> GetContainerStatusAsync(CancellationToken ct) => Task.FromResult<ContainerStatus?>(null);

    public Task CheckRuntimeAsync(CancellationToken ct) => FindContainersAsync(ct);

    public Task<PortStatus?> GetPortStatusAsync(CancellationToken ct) => Task.FromResult<PortStatus?>(null);

    public Task LogsAsync(LogSubscriptionOptions options, Func<LogMessage, CancellationToken, ValueTask> publish, CancellationToken ct) =>
        Task.CompletedTask;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private async Task<List<ContainerListResponse>> FindContainersAsync(CancellationToken ct)
    {
        var labels = new Dictionary<string, bool> { [$"{OverlayLabels.Attachment}={Key}"] = true };
        var request = new ContainersListParameters
        {
            All = true,
            Filters = new Dictionary<string, IDictionary<string, bool>> { ["label"] = labels },
        };
        IList<ContainerListResponse> found =
            await OrTemporaryAsync(services.Engine.CallAsync((c, token) => c.Containers.ListContainersAsync(request, token), ct));
        return [.. found.Where(container => container.NetworkSettings?.Networks?.ContainsKey(Attachment.Network.Bridge) == true)];
    }

    // No error of the engine may end the attachment while its container has the address.
    private static async Task<T> OrTemporaryAsync<T>(Task<T> request)
    {
        try
        {
            return await request;
        }
        catch (EngineException e)
        {
            throw new TaskTemporaryException(e.Message, e);
        }
    }
}
