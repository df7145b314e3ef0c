using System.Net;
using Docker.Swarmkit.V1;
using Skep.Identity.Files;
using Skep.Linux;
using Skep.Networking.Model;
using Skep.Node.Addresses;
using Skep.Node.DataPaths;
using Skep.Node.Preflight.Facts;
using Skep.Node.Services;
using Skep.Node.StateFiles;

namespace Skep.Node.Preflight;

/// <summary>Facts that several checks share, gathered once per run.</summary>
internal sealed class PreflightFacts
{
    private readonly Lazy<StateFacts> _state;
    private readonly Lazy<Task<ManagerResponse>> _manager;
    private readonly Lazy<Task<DataPathState>> _dataPath;
    private readonly Lazy<Task<EngineResponse>> _engine;

    /// <param name="ct">Cancelled at the end of the run.</param>
    public PreflightFacts(NodeOptions options, CancellationToken ct)
    {
        Options = options;
        _state = new(() => StateProbe.Read(options.StateDirectory));
        _manager = new(() => ProbeManagerAsync(ct));
        _engine = new(() => EngineProbe.ProbeAsync(options.EngineSocket(), ct));
        _dataPath = new(
            async () => DataPathChoice.Choose(await DataPathProbe.ReadAsync(options, Part == NodePart.Manager, OtherManagers(), null, ct)));
    }

    /// <summary>Whether the machine has the node's WireGuard link.</summary>
    public static bool IsEncrypting => MachineInterfaces.List().Any(static link => link.Name == Reserved.WireGuardLink);

    /// <summary>The data path that the node would choose.</summary>
    public Task<DataPathState> DataPath => _dataPath.Value;

    public Task<EngineResponse> Engine => _engine.Value;

    public NodeOptions Options { get; }

    /// <summary>The content of the state directory.</summary>
    public StateFacts State => _state.Value;

    /// <summary>The response of the manager to join, or of one that the node already knows.</summary>
    public Task<ManagerResponse> Manager => _manager.Value;

    /// <exception cref="NodeStartException">The flag is invalid.</exception>
    public IPEndPoint Listen => ListenAddress.Parse(Options.RemoteApi, "--listen-remote-api");

    /// <summary>All ports that the flags enable, with the processes that already use them.</summary>
    /// <exception cref="NodeStartException">A flag is invalid.</exception>
    public IReadOnlyList<WantedPort> Ports()
    {
        List<WantedPort> ports = [.. Listeners().Select(port => Port(port.Flag, port.Address, port.IsForManagersOnly))];
        if (Options.MetricsAddress is { } metrics)
        {
            ports.Add(Port("--listen-metrics", ListenAddress.Parse(metrics, "--listen-metrics")));
        }
        return ports;
    }

    /// <summary>The ports that other machines connect to over IPv4.</summary>
    public List<InboundPort> InboundPorts(DataPath? path)
    {
        List<MachineLink> links = DataPathProbe.Links().FindAll(static link => !link.IsLoopback && !LinkNames.IsForContainers(link.Name));
        bool Serves(MachineLink link, IPAddress address) =>
            ListenAddress.IsWildcard(address) || (!address.IsIPv6() && link.Addresses.Contains(address));
        List<InboundPort> ports =
        [
            .. from port in Listeners()
               where !port.IsForManagersOnly || Part != NodePart.Worker
               let names = links.Where(link => Serves(link, port.Address.Address)).Select(static link => link.Name).ToList()
               where names.Count > 0
               select new InboundPort(port.Flag, port.Address.Port, "tcp", names),
        ];
        if (path is { IsIPv6: false })
        {
            // After a boot, the checks run before the link exists.
            bool willEncrypt = State.Member is { } member
                && Networking.NodeNetwork.HasSavedEncryption(Path.Combine(Options.StateDirectory, "worker"), member.NodeId);
            ports.Add(IsEncrypting || willEncrypt
                ? new("--wireguard-port", Options.WireGuardPort, "udp", [path.Uplink])
                : new("--data-path-port", path.Port, "udp", [path.Uplink]));
        }
        return ports;
    }

    /// <summary>The process that listens on a local address; null if there is none.</summary>
    public PortHolder? HolderOf(IPEndPoint listen) =>
        PortHolders.Find(listen, Path.Combine(RealPath.Of(Options.StateDirectory), StateLock.FileName)) is { } holder
            // Only its user and root see what a process has open.
            ? holder with { MayBeThisNode = holder.Program is null && !State.IsReadable }
            : null;

    /// <summary>The node's role, as far as it is known. A join token does not reveal it.</summary>
    public NodePart Part => State.Member switch
    {
        { Role: NodeRole.Manager } => NodePart.Manager,
        { } => NodePart.Worker,
        null => Options.JoinAddress is null ? NodePart.Manager : NodePart.Either,
    };

    /// <summary>The addresses of the other managers that the node knows, or else the one to join.</summary>
    public IReadOnlyList<string> OtherManagers()
    {
        string[] known = State.Member is { } member
            ? [.. KnownManagers.Load(new(Options.StateDirectory)).Where(m => m.NodeId != member.NodeId).Select(m => m.Address)]
            : [];
        return known.Length == 0 && Options.JoinAddress is { } join ? [join] : known;
    }

    private IEnumerable<ServicePort> Listeners() =>
        NodeServices.Ports(Options.ServiceFlags).Prepend(new("--listen-remote-api", Listen, IsForManagersOnly: true));

    private WantedPort Port(string flag, IPEndPoint listen, bool byManagersOnly = false) =>
        new(flag, listen, byManagersOnly, HolderOf(listen));

    private async Task<ManagerResponse> ProbeManagerAsync(CancellationToken ct)
    {
        try
        {
            return ManagerToProbe() is { } address
                ? await ManagerProbe.ProbeAsync(address, TimeProvider.System, ct)
                : new ManagerResponse(ManagerResponseKind.NotProbed);
        }
        catch (FormatException e)
        {
            throw new NodeStartException($"--join-addr: {e.Message}", e);
        }
    }

    private string? ManagerToProbe()
    {
        if (State.Member is not { } member)
        {
            return Options.JoinAddress;
        }
        return KnownManagers.Load(new StateDirectory(Options.StateDirectory)).FirstOrDefault(m => m.NodeId != member.NodeId)?.Address;
    }
}

/// <summary>The expected role of a node.</summary>
internal enum NodePart
{
    Manager,
    Worker,

    /// <summary>It joins, and its token decides.</summary>
    Either,
}
