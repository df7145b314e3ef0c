using System.CommandLine;
using Skep.Specs;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Services;

/// <summary>
/// The flags of <c>service create</c> and <c>service update</c>: SwarmKit's flags, with Docker's names as aliases, and the other flags of
/// Docker.
/// </summary>
internal static class ServiceFlags
{
    public static readonly Option<string[]> Args = CommonFlags.List("--args", "container args");
    public static readonly Option<string[]> Bind = CommonFlags.List("--bind", "define a bind mount");
    public static readonly Option<string[]> Command = CommonFlags.List("--command", "override entrypoint");
    public static readonly ListFlags Constraint = new(
        CommonFlags.List("--constraint", "Placement constraint (e.g. node.labels.key==value)"),
        "--constraint",
        "a placement constraint",
        "text");
    public static readonly Option<string> CpuLimit = CommonFlags.Text("--cpu-limit", "CPU cores limit (e.g. 0.5)").Alias("--limit-cpu");
    public static readonly Option<string> CpuReservation =
        CommonFlags.Text("--cpu-reservation", "number of CPU cores reserved (e.g. 0.5)").Alias("--reserve-cpu");
    public static readonly ListFlags Env = new(
        CommonFlags.List("--env", "container env").Alias("-e"), "--env", "an environment variable", "name");
    public static readonly ListFlags GenericResources = new(
        CommonFlags.Joined("--generic-resources", "user defined resources request (e.g. gpu=3,fpga=1)").Alias("--generic-resource"),
        "--generic-resource",
        "a user defined resource",
        "kind");
    public static readonly Option<string> Hostname = CommonFlags.Text("--hostname", "container hostname");
    public static readonly Option<string> Image = CommonFlags.Text("--image", "container image");
    public static readonly Option<bool> NoResolveImage = new("--no-resolve-image")
    {
        Description = $"do not pin the tag of --image to its digest in the registry (default if ${ImagePin.NoResolveVariable} is 1)",
    };
    public static readonly Option<bool> Init = new("--init")
    {
        Description = "Run an init inside the container that forwards signals and reaps processes",
    };
    public static readonly ListFlags Label = new(
        CommonFlags.List("--label", "service label (key=value)").Alias("-l"), "--label", "a service label", "key");
    public static readonly Option<string> LogDriver = CommonFlags.Text("--log-driver", "specify a log driver");
    public static readonly Option<string[]> LogOpt = CommonFlags.List("--log-opt", "log driver options, as key value pairs");
    public static readonly Option<string> MemoryLimit =
        CommonFlags.Text("--memory-limit", "memory limit (e.g. 512m)").Alias("--limit-memory");
    public static readonly Option<string> MemoryReservation =
        CommonFlags.Text("--memory-reservation", "amount of reserved memory (e.g. 512m)").Alias("--reserve-memory");
    public static readonly Option<string> Mode = CommonFlags.Text(
        "--mode", "one of replicated, global, replicated-job, global-job (default \"replicated\")");
    public static readonly Option<string> Name = CommonFlags.Text("--name", "service name");
    public static readonly ListFlags Network = new(CommonFlags.Joined("--network", "network name"), "--network", "a network", "name");
    public static readonly Option<string[]> Npipe = CommonFlags.List("--npipe", "define a npipe mount");
    public static readonly Option<long> OomScoreAdj = CommonFlags.Integer("--oom-score-adj", "oom score adjustment (-1000 to 1000)");
    public static readonly Option<bool> OpenStdin = new("--open-stdin") { Description = "open standard input" };
    public static readonly ListFlags Ports = new(
        CommonFlags.List("--ports", "ports: name:target[/protocol][:published[/protocol]][:host|ingress] (host unless it says ingress)"),
        "--publish",
        "a published port",
        "target[/protocol]",
        "8080:80/tcp");
    public static readonly Option<ulong> Replicas = CommonFlags.Count(
        "--replicas", "number of replicas for the service (only works in replicated service mode) (default 1)");
    public static readonly Option<ulong> ReplicasMaxPerNode = CommonFlags.Count(
        "--replicas-max-per-node",
        "maximum number of replicas for per node (only works in replicated service mode) (default 0 = unlimited)");
    public static readonly Option<string> RestartCondition = CommonFlags.Text(
        "--restart-condition", "condition to restart the task (any, failure, none) (default \"any\")");
    public static readonly Option<string> RestartDelay = CommonFlags.Text(
        "--restart-delay", "delay between task restarts (default \"5s\")");
    public static readonly Option<ulong> RestartMaxAttempts = CommonFlags.Count(
        "--restart-max-attempts", "maximum number of restart attempts (0 = unlimited)");
    public static readonly Option<string> RestartWindow = CommonFlags.Text(
        "--restart-window", "time window to evaluate restart attempts (0 = unbound) (default \"0s\")");
    public static readonly UpdateFlags Update = new("update", "update", "updated");
    public static readonly UpdateFlags Rollback = new("rollback", "rollback", "rolled-back");
    public static readonly Option<string[]> Secret = CommonFlags.List("--secret", "add a secret from swarm");
    public static readonly Option<string[]> Tmpfs = CommonFlags.List("--tmpfs", "define a tmpfs mount");
    public static readonly Option<bool> Tty = new("--tty", "-t") { Description = "open a tty on standard streams" };
    public static readonly ListFlags Ulimit = new(CommonFlags.List("--ulimit", "ulimit options"), "--ulimit", "a ulimit", "name");
    public static readonly Option<string[]> Volume = CommonFlags.List("--volume", "define a volume mount");

