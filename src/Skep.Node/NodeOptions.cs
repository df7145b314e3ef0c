using System.CommandLine;
using Skep.Networking.Model;
using Skep.Node.Services;

namespace Skep.Node;

/// <summary>A node's configuration, from swarmd's flags.</summary>
public sealed record NodeOptions
{
    /// <summary>Where <c>swarmd install</c> puts the socket of the Engine API.</summary>
    public const string UsualEngineApiSocket = "/var/run/swarmd-docker.sock";

    public required string StateDirectory { get; init; }

    /// <summary>The host name that the node reports.</summary>
    public string Hostname { get; init; } = Environment.MachineName;

    /// <summary>Path of the control socket, which managers listen on.</summary>
    public string ControlSocket { get; init; } = "/var/run/swarmd.sock";

    /// <summary>A system group that may also use the control socket; null for none.</summary>
    public string? ControlGroup { get; init; }

    /// <summary>Path of the socket that serves Docker's Engine API; null for none.</summary>
    public string? EngineApiSocket { get; init; }

    /// <summary>Where a manager listens for nodes, host:port.</summary>
    public string RemoteApi { get; init; } = "0.0.0.0:4242";

    /// <summary>The advertised host:port; null gives each node the address that it connected to.</summary>
    public string? AdvertisedRemoteApi { get; init; }

    /// <summary>The address or interface of the node's tunnels, or <c>none</c>; null detects it.</summary>
    public string? DataPathAddress { get; init; }

    /// <summary>The UDP port of the node's tunnels.</summary>
    public int DataPathPort { get; init; } = DataPath.DefaultPort;

    /// <summary>The UDP port of WireGuard, which carries the tunnels while the cluster encrypts its traffic.</summary>
    public int WireGuardPort { get; init; } = DataPath.DefaultWireGuardPort;

    /// <summary>A manager of the cluster to join; null bootstraps a cluster, or continues with the one in the state directory.</summary>
    public string? JoinAddress { get; init; }

    public string? JoinToken { get; init; }

    /// <summary>The container engine's address; if it does not respond, the node runs processes only.</summary>
    public string EngineAddress { get; init; } = "unix:///var/run/docker.sock";

    /// <summary>User-defined resources, kind=count or kind=name, separated by commas.</summary>
    public string GenericResources { get; init; } = "";

    /// <summary>Opens a locked manager's key file: SWMKEY-1-….</summary>
    public string? UnlockKey { get; init; }

    /// <summary>Locks the key file of a new cluster's managers.</summary>
    public bool Autolock { get; init; }

    /// <summary>The IPv4 pools for a new cluster's subnets; empty for 10.0.0.0/8.</summary>
    public IReadOnlyList<string> DefaultAddressPools { get; init; } = [];

    /// <summary>Prefix length of those subnets; null for 24.</summary>
    public uint? DefaultAddressPoolMaskLength { get; init; }

    /// <summary>Whether the other managers are permanently lost, and this one must continue alone.</summary>
    public bool ForceNewCluster { get; init; }

    /// <summary>A backup to bootstrap a cluster from; null for none.</summary>
    public string? RestoreFrom { get; init; }

    /// <summary>A file with the backup's passphrase.</summary>
    public string? RestorePassphraseFile { get; init; }

    /// <summary>Whether to restore as a new cluster, with a new ID, CA and tokens, and no nodes.</summary>
    public bool RestoreAsNew { get; init; }

    /// <summary>Whether process tasks may run as root here.</summary>
    public bool AllowRootTasks { get; init; }

    /// <summary>The host options that containers may have on this node, each value a comma-separated list.</summary>
    public IReadOnlyList<string> AllowHostAccess { get; init; } = [];

    /// <summary>The socket at which a data plane of this machine may listen; null looks for none.</summary>
    public string? DataPlaneSocket { get; init; }

    /// <summary>The addresses at which that data plane balances published ports; with none, the node never changes its table.</summary>
    public IReadOnlyList<string> DataPlaneAddresses { get; init; } = [];

    /// <summary>How it balances them, <c>dsr</c> or <c>nat</c>; null for <c>dsr</c>.</summary>
    public string? DataPlaneMode { get; init; }

    /// <summary>The URL to which metrics are sent by OTLP; null sends none.</summary>
    public Uri? OtlpEndpoint { get; init; }

    /// <summary>Whether the logs of tasks are sent to that collector too.</summary>
    public bool ExportsLogs { get; init; }

    public Agent.Logs.LogRetention LogRetention { get; init; } = Agent.Logs.LogRetention.Default;

    /// <summary>Where metrics are served, host:port; null serves none.</summary>
    public string? MetricsAddress { get; init; }

    /// <summary>The names of the preflight checks to skip.</summary>
    public IReadOnlyList<string> IgnoredChecks { get; init; } = [];

    /// <summary>The command line, in which each service finds its own flags.</summary>
    public ParseResult ServiceFlags { get; init; } = NodeServices.Parse();

    /// <summary>Returns whether a person runs the daemon in a terminal, and so expects nothing to listen once it has stopped.</summary>
    public Func<bool> IsInteractive { get; init; } = static () => true;

    /// <summary>Returns whether the daemon is being stopped because its machine shuts down. The tasks then stop, too.</summary>
    public Func<bool> IsMachineStopping { get; init; } = static () => false;

    /// <summary>The path in <see cref="EngineAddress"/>.</summary>
    /// <exception cref="NodeStartException">The address is not a Unix socket.</exception>
    internal string EngineSocket() => EngineAddress.Split("://", 2) is ["unix", { Length: > 0 } path]
        ? path
        : throw new NodeStartException(
            $"--engine-addr {EngineAddress}: expected the engine's unix socket, for example unix:///var/run/docker.sock");
}
