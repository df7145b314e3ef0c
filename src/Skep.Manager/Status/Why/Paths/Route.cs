using System.Net;
using Skep.Api;
using Skep.V1;
using static Skep.Manager.Why.PathSteps;
using Outcome = Skep.V1.ConnectProbe.Types.Outcome;
using Result = Skep.V1.NetworkStep.Types.Result;

namespace Skep.Manager.Why;

/// <summary>Chooses the probes from a task to the addresses of a name, and decides the steps that depend on them. Pure.</summary>
/// <param name="port">0 for none.</param>
internal sealed class Route(PlacedTask source, Destination to, uint port)
{
    private const int MaxTasks = 8;
    private const int MaxVirtualIps = 4;

    // Probed if no port is given. Tasks rarely listen on it, and a refusal proves the tunnel.
    private const uint DiscardPort = 9;

    // The listener of the engine's DNS server, which is in every container.
    private static readonly IPAddress EngineDns = IPAddress.Parse("127.0.0.11");

    // One task of each node comes before any second one.
    private readonly PlacedTask[] _sample =
    [
        .. to.Tasks.Where(static t => t.IsServing).GroupBy(static t => t.Node.Id).SelectMany(static node => node.Index())
            .OrderBy(static t => t.Index).Take(MaxTasks).Select(static t => t.Item),
    ];

    private IEnumerable<PlacedTask> Peers => _sample.Where(t => t.Node.Id != source.Node.Id).DistinctBy(static t => t.Node.Id);

    private IEnumerable<string> VirtualIps => to.VirtualIps.Take(MaxVirtualIps);

    public NetworkProbeRequest Request() => new()
    {
        NodeIds = { Peers.Select(static t => t.Node.Id) },
        MaxMtu = to.MaxMtu,
        Port = port == 0 ? DiscardPort : port,
        Addresses = { port == 0 ? Peers.Select(static t => t.Address) : VirtualIps.Concat(_sample.Select(static t => t.Address)) },
    };

    public NetworkStep Tunnel(NetworkProbeResult probes)
    {
        if (!Peers.Any())
        {
            return Step("tunnel", Result.Skipped, $"all tasks are on {source.NodeName}");
        }

        // A node may ignore ICMP echo requests, so any response from its tasks also proves the tunnel.
        PlacedTask[] silent = [.. Peers.Where(t => TunnelTo(t, probes).PassingMtu == 0 && !HasResponded(t.Node.Id, probes))];
        if (silent is not [var peer, ..])
        {
            // The nodes reach each other, but that does not prove the path of a task whose addresses are wrong.
            if (UnreachableTask(probes) is { } impaired)
            {
                return Step(
                    "tunnel",
                    Result.Failed,
                    $"a task does not respond, and {impaired.NodeName} reports for {impaired.Name}: {impaired.Task.Status.Err}",
                    $"See swarmctl task why {impaired.Task.Id}");
            }
            return Step("tunnel", Result.Passed, $"{source.NodeName} reaches {List(Peers.Select(static t => t.NodeName))}");
        }
        if (Array.Find([source, peer], static t => DataPathLabels.EndpointOf(t.Node) is null) is { } without)
        {
            return Step(
                "tunnel",
                Result.Failed,
                $"{without.NodeName} has no data path: {ServiceNetworking.WhyNoDataPath(without.Node)}",
                $"See swarmctl node why {without.NodeName}");
        }
        if (TunnelTo(peer, probes).Error is { Length: > 0 } error)
        {
            return Step(
                "tunnel",
                Result.Failed,
                $"{source.NodeName} cannot send to {peer.NodeName}: {error}",
                $"See swarmctl node why {source.NodeName}");
        }
        if (EncryptionLabels.AppliedBy(source.Node).Phase >= EncryptionPhase.Send)
        {
            return WithoutWireGuard(peer, TunnelTo(peer, probes));
        }
        (IPEndPoint near, IPEndPoint far) = (DataPathLabels.EndpointOf(source.Node)!, DataPathLabels.EndpointOf(peer.Node)!);
        string others = silent.Length > 1 ? $", nor from {List(silent.Skip(1).Select(static t => t.NodeName))}" : "";
        return Step(
            "tunnel",
            Result.Failed,
            $"tunnel port blocked between {source.NodeName} and {peer.NodeName}: no reply from {far.Address}, UDP port {far.Port}{others}",
            $"Allow UDP from {near.Address} to {far} and from {far.Address} to {near}, in the firewalls of both machines and between "
            + "them. If an address is wrong, set --data-path-addr");
    }

    public NetworkStep Mtu(NetworkProbeResult probes)
    {
        (PlacedTask Peer, TunnelProbe Probe)[] measured =
            [.. Peers.Select(t => (Peer: t, Probe: TunnelTo(t, probes))).Where(static t => t.Probe.PassingMtu > 0)];
        if (measured.Length == 0)
        {
            return Step("mtu", Result.Skipped, Peers.Any() ? "the other nodes ignore ICMP echo requests" : "no tunnel is used");
        }
        (PlacedTask peer, TunnelProbe worst) = measured.MinBy(static t => t.Probe.PassingMtu);
        return worst.PassingMtu >= worst.Mtu
            ? Step("mtu", Result.Passed, $"packets of {worst.Mtu} bytes reach {List(measured.Select(static t => t.Peer.NodeName))}")
            : Step(
                "mtu",
                Result.Failed,
                $"MTU too small between {source.NodeName} and {peer.NodeName}: packets of up to {worst.PassingMtu} bytes pass, but "
                + $"tasks send up to {worst.Mtu}",
                $"Raise the MTU of the path between the machines to {worst.Mtu + worst.Overhead}, or recreate the network {to.Network} "
                + $"with --opt {Specs.OverlayNetworks.MtuOption}={worst.PassingMtu}");
    }