    public static readonly Option<string[]> AddCapability =
        CommonFlags.List("--add-capability", "add a new capability to the service").Alias("--cap-add");
    public static readonly Option<string[]> AddConfig =
        CommonFlags.List("--add-config", "add a new config to the service").Alias("--config-add");
    public static readonly Option<string[]> AddSecret =
        CommonFlags.List("--add-secret", "add a new secret to the service").Alias("--secret-add");
    public static readonly Option<string[]> RmCapability =
        CommonFlags.List("--rm-capability", "remove a capability from the service").Alias("--cap-drop");
    public static readonly Option<string[]> RmConfig =
        CommonFlags.List("--rm-config", "remove a config from the service").Alias("--config-rm");
    public static readonly Option<string[]> RmSecret =
        CommonFlags.List("--rm-secret", "remove a secret from the service").Alias("--secret-rm");
    public static readonly Option<bool> Force = new("--force") { Description = "force tasks to restart even if nothing has changed" };

    // Skep's own flags.
    public static readonly Option<string> Runtime = CommonFlags.Text(
        "--runtime", "what runs a task: container, or process (a program of the host) (default \"container\")");
    public static readonly Option<string> User =
        CommonFlags.Text("--user", "user that a task runs as (name or uid, with :group)").Alias("-u");
    public static readonly Option<string> Dir = CommonFlags.Text("--workdir", "working directory of a task").Alias("-w");
    public static readonly Option<string> StopGracePeriod = CommonFlags.Text(
        "--stop-grace-period", "time a task has to end before it is killed (default \"10s\")", "duration");
    public static readonly Option<string[]> Config = CommonFlags.List("--config", "add a config from swarm");
    public static readonly Option<bool> RollbackNow = new("--rollback") { Description = "restore the spec before the last update" };

    // Docker's flags.
    public static readonly ListFlags ContainerLabel = new(
        CommonFlags.List("--container-label", "container label (key=value)"), "--container-label", "a container label", "key");
    public static readonly ListFlags Dns = new(CommonFlags.List("--dns", "address of a name server"), "--dns", "a name server", "address");
    public static readonly ListFlags DnsOption = new(
        CommonFlags.List("--dns-option", "option of the resolver, such as ndots:2"), "--dns-option", "an option of the resolver", "text");
    public static readonly ListFlags DnsSearch = new(
        CommonFlags.List("--dns-search", "domain in which short names are looked for"), "--dns-search", "a search domain", "name");
    public static readonly Option<string> CredentialSpec = CommonFlags.Text(
        "--credential-spec", "account that a Windows container runs with: config://NAME, file://NAME or registry://NAME");
    public static readonly Option<string> Entrypoint = CommonFlags.Text(
        "--entrypoint", "override entrypoint, as one string with spaces between its words (Docker's form)");
    public static readonly Option<string> EndpointMode = CommonFlags.Text(
        "--endpoint-mode",
        "what the service's name resolves to: vip (one address for all tasks) or dnsrr (the tasks' own addresses) (default \"vip\")");
    public static readonly Option<string[]> EnvFile = CommonFlags.List("--env-file", "file with environment variables, one a line");
    public static readonly ListFlags Group = new(
        CommonFlags.List("--group", "additional group of the task's user"), "--group", "a group", "name");
    public static readonly ListFlags Host = new(
        CommonFlags.List("--host", "line of the hosts file, as name:address"), "--host", "a line of the hosts file", "name", "db:10.0.0.5");
    public static readonly Option<string> Isolation = CommonFlags.Text(
        "--isolation", "how Windows isolates the container: default, process or hyperv");
    public static readonly Option<ulong> MaxConcurrent = CommonFlags.Count(
        "--max-concurrent", "maximum number of tasks of a replicated job that run at the same time (default as many as --replicas)");
    public static readonly Option<string> MemorySwap = CommonFlags.Text(
        "--memory-swap", "swap that a task may use in addition to its memory limit (-1 = unlimited) (default as much as the limit)");
    public static readonly Option<long> MemorySwappiness = CommonFlags.Integer(
        "--memory-swappiness", "how readily the kernel swaps a task's memory out, from 0 to 100 (-1 = the node's own setting)");
    public static readonly ListFlags Mount = new(
        CommonFlags.List("--mount", "mount in Docker's form, such as type=volume,source=data,target=/data"),
        "--mount",
        "a mount",
        "target",
        "type=volume,source=data,target=/data");
    public static readonly ListFlags PlacementPref = new(
        CommonFlags.List("--placement-pref", "spread tasks over the values of a label, such as spread=node.labels.zone"),
        "--placement-pref",
        "a placement preference",
        "text",
        "spread=node.labels.zone");
    public static readonly Option<long> PidsLimit = CommonFlags.Integer(
        "--limit-pids", "maximum number of processes and threads of a task (0 = unlimited)");
    public static readonly Option<string[]> Publish = CommonFlags.List(
        "--publish",
        "publish a port: published:target[/protocol] (ingress), or published=8080,target=80,protocol=tcp,mode=host").Alias("-p");
    public static readonly Option<bool> ReadOnly = new("--read-only") { Description = "mount the task's root file system read-only" };
    public static readonly Option<string> StopSignal = CommonFlags.Text(
        "--stop-signal", "signal that asks a task to end (default \"SIGTERM\")");
    public static readonly ListFlags Sysctl = new(
        CommonFlags.List("--sysctl", "kernel setting of the container (key=value)"), "--sysctl", "a kernel setting", "key");
    public static readonly Option<bool> WithRegistryAuth = new("--with-registry-auth")
    {
        Description = "send the nodes your login for the image's registry, which is read from Docker's config file",
    };

