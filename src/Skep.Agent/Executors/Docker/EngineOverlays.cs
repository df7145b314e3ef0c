using System.Net;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using Microsoft.Extensions.Logging;
using Skep.Agent.Executors.Docker.Podman;
using Skep.Api;
using Skep.Networking.Kernel;
using Skep.Networking.Model;
using Skep.Specs;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// The engine's bridge networks that carry overlay networks on this node. Each exists while a task that has not ended holds it. Containers
/// that have ended do not need theirs, neither for their logs nor for their removal.
/// </summary>
internal sealed class EngineOverlays(EngineClient engine, string stateDirectory, ILogger logger)
{
    // Changes of one network never overlap, because its name always selects the same lock.
    private readonly SemaphoreSlim[] _turns = [.. Enumerable.Range(0, 32).Select(static _ => new SemaphoreSlim(1))];
    private readonly Lock _gate = new();
    private readonly Dictionary<string, HashSet<string>> _tasksByNetwork = [];

    /// <summary>Keeps a network for a task, without creating it.</summary>
    public void Hold(OverlayNetwork network, string taskId)
    {
        lock (_gate)
        {
            _tasksByNetwork.TryAdd(network.Id, []);
            _tasksByNetwork[network.Id].Add(taskId);
        }
    }

    /// <summary>Creates a network that is held, unless the engine has it.</summary>
    /// <exception cref="TaskRejectedException">It cannot exist on this node.</exception>
    /// <exception cref="TaskTemporaryException">A network that was removed from the cluster is still in its way.</exception>
    public Task ProvideAsync(OverlayNetwork network, ITaskNetwork node, CancellationToken ct)
    {
        int mtu = node.Require(network);
        return InTurnAsync(network.Bridge, () => ProvideAsync(network, mtu, node), ct);
    }

    /// <summary>Ends a task's hold, and removes the network if it was the last.</summary>
    public Task ReleaseAsync(OverlayNetwork network, string taskId, CancellationToken ct)
    {
        lock (_gate)
        {
            if (_tasksByNetwork.TryGetValue(network.Id, out HashSet<string>? tasks) && tasks.Remove(taskId) && tasks.Count == 0)
            {
                _tasksByNetwork.Remove(network.Id);
            }
        }
        return IsHeld(network.Id) ? Task.CompletedTask : RemoveIfUnusedAsync(network.Bridge, ct);
    }

    /// <summary>Removes this node's networks that no task holds.</summary>
    public async Task RemoveUnusedAsync(CancellationToken ct)
    {
        foreach (NetworkResponse network in (await ListAsync(ct)).Where(IsOurs))
        {
            await RemoveIfUnusedAsync(network.Name, ct);
        }
    }

    private static string? Label(NetworkResponse network, string name) =>
        network.Labels is { } labels && labels.TryGetValue(name, out string? value) ? value : null;

    private static bool Overlaps(NetworkResponse other, OverlayNetwork network) => (other.IPAM?.Config ?? []).Any(config =>
        IPNetwork.TryParse(config.Subnet, out IPNetwork range)
        && network.Subnets.Any(subnet => range.Contains(subnet.Range.BaseAddress) || subnet.Range.Contains(range.BaseAddress)));

    private bool IsOurs(NetworkResponse network) =>
        Label(network, OverlayLabels.NetworkId) is not null && Label(network, ContainerLabels.StateDirectory) == stateDirectory;

    private bool IsHeld(string networkId)
    {
        lock (_gate)
        {
            return _tasksByNetwork.ContainsKey(networkId);
        }
    }

    // Once begun, a change cannot be canceled: the engine would still execute it, and the next one must find the result.
    private async Task InTurnAsync(string name, Func<Task> change, CancellationToken ct)
    {
        SemaphoreSlim turn = _turns[(uint)name.GetHashCode(StringComparison.Ordinal) % _turns.Length];
        await turn.WaitAsync(ct);
        await RunAsync().WaitAsync(ct);

        async Task RunAsync()
        {
            try
            {
                await change();
            }
            finally
            {
                turn.Release();
            }
        }
    }

    private async Task ProvideAsync(OverlayNetwork network, int mtu, ITaskNetwork node)
    {
        NetworkResponse? present = await FindAsync(network.Bridge);
        bool isPodman = await engine.IsPodmanAsync(CancellationToken.None);
        if (present is null || !IsOurs(present) || Label(present, OverlayLabels.NetworkId) != network.Id)
        {
            await (present is null ? Task.CompletedTask : RemoveLeftoverAsync(present, network));
            await CreateAsync(network, mtu, node, isPodman);
        }

        if (isPodman)
        {
            PodmanNetworks.ProvideBridge(network, mtu);
        }
    }

