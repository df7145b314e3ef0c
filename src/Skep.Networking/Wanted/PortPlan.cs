using System.Net;
using Skep.Networking.Model;
using Skep.V1;

namespace Skep.Networking.Wanted;

/// <summary>The wanted state of one published port: what the kernel translates, and what the relay forwards. Pure.</summary>
internal sealed class PortPlan
{
    // More than the tasks that a node can run. It bounds the slots that a wrong entry can cause.
    private const uint MaxWeight = 10_000;

    private readonly NodeView _view;
    private readonly PortKey _port;
    private readonly LocalTask[] _tasks;
    private readonly LocalTask[] _serving;
    private readonly (Peer Peer, uint Tasks)[] _peers;

    public PortPlan(NodeView view, PortKey port)
    {
        (_view, _port) = (view, port);
        Entry = view.Path is null ? null : view.Ports.GetValueOrDefault(port);
        _tasks = [.. view.LocalTasksOfPort.Of(port).Order(StringComparer.Ordinal).Select(id => view.LocalTasks[id])];
        _serving = [.. _tasks.Where(t => t.IsServing && (Entry is null || t.ServiceId == Entry.ServiceId))];
        _peers = Entry is not { Local: false } ? [] :
        [
            .. from node in view.NodesOfPort.Of(port)
               let peer = view.PeerOf(node.NodeId)
               where peer is not null
               select (peer, Math.Min(node.Tasks, MaxWeight)),
        ];
    }

    /// <summary>Null if the relay alone serves the port: the service lacks the label, or the node a data path.</summary>
    public PortEntry? Entry { get; }

    /// <summary>Whether this node responds on the port.</summary>
    public bool IsWanted => Entry is { Local: false } || _serving.Length > 0;

    /// <summary>Whether a local task listens on the published port itself, so that the relay must not.</summary>
    public bool IsHeldByTask => _tasks.Any(t => t.Holds(_port));

    public string ServiceId => Entry?.ServiceId ?? _serving.FirstOrDefault()?.ServiceId ?? "";

    public IEnumerable<string> ServingTaskIds => _serving.Select(static t => t.Id);

    /// <summary>Whether the plan depends on <see cref="HostFacts.Listeners"/>.</summary>
    public bool HasHostTask => Entry is not null && _serving.Any(static t => t.ListensOnHost);

    public IReadOnlyList<IPEndPoint> RelayBackends => _serving.Length > 0
        ? [.. _serving.Select(t => new IPEndPoint(RelayAddressOf(t), t.Ingress[_port]))]
        : [.. _peers.Select(p => new IPEndPoint(p.Peer.TransitAddress(ipv6: false), _port.Port))];

    public IEnumerable<KernelObject> Objects(Slots slots)
    {
        if (Entry is null || !IsWanted)
        {
            // The connections of a task that is stopping still need the rules.
            return Entry is not null && _tasks.Length > 0 ? [new Demand(IPv6: false)] : [];
        }

        // Otherwise the relay serves IPv6 clients, and the machine need not forward IPv6.
        bool ipv6 = _view.HasTransit6 && (Entry.Ipv6 || _view.Path!.IsIPv6);
        return
        [
            new Demand(IPv6: false), new Demand(ipv6),
            .. IPFamily.Both.Where(f => !f.IsIPv6 || _view.Host.HasIPv6).SelectMany(f => OfFamily(f, !f.IsIPv6 || ipv6, slots)),
        ];
    }

    private IEnumerable<KernelObject> OfFamily(IPFamily family, bool isForwarded, Slots slots)
    {
        // Peers' connections do not use this machine's port, so they reach the local tasks even during a conflict.
        KernelObject[] local = [.. LocalTasks(family, slots)];
        if (_view.Conflicts.Contains(_port))
        {
            return local;
        }

        // Connections to the relay are translated too, so that they have the mark which the host's firewall accepts.
        return isForwarded ? [.. local, .. Nodes(family, local.Length > 0, slots)] :
        [
            .. local.Length > 0 ? local : ToHost(family, _port.Port),
            new CapturedPort(_port, family.IsIPv6),
            new Element($"{_port.Protocol}_ports{family}", $"{_port.Port}", "goto local_tasks"),
        ];
    }