    private static readonly FlagGroup[] Groups =
    [
        new("The service", [.. FollowFlags.All, LogDriver, LogOpt, Name]) { Replaceable = [Label] },
        new(
            "What runs",
            Args,
            Command,
            CredentialSpec,
            Dir,
            Entrypoint,
            Hostname,
            Image,
            Init,
            Isolation,
            NoResolveImage,
            OpenStdin,
            ReadOnly,
            StopGracePeriod,
            StopSignal,
            Tty,
            User,
            WithRegistryAuth)
        {
            Replaceable = [Env],
            Others = [ContainerLabel, Group],
            CreateOnly = [EnvFile, GuiFlag.Gui, Runtime],
        },
        new("How many tasks, and where", MaxConcurrent, Replicas, ReplicasMaxPerNode)
        {
            Replaceable = [Constraint],
            Others = [PlacementPref],
            CreateOnly = [Mode],
        },
        new("Networks and ports", EndpointMode)
        {
            Replaceable = [Network, Ports],
            Others = [Dns, DnsOption, DnsSearch, Host],
            CreateOnly = [Publish],
        },
        new("Files, secrets and configs", Bind, Npipe, Tmpfs, Volume)
        {
            Others = [Mount],
            CreateOnly = [Config, Secret],
            UpdateOnly = [AddConfig, AddSecret, RmConfig, RmSecret],
        },
        new(
            "Resources and rights",
            AddCapability,
            CpuLimit,
            CpuReservation,
            MemoryLimit,
            MemoryReservation,
            MemorySwap,
            MemorySwappiness,
            OomScoreAdj,
            PidsLimit,
            RmCapability)
        {
            Replaceable = [GenericResources, Ulimit],
            Others = [Sysctl],
        },
        new("Health and restarts", [.. HealthFlags.All, RestartCondition, RestartDelay, RestartMaxAttempts, RestartWindow]),
        new("Updates and rollbacks", [.. Rollback.All, .. Update.All]) { UpdateOnly = [Force, RollbackNow] },
    ];

    public static Symbol[] ForCreate => [.. Groups.SelectMany(g => g.ForCreate)];

    public static Symbol[] ForUpdate => [.. Groups.SelectMany(g => g.ForUpdate)];

    /// <summary>The group that a flag belongs to; empty if it is not a flag of services.</summary>
    public static string TitleOf(Option flag) => Groups.FirstOrDefault(g => g.ForCreate.Concat(g.ForUpdate).Contains(flag))?.Title ?? "";

    /// <summary>
    /// Whether the flags of an update add or remove single entries. Then an entry that exists, or is gone, already is no error.
    /// </summary>
    public static bool ChangesEntries(Session s) =>
        Groups.SelectMany(g => g.Lists)
            .SelectMany(l => l.Single).Concat([AddCapability, AddConfig, AddSecret, RmCapability, RmConfig, RmSecret]).Any(s.Has);
}
