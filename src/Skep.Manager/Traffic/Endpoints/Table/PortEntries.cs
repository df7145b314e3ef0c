using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Manager.Endpoints.Table;

/// <summary>Maintains the entries of published ports, and the number of serving tasks behind each port on each node.</summary>
internal sealed class PortEntries(Topics topics)
{
    private readonly Dictionary<string, Publisher> _publishers = new(StringComparer.Ordinal);
    private readonly Dictionary<IngressPort, string> _owners = [];
    private readonly Counts<IngressPort> _claimants = new();
    private readonly Counts<(string ServiceId, IngressPort Port)> _serving = new();

    /// <summary>Adds or replaces a service, or removes it if it is null.</summary>
    public void SetService(string id, Service? service, bool hasIPv6)
    {
        IngressPort[] before = _publishers.Remove(id, out Publisher? old) ? old.Ports : [];
        IngressPort[] ports = SkepLabels.Of(service)[SkepLabels.Ingress] is null ? [] : IngressPort.Of(service!.Endpoint);
        if (ports.Length > 0)
        {
            _publishers[id] = new(service!, ports, hasIPv6);
        }
        foreach (IngressPort port in ports)
        {
            _claimants.Add(port, id);
        }
        foreach (IngressPort port in before)
        {
            _claimants.Remove(port, id);
        }
        foreach (IngressPort port in ports.Union(before))
        {
            Publish(port);
        }
    }

    /// <summary>Replaces one state of a task by the next. Either may be null.</summary>
    public void Replace(ActiveTask? old, ActiveTask? next)
    {
        (SwarmTask Task, IngressPort Port)[] added = ServedBy(next), removed = ServedBy(old);
        foreach ((SwarmTask task, IngressPort port) in added)
        {
            _serving.Add((task.ServiceId, port), task.NodeId);
        }
        foreach ((SwarmTask task, IngressPort port) in removed)
        {
            _serving.Remove((task.ServiceId, port), task.NodeId);
        }
        foreach ((SwarmTask task, IngressPort port) in added.Concat(removed))
        {
            Publish(port, task.NodeId);
        }
    }

    private static (SwarmTask, IngressPort)[] ServedBy(ActiveTask? active) =>
        active is { IsServing: true } ? [.. IngressPort.Of(active.Task.Endpoint).Select(port => (active.Task, port))] : [];

    private void Publish(IngressPort port)
    {
        // A service whose update cannot be allocated keeps its old ports in the store, although another service may have taken them.
        Publisher? owner = _claimants.Of(port).Select(id => _publishers[id])
            .OrderByDescending(static p => p.IsAllocated).ThenBy(static p => p.Service.Id, StringComparer.Ordinal).FirstOrDefault();
        topics.Set(topics.Ports, $"port/{port}", owner is null ? null : new() { Port = owner.EntryOf(port) });
        _owners.Remove(port, out string? before);
        if (owner is not null)
        {
            _owners[port] = owner.Service.Id;
        }
        if (before != owner?.Service.Id)
        {
            foreach (string nodeId in new[] { before, owner?.Service.Id }.OfType<string>().SelectMany(id => _serving.Of((id, port))))
            {
                Publish(port, nodeId);
            }
        }
    }

    private void Publish(IngressPort port, string nodeId)
    {
        int tasks = _owners.TryGetValue(port, out string? owner) ? _serving[(owner, port), nodeId] : 0;
        var entry = new PortNodeEntry { Port = port.Port, Udp = port.IsUdp, NodeId = nodeId, Tasks = (uint)tasks };
        topics.Set(topics.Ports, $"port/{port}/{nodeId}", tasks == 0 ? null : new() { PortNode = entry });
    }

    private sealed record Publisher(Service Service, IngressPort[] Ports, bool HasIPv6)
    {
        public bool IsAllocated { get; } = Equals(Service.Endpoint.Spec ?? new(), Service.Spec.Endpoint ?? new());

        public PortEntry EntryOf(IngressPort port) => new()
        {
            ServiceId = Service.Id,
            ServiceName = Service.Spec.Annotations.Name,
            Port = port.Port,
            Udp = port.IsUdp,
            Local = SkepLabels.Of(Service)[SkepLabels.Ingress] == SkepLabels.LocalIngress,
            Ipv6 = HasIPv6,
        };
    }
}
