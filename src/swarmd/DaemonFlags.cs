using System.CommandLine;
using System.Globalization;
using Skep.CommandLine;
using Skep.Node;
using Skep.Node.Agents;
using Skep.Node.Services;
using static Skep.Node.Flag;

namespace Swarmd;

/// <summary>The daemon's flags, except for those of the services, which declare their own.</summary>
internal static class DaemonFlags
{
    /// <summary>Where swarmctl looks for the control socket.</summary>
    public const string DefaultControlSocket = "/var/run/swarmd.sock";

    public static readonly Option<string> StateDir = FilePath("--state-dir", "State directory", "/var/lib/swarmd", "-d");
    public static readonly Option<string> Hostname = Text("--hostname", "Override reported agent hostname");
    public static readonly Option<string> ListenControlApi = FilePath(
        "--listen-control-api", "Listen socket for control API", DefaultControlSocket);
    public static readonly Option<string> ControlApiGroup = Text(
        "--control-api-group", "System group that may also use the control socket. Its members have full control of the cluster");
    public static readonly Option<string> ListenEngineApi = FilePath(
        "--listen-engine-api",
        "Listen socket for Docker's Engine API, for docker and other tools. It has the control socket's permissions");
    public static readonly Option<string> ListenRemoteApi = Text("--listen-remote-api", "Listen address for remote API", "0.0.0.0:4242");
    public static readonly Option<string> AdvertiseRemoteApi = Text("--advertise-remote-api", "Advertise address for remote API");
    public static readonly Option<string[]> IgnoreCheck = new("--ignore-check")
    {
        Description = "Skip a preflight check, by the name that swarmd preflight shows (repeatable)",
        HelpName = "string",
    };

    public static readonly Option<string> JoinAddr = Text("--join-addr", "Join cluster with a node at this address");
    public static readonly Option<string> JoinToken = Text("--join-token", "Specifies the secret token required to join the cluster");
    public static readonly Option<bool> Autolock = Switch(
        "--autolock", "Require an unlock key in order to start a manager once it's been stopped");
    public static readonly Option<string> UnlockKey = Text("--unlock-key", "Unlock this manager using this key");
    public static readonly Option<string[]> DefaultAddrPool = new("--default-addr-pool")
    {
        Description = "IPv4 pool for the subnets of a new cluster's networks, such as 10.20.0.0/16; repeatable (default 10.0.0.0/8)",
        HelpName = "ipNet",
    };
    public static readonly Option<int?> DefaultAddrPoolMaskLength = Count(
        "--default-addr-pool-mask-length", "Prefix length of the subnets allocated from the pools (default 24)");

    public static readonly Option<string> DataPathAddr = Text(
        "--data-path-addr",
        "Address or interface for the traffic of overlay networks and published ports between nodes, or none (default: the address "
        + "towards the managers)");
    public static readonly Option<int?> DataPathPort = Count("--data-path-port", "UDP port for that traffic (default 4789)");
    public static readonly Option<int?> WireGuardPort = Count("--wireguard-port", "UDP port for it while it is encrypted (default 4244)");

    public static readonly Option<string> EngineAddr = Text(
        "--engine-addr", "Address of engine instance of agent.", "unix:///var/run/docker.sock");
    public static readonly Option<bool> AllowRootTasks = Switch("--allow-root-tasks", "Allow process tasks to run as root on this node");
    public static readonly Option<string[]> AllowHostAccess = new("--allow-host-access")
    {
        Description = "Allow containers on this node to have privileged, devices or security-opt (comma-separated, or repeated)",
        HelpName = "strings",
    };
    public static readonly Option<string> GenericNodeResources = Text(
        "--generic-node-resources", "user defined resources (e.g. fpga=2,gpu=UUID1,gpu=UUID2,gpu=UUID3)");
    public static readonly Option<string> DataPlaneSocket = FilePath(
        "--dataplane-socket", "Socket of this machine's data plane, whose status the node reports", DataPlaneCommand.DefaultSocket);
    public static readonly Option<string[]> DataPlaneAddress = new("--dataplane-address")
    {
        Description = "Make this machine's data plane balance the cluster's published ports at this address (repeatable)",
        HelpName = "ip",
    };
    public static readonly Option<string> DataPlaneMode = Text(
        "--dataplane-mode", "How it forwards them: dsr, in which nodes respond to clients directly, or nat (default dsr)");

    public static readonly Option<string> ListenMetrics = Text("--listen-metrics", "Listen address for metrics");
    public static readonly Option<string> OtlpEndpoint = Text(
        "--otlp-endpoint", "Send metrics to this OpenTelemetry collector by OTLP over HTTP, such as http://127.0.0.1:4318");

