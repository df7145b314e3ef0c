using Docker.Swarmkit.V1;
using Skep.Store;

namespace Skep.Manager.Allocation;

/// <summary>
/// Assigns subnets to networks, ports and virtual addresses to services, and addresses to tasks, which then move from NEW to PENDING.
/// Receives changes of the store and returns what to write. Pure.
/// </summary>
/// <remarks>
/// A service with ingress ports gets no address on the ingress network, because Skep's nodes forward those ports themselves. Only nodes
/// with Docker's agent get addresses of their own, because that agent requires them.
/// </remarks>
internal sealed class AllocatorCore
{
    private readonly PortTable _ports = new();
    private readonly NetworkTable _networks = new();
    private readonly NodeNetworks _nodeNetworks = new();
    private readonly Dictionary<string, Service> _services = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Network> _waitingNetworks = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Service> _waitingServices = new(StringComparer.Ordinal);
    private readonly Dictionary<string, SwarmTask> _waitingTasks = new(StringComparer.Ordinal);
    private readonly OwnedAddresses _addresses;
    private readonly AllocationRules _rules;

    public AllocatorCore()
    {
        _addresses = new(_networks);
        _rules = new(_ports, _networks, _addresses, _services);
    }

    /// <summary>An error for each subnet whose exhaustion keeps a service or task waiting.</summary>
    public HashSet<string> Exhausted => [.. _addresses.Exhausted.Values];

    /// <summary>Creates the allocator from the current store. It first reserves everything that was assigned before.</summary>
    public static AllocatorCore From(IStoreLists view)
    {
        var core = new AllocatorCore();
        foreach (Cluster cluster in view.List<Cluster>())
        {
            core._networks.Configure(cluster);
        }
        foreach (Network network in view.List<Network>())
        {
            core.Put(network);
        }
        foreach (Service service in view.List<Service>())
        {
            core.Put(service);
        }
        foreach (Node node in view.List<Node>())
        {
            core.Put(node);
        }
        foreach (SwarmTask task in view.List<SwarmTask>())
        {
            core.Put(task);
        }
        foreach (NetworkAttachment attachment in view.List<SwarmTask>()
            .Where(static t => t.Networks.Count > 0 && t.Status?.State > TaskState.Running)
            .OrderBy(static t => t.Meta?.Version?.Index).SelectMany(static t => t.Networks))
        {
            foreach (string address in attachment.Addresses)
            {
                core._networks.NoteRelease(attachment.Network?.Id ?? "", address);
            }
        }
        return core;
    }

    /// <summary>Processes a change of the store.</summary>
    /// <returns>Whether there may be something to allocate.</returns>
    public bool Note(StoreChange change)
    {
        bool gone = change.Kind == StoreChangeKind.Remove;
        if (gone)
        {
            _addresses.Exhausted.Remove(change.Object.Id);
        }
        switch (change.Object)
        {
            case Cluster cluster when !gone:
                _networks.Configure(cluster);
                break;
            case Network network when gone:
                _waitingNetworks.Remove(network.Id);
                _networks.Free(network.Id);
                break;
            case Network network:
                Put(network);
                break;
            case Service service when gone:
                _services.Remove(service.Id);
                _waitingServices.Remove(service.Id);
                _ports.Free(service.Id);
                _addresses.Free(service.Id);
                break;
            case Service service:
                Put(service);
                break;
            case Node node when gone:
                _nodeNetworks.Remove(node.Id);
                _networks.Nodes.Remove(node.Id);
                _addresses.Free(node.Id);
                break;
            case Node node:
                Put(node);
                break;
            case SwarmTask task when gone:
                _waitingTasks.Remove(task.Id);
                _nodeNetworks.RemoveTask(task.Id);
                return _addresses.Free(task.Id) && IsWaiting;
            case SwarmTask task:
                return (Put(task) || _nodeNetworks.Changed.Count > 0) && IsWaiting;
            default:
                return false;
        }
        return IsWaiting;
    }

    private bool IsWaiting => _waitingNetworks.Count + _waitingServices.Count + _waitingTasks.Count + _nodeNetworks.Changed.Count > 0;