    /// <summary>The first task that refused the connection; null if none did, or no port was given.</summary>
    public PlacedTask? Refusing(NetworkProbeResult probes) =>
        port == 0 ? null : Array.Find(_sample, t => OutcomeOf(t.Address, probes) == Outcome.Refused);

    /// <param name="listeners">The listening sockets of the task that <see cref="Refusing"/> returns, as far as they are known.</param>
    public NetworkStep Port(NetworkProbeResult probes, IEnumerable<string> listeners)
    {
        if (port == 0)
        {
            return Step("port", Result.Skipped, "no port was given");
        }
        string TasksWith(Func<Outcome, bool> outcome) =>
            List(_sample.Where(t => outcome(OutcomeOf(t.Address, probes))).Select(static t => $"{t.Name} ({t.Address})"));
        if (Refusing(probes) is { } refusing)
        {
            return NotListening(TasksWith(static o => o == Outcome.Refused), refusing, listeners);
        }
        if (Array.Find(_sample, t => OutcomeOf(t.Address, probes) != Outcome.Connected) is { } silent)
        {
            return Step(
                "port",
                Result.Failed,
                $"no response on port {port} from {TasksWith(static o => o != Outcome.Connected)}",
                "Check that the application accepts connections, and that no firewall rule drops forwarded packets; see swarmctl node "
                + $"why {silent.NodeName}");
        }
        int serving = to.Tasks.Count(static t => t.IsServing);
        string tasks = serving > _sample.Length ? $"{_sample.Length} of {serving} tasks (a sample)" : UserText.Count(serving, "task");
        return VirtualIps.FirstOrDefault(ip => OutcomeOf(ip, probes) != Outcome.Connected) is { } failed
            ? Step(
                "port",
                Result.Failed,
                $"connected to {tasks} on port {port}, but not to the virtual IP {failed}",
                $"See swarmctl service why {to.Service} and swarmctl node why {source.NodeName}")
            : Step("port", Result.Passed, $"connected to {(VirtualIps.Any() ? "the virtual IP and " : "")}{tasks} on port {port}");
    }

    private NetworkStep WithoutWireGuard(PlacedTask peer, TunnelProbe probe)
    {
        if (Array.Find([source, peer], static t => EncryptionLabels.OfferOf(t.Node) is null) is { } unable)
        {
            return Step(
                "tunnel", Result.Failed, $"traffic is encrypted, and {unable.NodeName} cannot encrypt", "See swarmctl cluster status");
        }
        return Step(
            "tunnel",
            Result.Failed,
            $"WireGuard does not connect {source.NodeName} and {peer.NodeName}{(probe.Handshake.Length > 0 ? ": " : "")}{probe.Handshake}",
            $"Allow UDP to port {EncryptionLabels.OfferOf(peer.Node)!.Port} of {peer.NodeName} and to port "
            + $"{EncryptionLabels.OfferOf(source.Node)!.Port} of {source.NodeName}. If both are behind NAT, forward the port of one");
    }

    private NetworkStep NotListening(string tasks, PlacedTask first, IEnumerable<string> listeners)
    {
        IPEndPoint[] sockets =
        [
            .. listeners.Select(static text => IPEndPoint.TryParse(text, out IPEndPoint? socket) ? socket : null).OfType<IPEndPoint>()
                .Where(static socket => !socket.Address.Equals(EngineDns)),
        ];
        string Addresses(IEnumerable<IPEndPoint> some) => List(some.Select(static socket => socket.ToString()));
        (string hint, string fix) = sockets.Any(s => s.Port == port)
            ? ($"; {first.Name} listens only on {Addresses(sockets.Where(s => s.Port == port))}", "Make the application listen on 0.0.0.0")
            : sockets.Length > 0
            ? ($"; {first.Name} listens on {Addresses(sockets)}", "Use the port inside the container, not the published port")
            : ("", $"Check the port, and see swarmctl task logs {first.Task.Id}");
        return Step("port", Result.Failed, $"nothing listening on port {port} of {tasks}{hint}", fix);
    }

    // Of the two ends of a connection that got no response, the one whose container differs from its task.
    private PlacedTask? UnreachableTask(NetworkProbeResult probes) => (port == 0 ? Peers : _sample)
        .Where(peer => peer.Node.Id != source.Node.Id && OutcomeOf(peer.Address, probes) is not (Outcome.Connected or Outcome.Refused))
        .SelectMany(peer => (PlacedTask[])[source, peer])
        .FirstOrDefault(static t => TaskReplacement.IsAdvisedIn(t.Task.Status.Err) && !TaskErrors.IsAboutMount(t.Task.Status.Err));

    private bool HasResponded(string nodeId, NetworkProbeResult probes) =>
        _sample.Any(t => t.Node.Id == nodeId && OutcomeOf(t.Address, probes) is Outcome.Connected or Outcome.Refused);

    private static TunnelProbe TunnelTo(PlacedTask peer, NetworkProbeResult probes) =>
        probes.Tunnels.FirstOrDefault(t => t.NodeId == peer.Node.Id) ?? new();

    private static Outcome OutcomeOf(string address, NetworkProbeResult probes) =>
        probes.Connections.FirstOrDefault(c => c.Address == address)?.Outcome ?? Outcome.TimedOut;
}
