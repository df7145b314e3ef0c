using Skep.Networking.Model;
using Skep.V1;

namespace Skep.Networking.Wanted;

/// <summary>
/// Computes what the kernel should contain. The state consists of parts, such as one service or one peer, and an input recomputes only the
/// parts that depend on it. Pure.
/// </summary>
internal sealed class WantedState(string nodeId)
{
    private readonly Dictionary<Part, (HashSet<KernelObject> Objects, Slots? Slots)> _parts = [];
    private HashSet<Part> _dirty = [];
    private HashSet<PortKey> _changedPorts = [];

    private enum Kind
    {
        Host,
        Node,
        LocalTask,
        Task,
        Service,
        Port,
        Routes,
    }

    /// <summary>The inputs. Change them only through this class.</summary>
    public NodeView View { get; } = new(nodeId);

    /// <summary>The result as of the last <see cref="Commit"/>.</summary>
    public Claims Objects { get; } = new();

    public void SetDataPath(DataPath? path, EncryptionPhase encryption = EncryptionPhase.Off)
    {
        (View.Path, View.Encryption) = (path, encryption);
        InvalidateAll();
    }

    public void SetHost(HostFacts host)
    {
        HostFacts old = View.Host;
        View.Host = host;
        if (old.HasIPv6 != host.HasIPv6 || (View.Path is { } path && old.Has(path.Address) != host.Has(path.Address)))
        {
            InvalidateAll();
        }
        if (!old.Addresses.SequenceEqual(host.Addresses))
        {
            _dirty.Add(new(Kind.Host));
        }
        if (!old.Listeners.SetEquals(host.Listeners) || !old.Addresses.SequenceEqual(host.Addresses))
        {
            InvalidatePorts(View.LocalTasksOfPort.Keys);
            _dirty.Add(new(Kind.Routes));
        }
    }

    public void SetConflict(PortKey port, bool hasConflict)
    {
        if (hasConflict ? View.Conflicts.Add(port) : View.Conflicts.Remove(port))
        {
            _dirty.Add(new(Kind.Port, Port: port));
        }
    }

    /// <summary>Applies a change of the endpoint table.</summary>
    public void Change(EndpointEntry? before, EndpointEntry? after)
    {
        bool hadTransit6 = View.HasTransit6;
        foreach ((EndpointEntry? entry, bool isPresent) in (ReadOnlySpan<(EndpointEntry?, bool)>)[(before, false), (after, true)])
        {
            if (entry is not null)
            {
                View.Set(entry, isPresent);
                Invalidate(entry);
            }
        }
        if (View.HasTransit6 != hadTransit6)
        {
            InvalidateAll();
        }
    }

    /// <summary>Adds or replaces a local task; null removes it.</summary>
    public void SetTask(string id, LocalTask? task)
    {
        LocalTask? old = View.LocalTasks.GetValueOrDefault(id);
        string[] networks = [.. View.LocalNetworks.Keys];
        foreach ((LocalTask? version, bool isPresent) in (ReadOnlySpan<(LocalTask?, bool)>)[(old, false), (task, true)])
        {
            if (version is not null)
            {
                View.Set(version, isPresent);
                InvalidatePorts(version.Ingress.Keys);
            }
        }
        _dirty.Add(new(Kind.LocalTask, id));
        if (View.LocalRouteTasks.ContainsKey(id))
        {
            _dirty.Add(new(Kind.Routes));
        }
        foreach (EndpointEntry entry in View.EntriesOfTask.Of(id))
        {
            Invalidate(entry.Task);
        }
        if (networks.Length != View.LocalNetworks.Count || !networks.All(View.LocalNetworks.ContainsKey))
        {
            InvalidateOverlays();
        }
    }

    /// <summary>Returns the ports whose <see cref="PortPlan"/> may have changed since the last call.</summary>
    public HashSet<PortKey> TakeChangedPorts()
    {
        (HashSet<PortKey> ports, _changedPorts) = (_changedPorts, []);
        return ports;
    }

    /// <summary>Updates <see cref="Objects"/>, and returns the difference.</summary>
    public Changes Commit()
    {
        foreach (Part part in _dirty)
        {
            _parts.Remove(part, out (HashSet<KernelObject> Objects, Slots? Slots) before);
            var slots = new Slots(before.Slots);
            HashSet<KernelObject> objects = View.Path is { } path ? [.. Plan(part, path, slots)] : [];
            Objects.Replace(before.Objects ?? [], objects);
            if (objects.Count > 0)
            {
                _parts[part] = (objects, slots.Complete());
            }
        }
        _dirty = [];
        return Objects.Commit();
    }

    private IEnumerable<KernelObject> Plan(Part part, DataPath path, Slots slots) => part.Kind switch
    {
        Kind.Host => TransitPlan.OfHost(View, path).Concat(UplinkPlan.OfHost(View, path)),
        Kind.Node => TransitPlan.OfNode(View, part.Id),
        Kind.LocalTask => OverlayPlan.OfLocalTask(View, path, part.Id),
        Kind.Task => OverlayPlan.OfTask(View, part.Id),
        Kind.Service => OverlayPlan.OfService(View, (part.Network, part.Id), slots),
        Kind.Routes => RoutePlan.OfLocalTasks(View),
        _ => new PortPlan(View, part.Port).Objects(slots).Concat(UplinkPlan.OfPort(View, part.Port)),
    };

    private void Invalidate(EndpointEntry entry)
    {
        switch (entry)
        {
            case { Node.NodeId: var id }:
                _dirty.Add(new(Kind.Node, id));
                foreach (TaskEntry task in View.TasksOfNode.Of(id))
                {
                    Invalidate(task);
                }
                InvalidatePorts(View.PortsOfNode.Of(id));
                break;
            case { Service: { } service }:
                _dirty.Add(new(Kind.Service, service.ServiceId, service.NetworkId));
                break;
            case { Task: { } task }:
                Invalidate(task);
                break;
            case { Port: { } port }:
                InvalidatePorts([NodeView.KeyOf(port)]);
                break;
            case { PortNode: { } node }:
                InvalidatePorts([NodeView.KeyOf(node)]);
                break;
            case { RouteTask.NodeId: var id }:
                _dirty.Add(id == View.NodeId ? new(Kind.Routes) : new(Kind.Node, id));
                break;
        }
    }

    private void Invalidate(TaskEntry task)
    {
        _dirty.Add(new(Kind.Task, task.TaskId));
        _dirty.Add(new(Kind.Service, task.ServiceId, task.NetworkId));
    }

    private void InvalidatePorts(IEnumerable<PortKey> ports)
    {
        foreach (PortKey port in ports)
        {
            _dirty.Add(new(Kind.Port, Port: port));
            _changedPorts.Add(port);
        }
    }

    private void InvalidateOverlays()
    {
        _dirty.UnionWith(View.EntriesOfTask.Keys.Select(static id => new Part(Kind.Task, id)));
        _dirty.UnionWith(View.Services.Keys.Select(static key => new Part(Kind.Service, key.Service, key.Network)));
    }

    private void InvalidateAll()
    {
        _dirty.Add(new(Kind.Host));
        _dirty.Add(new(Kind.Routes));
        _dirty.UnionWith(View.Nodes.Keys.Select(static id => new Part(Kind.Node, id)));
        _dirty.UnionWith(View.LocalTasks.Keys.Select(static id => new Part(Kind.LocalTask, id)));
        InvalidateOverlays();
        InvalidatePorts(View.Ports.Keys.Concat(View.LocalTasksOfPort.Keys));
    }

    private readonly record struct Part(Kind Kind, string Id = "", string Network = "", PortKey Port = default);
}
