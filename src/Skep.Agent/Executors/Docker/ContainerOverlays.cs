using System.Net;
using Docker.DotNet.Models;
using Skep.Networking.Model;
using TaskState = Docker.Swarmkit.V1.TaskState;
using Version = System.Version;

namespace Skep.Agent.Executors.Docker;

/// <summary>Attaches one task's container to its overlay networks. It does nothing for a task without any.</summary>
internal sealed class ContainerOverlays
{
    private static readonly Version SeveralNetworksSince = new(1, 44);

    private readonly string _taskId;
    private readonly ITaskNetwork? _node;
    private readonly EngineServices _services;
    private readonly IReadOnlyList<Attachment> _attachments;
    private bool _isHeld;

    /// <exception cref="TaskRejectedException">Skep's nodes do not support one of the task's networks.</exception>
    public ContainerOverlays(SwarmTask task, ITaskNetwork? node, EngineServices services)
    {
        (_taskId, _node, _services, _attachments) = (task.Id, node, services, TaskNetwork.Overlays(task));
        _isHeld = task.Status?.State is not > TaskState.Running;
        foreach (Attachment attachment in _isHeld ? _attachments : [])
        {
            services.Overlays.Hold(attachment.Network, task.Id);
        }
    }

    public bool Any => _attachments.Count > 0;

    /// <summary>The address on the network with the default route; null without overlay networks.</summary>
    public IPAddress? Address => Any ? _attachments[0].IPv4 : null;

    /// <summary>The address of the DNS server; null without overlay networks.</summary>
    public IPAddress? Gateway => Any ? _attachments[0].Network.IPv4.Gateway : null;

    /// <summary>Adds the networks to the request for the container; only the first, if the engine accepts no more there.</summary>
    /// <remarks>Docker 28 ignores the MAC address of a network that is connected later, and chooses a random one.</remarks>
    public void AddTo(CreateContainerParameters request, Version version, bool isPodman)
    {
        if (!Any)
        {
            return;
        }

        IEnumerable<Attachment> atCreation = isPodman || version >= SeveralNetworksSince ? _attachments : _attachments.Take(1);
        request.NetworkingConfig = new() { EndpointsConfig = atCreation.ToDictionary(static a => a.Network.Bridge, EndpointOf) };
        request.HostConfig!.DNS = [$"{Gateway}", .. request.HostConfig.DNS ?? []];
    }

    /// <summary>Creates the engine's networks that are missing.</summary>
    public async Task ProvideAsync(CancellationToken ct)
    {
        foreach (OverlayNetwork network in _attachments.Select(static a => a.Network))
        {
            await _services.Overlays.ProvideAsync(
                network, _node ?? throw new TaskRejectedException($"network {network.Name}: this node has no overlay networks"), ct);
        }
    }

    /// <summary>Connects a container that has not started to the networks that it lacks.</summary>
    public async Task ConnectAsync(ContainerInspectResponse container, CancellationToken ct)
    {
        foreach (Attachment attachment in _attachments.Skip(1)
            .Where(a => container.NetworkSettings?.Networks?.ContainsKey(a.Network.Bridge) != true))
        {
            var request = new NetworkConnectParameters { Container = container.ID, EndpointConfig = EndpointOf(attachment) };
            try
            {
                await _services.Engine.CallAsync(
                    (c, token) => c.Networks.ConnectNetworkAsync(attachment.Network.Bridge, request, token), ct);
            }
            catch (EngineException e)
            {
                string message = $"network {attachment.Network.Name}: connecting the container failed: {e.Message}";
                throw IsMissingNetwork(e) ? new TaskTemporaryException(message, e) : new TaskRejectedException(message, e);
            }
        }
    }

    /// <summary>Whether a start failed because the address's previous container is still stopping.</summary>
    /// <remarks>The engine reports a port that is in use with the same words in lowercase.</remarks>
    public bool IsAddressInUse(EngineException e) => Any && (e.Message.Contains("Address already in use", StringComparison.Ordinal)
        || e.Message.Contains("is already allocated to container", StringComparison.Ordinal));

    /// <summary>Whether a request failed because someone removed one of the engine's networks.</summary>
    public bool IsMissingNetwork(EngineException e) => Any && e.StatusCode == HttpStatusCode.NotFound
        && e.Message.Contains("network", StringComparison.Ordinal) && e.Message.Contains("not found", StringComparison.Ordinal);

    /// <summary>Removes the engine's networks that no other task needs.</summary>
    public async Task ReleaseAsync(CancellationToken ct)
    {
        foreach (Attachment attachment in _isHeld ? _attachments : [])
        {
            await _services.Overlays.ReleaseAsync(attachment.Network, _taskId, ct);
        }
        _isHeld = false;
    }

    // No aliases: the engine's DNS server would resolve them to the local tasks only. Engines before API 1.44 ignore the MAC address, and
    // derive the same one from the IPv4 address.
    private static EndpointSettings EndpointOf(Attachment attachment) => new()
    {
        IPAMConfig = new EndpointIPAMConfig { IPv4Address = $"{attachment.IPv4}", IPv6Address = attachment.IPv6?.ToString()! },
        MacAddress = attachment.Mac.Text(),
    };
}
