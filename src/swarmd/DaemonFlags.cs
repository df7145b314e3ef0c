using System.CommandLine;
using System.Globalization;
using Skep.Node.Services;
using static Skep.Node.Flag;

namespace Swarmd;

/// <summary>The daemon's flags: first SwarmKit's, then Skep's own, then those of the services, which declare them themselves.</summary>
internal static class DaemonFlags
{
    /// <summary>Where swarmctl looks for the control socket.</summary>
    public const string UsualControlSocket = "/var/run/swarmd.sock";

    public static readonly Option<string> AdvertiseRemoteApi = Text("--advertise-remote-api", "Advertise address for remote API");
    public static readonly Option<bool> Autolock = new("--autolock")
    {
        Description = "Require an unlock key in order to start a manager once it's been stopped",
    };
    public static readonly Option<string[]> DefaultAddrPool = new("--default-addr-pool")
    {
        Description = "IPv4 network, such as 10.20.0.0/16, from which a new cluster's networks take their subnets; can be given several "
            + "times (default 10.0.0.0/8)",
        HelpName = "ipNet",
    };
    public static readonly Option<int?> DefaultAddrPoolMaskLength = Count(
        "--default-addr-pool-mask-length", "Prefix length of those subnets (default 24)");
    public static readonly Option<uint> ElectionTick = Ticks(
        "--election-tick",
        "Defines the amount of ticks (in seconds) needed without a Leader to trigger a new election; accepted for compatibility and not "
        + "used: a follower of Skep starts an election after half a second to a second without a leader",
        10);
    public static readonly Option<string> EngineAddr = Text(
        "--engine-addr", "Address of engine instance of agent.", "unix:///var/run/docker.sock");
    public static readonly Option<string> ExternalCa = Text("--external-ca", "Specifications of one or more certificate signing endpoints");
    public static readonly Option<bool> ForceNewCluster = new("--force-new-cluster")
    {
        Description =
            "Force the creation of a new cluster from data directory: this manager becomes the only one, and the other managers are "
            + "removed from the cluster",
    };
    public static readonly Option<string> GenericNodeResources = Text(
        "--generic-node-resources", "user defined resources (e.g. fpga=2,gpu=UUID1,gpu=UUID2,gpu=UUID3)");
    public static readonly Option<uint> HeartbeatTick = Ticks(
        "--heartbeat-tick",
        "Defines the heartbeat interval (in seconds) for raft member health-check; accepted for compatibility and not used: a leader of "
        + "Skep sends several heartbeats a second",
        1);
    public static readonly Option<string> Hostname = Text("--hostname", "Override reported agent hostname");
    public static readonly Option<string> JoinAddr = Text("--join-addr", "Join cluster with a node at this address");
    public static readonly Option<string> JoinToken = Text("--join-token", "Specifies the secret token required to join the cluster");
    public static readonly Option<string> ListenControlApi = FilePath(
        "--listen-control-api", "Listen socket for control API", UsualControlSocket);
    public static readonly Option<string> ListenDebug = Text("--listen-debug", "Bind the Go debug server on the provided address");
    public static readonly Option<string> ListenMetrics = Text("--listen-metrics", "Listen address for metrics");
    public static readonly Option<string> OtlpEndpoint = Text(
        "--otlp-endpoint", "URL of an OpenTelemetry collector to send metrics to, by OTLP over HTTP, such as http://127.0.0.1:4318");
    public static readonly Option<string> DataPlaneSocket = FilePath(
        "--dataplane-socket", "Socket of this machine's data plane, whose state the node reports", DataPlaneCommand.UsualSocket);
    public static readonly Option<string> ListenRemoteApi = Text("--listen-remote-api", "Listen address for remote API", "0.0.0.0:4242");
    public static readonly Option<string> LogLevelName = new("--log-level", "-l")
    {
        Description = "Log level (options \"debug\", \"info\", \"warn\", \"error\", \"fatal\", \"panic\")",
        HelpName = "string",
        DefaultValueFactory = _ => "info",
        Recursive = true,
    };
    public static readonly Option<string> StateDir = FilePath("--state-dir", "State directory", "/var/lib/swarmd", "-d");
    public static readonly Option<string> UnlockKey = Text("--unlock-key", "Unlock this manager using this key");
    public static readonly Option<bool> ShowVersion = new("--version", "-v") { Description = "Display the version and exit" };
    public static readonly Option<string> Config = new("--config")
    {
        Description = "File in TOML that holds flags, as in hostname = \"node-1\"; those on the command line count before it",
        HelpName = "string",
        Recursive = true,
    };
    public static readonly Option<string> Restore = Text(
        "--restore",
        "Create a cluster with only this manager from a backup that swarmctl cluster backup wrote; the state directory must be empty");
    public static readonly Option<string> RestorePassphraseFile = Text(
        "--restore-passphrase-file",
        "File with the passphrase that the backup is encrypted with; if it is encrypted with the unlock key, give --unlock-key instead");
    public static readonly Option<bool> RestoreAsNew = new("--restore-as-new")
    {
        Description = "Restore as a new cluster, with a new id, a new root CA, new join tokens and no nodes",
    };
    public static readonly Option<string> ControlApiGroup = Text(
        "--control-api-group", "Group of this machine whose members may use the control API, too; they command the cluster");
    public static readonly Option<bool> AllowRootTasks = new("--allow-root-tasks")
    {
        Description = "Let process tasks run as root on this node",
    };
    public static readonly Option<string[]> IgnoreCheck = new("--ignore-check")
    {
        Description = "A check of the machine to leave out, by the name that swarmd preflight shows; can be given several times",
        HelpName = "string",
    };

    public static IEnumerable<Option> All =>
    [
        AdvertiseRemoteApi,
        Autolock,
        DefaultAddrPool,
        DefaultAddrPoolMaskLength,
        ElectionTick,
        EngineAddr,
        ExternalCa,
        ForceNewCluster,
        GenericNodeResources,
        HeartbeatTick,
        Hostname,
        JoinAddr, JoinToken, ListenControlApi, ListenDebug, ListenMetrics, ListenRemoteApi, LogLevelName, StateDir, UnlockKey, ShowVersion,
        Config, ControlApiGroup, AllowRootTasks, IgnoreCheck, Restore, RestorePassphraseFile, RestoreAsNew,
        OtlpEndpoint, DataPlaneSocket,
        .. NodeServices.FlagGroups.SelectMany(static group => group.Flags),
    ];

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