    private async Task CreateAsync(OverlayNetwork network, int mtu, ITaskNetwork node, bool isPodman)
    {
        if ((await ListAsync(CancellationToken.None)).FirstOrDefault(n => n.Scope != "swarm" && Overlaps(n, network)) is { } other)
        {
            // The managers have reused the subnet of a removed network, whose tasks are still stopping.
            throw IsOurs(other)
                ? new TaskTemporaryException(
                    $"network {network.Name}: the earlier network {other.Name} has its subnet; waiting for its containers to stop")
                : new TaskRejectedException(
                    $"network {network.Name}: its subnet {string.Join(" or ", network.Subnets.Select(static s => s.Range))} overlaps the "
                    + $"engine's network {other.Name} on this node; create {network.Name} with another --subnet, or remove the other "
                    + $"network: docker network rm {other.Name}");
        }

        if (isPodman)
        {
            // A prune leaves the bridge, and Podman would refuse its subnet.
            node.RemoveBridge(network);
        }

        node.CheckSubnets(network);
        try
        {
            await (isPodman
                ? PodmanNetworks.CreateAsync(engine, network, mtu, LabelsOf(network))
                : engine.SendAsync(HttpMethod.Post, "/networks/create", Request(network, mtu), CancellationToken.None));
            DockerLog.NetworkCreated(logger, network.Bridge, network.Name);
        }
        catch (EngineException e)
        {
            // A conflict means that the engine was still executing a request from before the node's restart.
            string message = $"network {network.Name}: the engine cannot create {network.Bridge}: {e.Message}";
            if (e.StatusCode == HttpStatusCode.Conflict || await FindAsync(network.Bridge) is not null)
            {
                throw new TaskTemporaryException(message, e);
            }

            // The engine leaves the bridge behind, and its route would block the subnet.
            node.RemoveBridge(network);
            throw new TaskRejectedException(
                message.Contains("iptables", StringComparison.Ordinal)
                    ? $"network {network.Name}: the engine's firewall rules are missing, such as after `nft flush ruleset`; "
                        + $"{TaskErrors.RestartEngine} on this node ({e.Message})"
                    : message,
                e);
        }
    }

    // The managers have reused the VXLAN ID of a removed network, or the machine was another node before.
    private async Task RemoveLeftoverAsync(NetworkResponse leftover, OverlayNetwork network)
    {
        if (Label(leftover, OverlayLabels.NetworkId) is null)
        {
            throw new TaskRejectedException(
                $"network {network.Name}: the engine has a network {leftover.Name} that Skep did not create; remove it: docker network rm "
                + leftover.Name);
        }

        if (await TryRemoveAsync(leftover) is { } why)
        {
            throw new TaskTemporaryException(
                $"network {network.Name}: waiting for the containers of an earlier network on {leftover.Name} to stop: {why}");
        }
    }

    private Task RemoveIfUnusedAsync(string name, CancellationToken ct) => InTurnAsync(
        name,
        async () =>
        {
            if (await FindAsync(name) is { } network && IsOurs(network) && !IsHeld(Label(network, OverlayLabels.NetworkId)!)
                && await TryRemoveAsync(network) is { } why)
            {
                DockerLog.NetworkKept(logger, name, why);
            }
        },
        ct);

    /// <summary>Returns the engine's reason if it refuses.</summary>
    private async Task<string?> TryRemoveAsync(NetworkResponse network)
    {
        try
        {
            bool isPodman = await engine.IsPodmanAsync(CancellationToken.None);
            await (isPodman ? PodmanNetworks.DisconnectEndedTasksAsync(engine, network.Name) : Task.CompletedTask);
            await engine.SendAsync(HttpMethod.Delete, $"/networks/{Uri.EscapeDataString(network.ID)}", null, CancellationToken.None);
            if (isPodman)
            {
                Bridges.Remove(network.Name);
            }

            DockerLog.NetworkRemoved(logger, network.Name);
            return null;
        }
        catch (EngineException e)
        {
            return e.StatusCode == HttpStatusCode.NotFound ? null : e.Message;
        }
    }

    private async Task<NetworkResponse?> FindAsync(string name) =>
        (await ListAsync(CancellationToken.None, name)).FirstOrDefault(network => network.Name == name);

    // Unlike an inspection, a list does not grow with the number of containers.
    private async Task<IList<NetworkResponse>> ListAsync(CancellationToken ct, string? name = null)
    {
        var request = new NetworksListParameters();
        if (name is not null)
        {
            var names = new Dictionary<string, bool> { [name] = true };
            request.Filters = new Dictionary<string, IDictionary<string, bool>> { ["name"] = names };
        }

        try
        {
            return await engine.CallAsync((c, token) => c.Networks.ListNetworksAsync(request, token), ct);
        }
        catch (EngineException e)
        {
            throw new TaskTemporaryException($"listing the engine's networks failed: {e.Message}", e);
        }
    }

    private JsonObject Request(OverlayNetwork network, int mtu) => new()
    {
        ["Name"] = network.Bridge,
        ["CheckDuplicate"] = true,
        ["Driver"] = "bridge",
        ["Internal"] = network.IsInternal,
        ["EnableIPv6"] = network.IPv6 is not null,
        ["IPAM"] = new JsonObject
        {
            ["Driver"] = "default",
            ["Config"] = new JsonArray(
                [.. network.Subnets.Select(static s => new JsonObject { ["Subnet"] = $"{s.Range}", ["Gateway"] = $"{s.Gateway}" })]),
        },
        ["Options"] = new JsonObject
        {
            ["com.docker.network.bridge.name"] = network.Bridge,
            // Skep's own rules masquerade what leaves the network.
            ["com.docker.network.bridge.enable_ip_masquerade"] = "false",
            ["com.docker.network.driver.mtu"] = $"{mtu}",
        },
        ["Labels"] = LabelsOf(network),
    };

    private JsonObject LabelsOf(OverlayNetwork network) => new()
    {
        [ContainerLabels.StateDirectory] = stateDirectory,
        [OverlayLabels.NetworkId] = network.Id,
        [OverlayLabels.NetworkName] = network.Name,
    };
}