    /// <summary>
    /// Allocates everything that is possible now, and reserves it immediately. The results must be written in this order: networks,
    /// services, tasks, nodes. See <see cref="TakeBack"/>.
    /// </summary>
    public List<Allocation> Decide()
    {
        _addresses.Exhausted.Clear();
        var result = new List<Allocation>();
        var refusals = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (Network network in _waitingNetworks.Values.ToList())
        {
            if (_networks.Allocate(network, out string? error) is { } allocated)
            {
                _waitingNetworks.Remove(network.Id);
                result.Add(new NetworkAllocation(network, allocated));
            }
            else
            {
                refusals[network.Id] = $"network {network.Spec.Annotations.Name}: {error}";
            }
        }
        foreach (Service service in _waitingServices.Values.ToList())
        {
            if (_rules.Allocate(service, refusals, out string? error) is { } allocation)
            {
                _waitingServices.Remove(service.Id);
                result.Add(allocation);
            }
            else
            {
                // Its tasks still use what it was assigned before.
                Put(service);
                refusals[service.Id] = error!;
            }
        }
        foreach (SwarmTask task in _waitingTasks.Values.ToList())
        {
            if (_rules.Allocate(task, refusals) is { } allocation)
            {
                if (allocation is TaskAllocation)
                {
                    _waitingTasks.Remove(task.Id);
                }
                result.Add(allocation);
            }
        }
        foreach ((Node node, HashSet<string> wanted) in _nodeNetworks.TakeChanged())
        {
            if (_rules.Allocate(node, wanted) is { } allocation)
            {
                result.Add(allocation);
            }
        }
        return result;
    }

    /// <summary>
    /// Releases what an allocation has reserved, because it was not written: its object has changed meanwhile. The object waits for another
    /// allocation.
    /// </summary>
    public void TakeBack(Allocation allocation)
    {
        switch (allocation)
        {
            case NetworkAllocation a:
                _networks.Free(a.Seen.Id);
                Put(a.Seen);
                break;
            case ServiceAllocation a:
                Put(a.Seen);
                break;
            case NodeAllocation a:
                Put(a.Seen);
                break;
            case TaskAllocation a:
                _addresses.Free(a.Seen.Id);
                Put(a.Seen);
                break;
        }
    }

    private void Put(Network network)
    {
        _waitingNetworks.Remove(network.Id);
        if (NetworkTable.IsAllocated(network))
        {
            _networks.Hold(network);
        }
        else
        {
            _waitingNetworks[network.Id] = network;
        }
    }

    private void Put(Service service)
    {
        _services[service.Id] = service;
        PublishedPorts.Hold(_ports, service);
        _addresses.Free(service.Id);
        foreach (Endpoint.Types.VirtualIP vip in service.Endpoint?.VirtualIps ?? [])
        {
            _addresses.Hold(service.Id, vip.NetworkId, vip.Addr);
        }
        _waitingServices.Remove(service.Id);
        if (!_rules.IsAllocated(service))
        {
            _waitingServices[service.Id] = service;
        }
        else
        {
            _addresses.Exhausted.Remove(service.Id);
        }
    }

    private void Put(Node node)
    {
        _nodeNetworks.Put(node);
        _networks.Nodes.Put(node);
        _addresses.Free(node.Id);
        foreach (NetworkAttachment attachment in node.Attachments)
        {
            foreach (string address in attachment.Addresses)
            {
                _addresses.Hold(node.Id, attachment.Network?.Id ?? "", address);
            }
        }
    }

    private bool Put(SwarmTask task)
    {
        TaskState state = task.Status?.State ?? TaskState.New;
        _waitingTasks.Remove(task.Id);
        if (state == TaskState.New)
        {
            _waitingTasks[task.Id] = task;
            return true;
        }
        if (state > TaskState.Running)
        {
            _addresses.Exhausted.Remove(task.Id);
            _nodeNetworks.RemoveTask(task.Id);
            return _addresses.Free(task.Id);
        }
        if (state >= TaskState.Assigned)
        {
            _nodeNetworks.Put(task);
        }
        if (!_addresses.Has(task.Id))
        {
            _addresses.Hold(task);
        }
        return false;
    }
}
