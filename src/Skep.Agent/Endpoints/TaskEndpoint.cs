using System.Net;
using Docker.Swarmkit.V1;
using Skep.Agent.Channels;
using Skep.Agent.Executors;
using Skep.Networking;
using Skep.Networking.Model;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Agent.Endpoints;

/// <summary>
/// One task's part in the node's networking. The task receives traffic from the moment it is healthy until shortly before its stop signal.
/// </summary>
internal sealed class TaskEndpoint(SwarmTask task, NodeEndpoints node) : ITaskNetwork
{
    /// <summary>How long requests that are in flight have to arrive, between the withdrawal and the stop signal.</summary>
    public static readonly TimeSpan InFlightDelay = TimeSpan.FromMilliseconds(500);

    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private bool _mayHaveTraffic = task.Status.State == TaskState.Running;
    private Task? _withdrawal;
    private Task? _removal;

    /// <summary>Completes when the task is served, or never will be.</summary>
    public Task Settled => _settled.Task;

    private bool HasIngressPorts => task.Endpoint?.Ports.Any(static p => p.PublishMode == PortConfig.Types.PublishMode.Ingress) == true;

    private TimeSpan StopGracePeriod => ServiceDefaults.TimeOf(
        task.Spec?.Container?.StopGracePeriod ?? ProcessRuntime.Of(task.Spec)?.StopGracePeriod, ServiceDefaults.StopGracePeriod);

    // Whether other nodes send to it. Its service may have got the label after the task was created.
    private bool IsInTable =>
        task.Networks.Any(static a => OverlayNetworks.Is(a.Network))
        || (HasIngressPorts && (SkepLabels.Of(task)[SkepLabels.Ingress] is not null || node.Network.IsPublished(task.Id)));

    public int Require(OverlayNetwork network) => (node.Network.DataPath, node.Session.Support) switch
    {
        (null, _) => throw new TaskRejectedException(
            $"network {network.Name}: this node has no data path for overlay networks: {node.WhyNoDataPath}"),
        (_, ManagerSupport.DockerManagers) => throw new TaskRejectedException(
            $"network {network.Name}: Skep nodes provide overlay networks only under Skep managers, and this cluster's managers are "
            + "Docker Engines; use the network host or bridge, or constrain the service to Docker Engines"),
        (_, ManagerSupport.EarlierManagers) => throw new TaskTemporaryException(
            $"network {network.Name}: a manager runs an earlier release without overlay networks; upgrade all managers"),
        ({ } path, _) => network.MtuOn(path),
    };

    public void CheckSubnets(OverlayNetwork network)
    {
        try
        {
            node.Network.CheckSubnets(network);
        }
        catch (NetworkException e)
        {
            throw new TaskRejectedException(e.Message, e);
        }
        catch (IOException e)
        {
            throw new TaskTemporaryException($"network {network.Name}: reading this machine's routes failed: {e.Message}", e);
        }
    }

    public void RemoveBridge(OverlayNetwork network) => NodeNetwork.RemoveBridge(network);

    public async Task UntilAttachedAsync(CancellationToken ct)
    {
        try
        {
            await node.Network.UntilAttachedAsync(task.Id, ct);
        }
        catch (NetworkException e)
        {
            throw new TaskTemporaryException(e.Message, e);
        }
    }

    /// <summary>Sends traffic to the task, which runs and is healthy. Does nothing the second time, or after a withdrawal.</summary>
    /// <exception cref="TaskTemporaryException">Its address cannot be determined now.</exception>
    public async Task ServeAsync(IController controller, CancellationToken ct)
    {
        if (Settled.IsCompleted)
        {
            return;
        }

        IPAddress? address = controller is IReachableController reachable ? await reachable.GetAddressAsync(ct) : null;
        if (address is null && HasIngressPorts)
        {
            node.Note(task.Id, "the task has no network to which its published ports could be forwarded");
        }

        _mayHaveTraffic = true;
        await node.Network.ServeAsync(task, address, ct);
        _settled.TrySetResult();
    }

    public Task WithdrawAsync(CancellationToken ct)
    {
        lock (_gate)
        {
            // It outlives the caller's step, so that an update of the task does not start it again.
            _settled.TrySetResult();
            _withdrawal ??= _mayHaveTraffic && _removal is null ? Task.Run(RunWithdrawalAsync, CancellationToken.None) : Task.CompletedTask;
            return _withdrawal.WaitAsync(ct);
        }
    }

    /// <summary>Removes the task, which has ended, from the node's networking. Later calls wait for the first.</summary>
    public Task RemoveAsync()
    {
        lock (_gate)
        {
            _settled.TrySetResult();
            return _removal ??= RunRemovalAsync(_withdrawal);
        }
    }

    private async Task RunWithdrawalAsync()
    {
        // A task that ends without managers does not wait for them, but a drain outlasts a change of leader.
        bool hadManager = node.Drains.HasManager;
        bool isRouted = await node.IsRoutedAsync(task.Id);
        if (isRouted || IsInTable)
        {
            await node.Session.WithdrawAsync(task.Id);
        }

        await node.Network.WithdrawAsync(task.Id, node.Stopping);
        if (isRouted || IsInTable)
        {
            await Task.Delay(InFlightDelay, node.Time, node.Stopping);
        }

        if (isRouted && (hadManager || node.Drains.HasManager))
        {
            await node.Drains.DrainAsync(task.Id, StopGracePeriod, node.Stopping);
        }
    }

    private async Task RunRemovalAsync(Task? withdrawal)
    {
        // Its failure is reported to the caller that waits for it.
        await (withdrawal ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        node.Session.Forget(task.Id);
        await node.Network.RemoveAsync(task.Id, node.Stopping);
    }
}