    public static readonly Option<string> TaskLogRetention = Text(
        LogFlags.Age, "How long this node keeps the logs of its tasks: up to 30d, or 0 to delete them with their tasks (default 7d)");
    public static readonly Option<string> TaskLogSize = Text(
        LogFlags.Size, "How much space those logs may take, such as 20g (default 5 % of the state directory's disk, at most 10g)");
    public static readonly Option<bool> OtlpLogs = Switch(LogFlags.Export, "Also send those logs to the collector of --otlp-endpoint");

    public static readonly Option<bool> ForceNewCluster = Switch(
        "--force-new-cluster",
        "Force the creation of a new cluster from data directory: this manager becomes the only one, and the others are removed");
    public static readonly Option<string> Restore = Text(
        "--restore", "Bootstrap a single-manager cluster from a file written by swarmctl cluster backup. Needs an empty state directory");
    public static readonly Option<string> RestorePassphraseFile = Text(
        "--restore-passphrase-file", "File with the backup's passphrase. For a backup encrypted with the unlock key, use --unlock-key");
    public static readonly Option<bool> RestoreAsNew = Switch(
        "--restore-as-new", "Restore as a new cluster, with a new ID, root CA and join tokens, and no nodes");

    public static readonly Option<uint> ElectionTick = Ticks(
        "--election-tick", "Ignored: a follower starts an election after 0.5 to 1 s without a leader", 10);
    public static readonly Option<uint> HeartbeatTick = Ticks(
        "--heartbeat-tick", "Ignored: the leader sends several heartbeats per second", 1);

    // SwarmKit's flags that Skep does not support. They are parsed only to give a clear error.
    public static readonly Option<string> ExternalCa = new("--external-ca") { Hidden = true };
    public static readonly Option<string> ListenDebug = new("--listen-debug") { Hidden = true };

    public static readonly Option<bool> ShowVersion = Switch("--version", "Display the version and exit", "-v");
    public static readonly Option<string> LogLevelName = new("--log-level", "-l")
    {
        Description = "Log level (options \"debug\", \"info\", \"warn\", \"error\", \"fatal\", \"panic\")",
        HelpName = "string",
        DefaultValueFactory = _ => "info",
        Recursive = true,
    };
    public static readonly Option<string> Config = new("--config")
    {
        Description = "TOML file with flags, such as hostname = \"node-1\"; command-line flags override it",
        HelpName = "string",
        Recursive = true,
    };

    /// <summary>The flags that a configuration file can set.</summary>
    public static IEnumerable<Option> All => [.. Groups.SelectMany(static group => group.Flags), LogLevelName];

    private static IEnumerable<(string Title, IReadOnlyList<Option> Flags)> Groups =>
    [
        ("Node",
            [StateDir, Hostname, ListenControlApi, ControlApiGroup, ListenEngineApi, ListenRemoteApi, AdvertiseRemoteApi, IgnoreCheck]),
        ("Cluster", [JoinAddr, JoinToken, Autolock, UnlockKey, DefaultAddrPool, DefaultAddrPoolMaskLength]),
        ("Network", [DataPathAddr, DataPathPort, WireGuardPort, DataPlaneAddress, DataPlaneMode]),
        ("Runtime", [EngineAddr, AllowRootTasks, AllowHostAccess, GenericNodeResources, DataPlaneSocket]),
        .. NodeServices.FlagGroups,
        ("Metrics", [ListenMetrics, OtlpEndpoint]),
        ("Logs of Tasks", [TaskLogRetention, TaskLogSize, OtlpLogs]),
        ("Recovery", [ForceNewCluster, Restore, RestorePassphraseFile, RestoreAsNew]),
        ("SwarmKit Compatibility", [ElectionTick, HeartbeatTick, ExternalCa, ListenDebug]),
    ];

    /// <summary>Adds the flags that configure a node, under their headings.</summary>
    public static T WithNodeFlags<T>(this T command)
        where T : Command => Groups.Aggregate(command, static (c, group) => c.FlagGroup($"{group.Title} Flags", group.Flags));

    /// <exception cref="NodeStartException">One of SwarmKit's flags is set that Skep does not support.</exception>
    public static void RejectUnsupported(ParseResult parsed)
    {
        if (parsed.GetResult(ExternalCa) is not null)
        {
            throw new NodeStartException("--external-ca is not supported: the cluster's root CA signs all certificates; remove the flag");
        }
        if (parsed.GetResult(ListenDebug) is not null)
        {
            throw new NodeStartException("--listen-debug is not supported: swarmd has no Go runtime; use dotnet-trace and dotnet-counters");
        }
    }

    private static Option<uint> Ticks(string name, string description, uint value) => new(name)
    {
        Description = description,
        HelpName = "uint",
        DefaultValueFactory = _ => value,
        CustomParser = result =>
        {
            string text = result.Tokens[^1].Value;
            if (!uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out uint ticks))
            {
                result.AddError($"invalid argument \"{text}\" for {name}: expected a whole number of seconds");
            }
            return ticks;
        },
    };
}
