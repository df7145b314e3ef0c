using System.Net;
using Docker.Swarmkit.V1;
using Skep.Identity.Files;
using Skep.Linux;
using Skep.Node.Addresses;
using Skep.Node.Preflight.Facts;
using Skep.Node.Services;
using Skep.Node.StateFiles;

namespace Skep.Node.Preflight;

/// <summary>What several checks of one run want to know, found out once.</summary>
internal sealed class PreflightFacts
{
    private readonly Lazy<StateFacts> _state;
    private readonly Lazy<Task<ManagerAnswer>> _manager;

    /// <param name="options">How the node is to run.</param>
    /// <param name="ct">Cancelled at the end of the run.</param>
    public PreflightFacts(NodeOptions options, CancellationToken ct)
    {
        Options = options;
        _state = new(() => StateProbe.Read(options.StateDirectory));
        _manager = new(() => AskManagerAsync(ct));
    }

    public NodeOptions Options { get; }

    /// <summary>What the state directory says.</summary>
    public StateFacts State => _state.Value;

    /// <summary>The manager that is joined, or one that the node knows already.</summary>
    public Task<ManagerAnswer> Manager => _manager.Value;

    /// <exception cref="NodeStartException">The flag is no address.</exception>
    public IPEndPoint Listen => ListenAddress.Parse(Options.RemoteApi, "--listen-remote-api");

    /// <summary>All ports that the flags ask for, with who has them already.</summary>
    /// <exception cref="NodeStartException">A flag is no address.</exception>
    public IReadOnlyList<WantedPort> Ports()
    {
        List<WantedPort> ports =
        [
            Port("--listen-remote-api", Listen, byManagersOnly: true),
            .. NodeServices.Ports(Options.ServiceFlags).Select(port => Port(port.Flag, port.Address, port.IsForManagersOnly)),
        ];
        if (Options.MetricsAddress is { } metrics)
        {
            ports.Add(Port("--listen-metrics", ListenAddress.Parse(metrics, "--listen-metrics")));
        }
        return ports;
    }

    /// <summary>Who listens at an address of this machine; null for nobody.</summary>
    public PortHolder? HolderOf(IPEndPoint listen) =>
        PortHolders.Find(listen, Path.Combine(RealPath.Of(Options.StateDirectory), StateLock.FileName)) is { } holder
            // Only its user and root see what a process has open.
            ? holder with { MayBeThisNode = holder.Program is null && !State.IsReadable }
            : null;

    /// <summary>What the node is in its cluster, as far as that is known: a token does not tell.</summary>
    public NodePart Part => State.Member switch
    {
        { Role: NodeRole.Manager } => NodePart.Manager,
        { } => NodePart.Worker,
        null => Options.JoinAddress is null ? NodePart.Manager : NodePart.Either,
    };

    private WantedPort Port(string flag, IPEndPoint listen, bool byManagersOnly = false) =>
        new(flag, listen, byManagersOnly, HolderOf(listen));

    private async Task<ManagerAnswer> AskManagerAsync(CancellationToken ct)
    {
        try
        {
            return ManagerToAsk() is { } address
                ? await ManagerProbe.AskAsync(address, TimeProvider.System, ct)
                : new ManagerAnswer(ManagerAnswerKind.NotAsked);
        }
        catch (FormatException e)
        {
            throw new NodeStartException($"--join-addr: {e.Message}", e);
        }
    }

    private string? ManagerToAsk()
    {
        if (State.Member is not { } member)
        {
            return Options.JoinAddress;
        }
        return KnownManagers.Load(new StateDirectory(Options.StateDirectory)).FirstOrDefault(m => m.NodeId != member.NodeId)?.Address;
    }
}

/// <summary>What a node is to be.</summary>
internal enum NodePart
{
    Manager,
    Worker,

    /// <summary>It joins, and its token decides.</summary>
    Either,
}
