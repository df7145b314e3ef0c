using Docker.Swarmkit.V1;
using Grpc.Core;

namespace Swarmctl.Connection;

/// <summary>
/// Finds the names of nodes, services and other objects by id, and caches them. An object without a name, or one that was removed, is shown
/// by its id.
/// </summary>
internal sealed class NameResolver(Control.ControlClient control, bool keepIds)
{
    private readonly Dictionary<string, string> _known = [];
    private IReadOnlyList<Node>? _nodes;

    public bool KeepsIds => keepIds;

    public Task<string> NodeAsync(string id, CancellationToken ct) => ResolveAsync(id, async () =>
    {
        Node node = (await control.GetNodeAsync(new GetNodeRequest { NodeId = id }, cancellationToken: ct)).Node;
        return node.Spec?.Annotations?.Name is { Length: > 0 } name ? name : node.Description?.Hostname;
    });

    public Task<string> ServiceAsync(string id, CancellationToken ct) => ResolveAsync(id, async () =>
        (await control.GetServiceAsync(new GetServiceRequest { ServiceId = id }, cancellationToken: ct)).Service.Spec?.Annotations?.Name);

    public Task<string> NetworkAsync(string id, CancellationToken ct) => ResolveAsync(id, async () =>
        (await control.GetNetworkAsync(new GetNetworkRequest { NetworkId = id }, cancellationToken: ct)).Network.Spec?.Annotations?.Name);

    public Task<string> TaskAsync(string id, CancellationToken ct) => ResolveAsync(id, async () =>
    {
        SwarmTask task = (await control.GetTaskAsync(new GetTaskRequest { TaskId = id }, cancellationToken: ct)).Task;
        return $"{task.ServiceAnnotations?.Name}.{(task.Slot == 0 ? task.NodeId : task.Slot)}";
    });

    /// <summary>All nodes, as they were at the first call.</summary>
    public async Task<IReadOnlyList<Node>> AllNodesAsync(CancellationToken ct) => _nodes ??= await CurrentNodesAsync(ct);

    /// <summary>All nodes; none for a user whose roles are bound to labels.</summary>
    public async Task<IReadOnlyList<Node>> CurrentNodesAsync(CancellationToken ct)
    {
        try
        {
            return (await control.ListNodesAsync(new ListNodesRequest(), cancellationToken: ct)).Nodes;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            return [];
        }
    }

    /// <summary>Fetches all nodes in one call, for lists that need many of them.</summary>
    public async Task LearnNodesAsync(CancellationToken ct)
    {
        if (keepIds)
        {
            return;
        }
        foreach (Node node in await AllNodesAsync(ct))
        {
            _known[node.Id] = node.Spec?.Annotations?.Name is { Length: > 0 } name
                ? name
                : node.Description?.Hostname is { Length: > 0 } host ? host : node.Id;
        }
    }

    /// <summary>Takes a name that a response has brought along.</summary>
    public void Learn(string id, string name) => _known.TryAdd(id, name);

    private async Task<string> ResolveAsync(string id, Func<Task<string?>> ask)
    {
        if (keepIds || id.Length == 0)
        {
            return id;
        }
        if (!_known.TryGetValue(id, out string? name))
        {
            try
            {
                name = await ask() is { Length: > 0 } found ? found : id;
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.NotFound or StatusCode.PermissionDenied)
            {
                name = id;
            }
            _known[id] = name;
        }
        return name;
    }
}