    private IEnumerable<KernelObject> Nodes(IPFamily family, bool hasLocal, Slots slots)
    {
        const string here = "";
        string protocol = _port.Protocol;
        List<string> nodes = slots.Arrange(
            $"nodes{family}",
            _peers.SelectMany(p => Enumerable.Repeat($"{p.Peer.TransitAddress(family.IsIPv6)}", (int)p.Tasks))
                .Concat(Enumerable.Repeat(here, hasLocal ? _serving.Length : 0)));
        Chain? pick = _peers.Length > 0 && nodes.Count > 0 ? Ruleset.PickNode(protocol, family, nodes.Count) : null;
        yield return new CapturedPort(_port, family.IsIPv6);
        yield return new Element(
            $"{protocol}_ports{family}", $"{_port.Port}", $"goto {pick?.Name ?? (hasLocal ? "local_tasks" : "no_backend")}");
        if (pick is not null)
        {
            yield return pick;
        }
        foreach ((int slot, string node) in nodes.Index().Where(static n => n.Item != here))
        {
            yield return new Element($"{protocol}_nodes{family}", Ruleset.Slot(_port.Port, slot), node);
        }
        foreach ((Peer peer, _) in _peers)
        {
            yield return new PortBackend(_port, new(peer.TransitAddress(family.IsIPv6), _port.Port));
        }
    }

    private IEnumerable<KernelObject> LocalTasks(IPFamily family, Slots slots)
    {
        string protocol = _port.Protocol;
        (bool IsOnHost, IPEndPoint At)[] targets =
        [
            .. from task in _serving
               let address = task.ListensOnHost ? BoundAddressOf(task, family) : AddressOf(task, family)
               where address is not null
               select (task.ListensOnHost, new IPEndPoint(address, task.Ingress[_port])),
        ];
        if (targets.Length > 0)
        {
            Chain pick = Ruleset.PickTask(protocol, family, targets.Length);
            List<string> tasks = slots.Arrange($"tasks{family}", targets.Select(static t => $"{t.At.Address} . {t.At.Port}"));
            return
            [
                pick, new Element($"{protocol}_local{family}", $"{_port.Port}", $"goto {pick.Name}"),
                .. tasks.Select((task, slot) => new Element($"{protocol}_tasks{family}", Ruleset.Slot(_port.Port, slot), task)),
                .. targets.Select(t => new PortBackend(_port, t.IsOnHost ? new(family.Any, t.At.Port) : t.At)),
            ];
        }
        return HostPort(family) is { } port ? ToHost(family, port) : [];
    }

    private KernelObject[] ToHost(IPFamily family, int port) =>
    [
        new Element($"{_port.Protocol}_local{family}", $"{_port.Port}", "goto host_task"),
        new Element($"{_port.Protocol}_host{family}", $"{_port.Port}", $"{port}"),
        new PortBackend(_port, new(family.Any, port)),
        .. _port.IsUdp ? [new Element(UdpResponses.Ports, $"{port}")] : Array.Empty<KernelObject>(),
    ];

    // The port of a process that listens on all addresses. Otherwise the relay's, which reaches the loopback and IPv4-only containers.
    private int? HostPort(IPFamily family) =>
        _serving.Where(static t => t.ListensOnHost).Select(t => t.Ingress[_port])
            .FirstOrDefault(target => _view.Host.ListensOnAll(_port with { Port = target }, family)) is > 0 and var direct
            ? direct
            : _serving.Length > 0 && !_view.Conflicts.Contains(_port) ? _port.Port : null;

    private IPAddress? BoundAddressOf(LocalTask process, IPFamily family) =>
        _view.Host.BoundAddress(_port with { Port = process.Ingress[_port] }, family);

    private IPAddress RelayAddressOf(LocalTask task) =>
        (task.ListensOnHost && !_view.Host.ListensOnAll(_port with { Port = task.Ingress[_port] }, new(IsIPv6: false))
            ? IPFamily.Both.Select(family => BoundAddressOf(task, family)).FirstOrDefault(static address => address is not null)
            : null) ?? task.Address!;

    private static IPAddress? AddressOf(LocalTask task, IPFamily family) =>
        IPFamily.Of(task.Address!) == family ? task.Address : family.IsIPv6 && task.Attachments is [var first, ..] ? first.IPv6 : null;
}
