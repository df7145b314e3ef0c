using Skep.V1;

namespace Skep.Specs.Flags;

/// <summary>
/// The flags of <c>service create</c> and <c>service update</c>: SwarmKit's flags, with Docker's names as aliases, and the other flags of
/// Docker.
/// </summary>
public static class ServiceFlags
{
    public static readonly Flag Args = Flag.List("--args", "container args");
    public static readonly Flag Bind = Flag.List("--bind", "define a bind mount");
    public static readonly Flag Command = Flag.List("--command", "override entrypoint");
    public static readonly ListFlags Constraint = new(
        Flag.List("--constraint", "Placement constraint (e.g. node.labels.key==value)"),
        "--constraint",
        "a placement constraint",
        "text");
    public static readonly Flag CpuLimit = Flag.Text("--cpu-limit", "CPU cores limit (e.g. 0.5)").Alias("--limit-cpu");
    public static readonly Flag CpuReservation =
        Flag.Text("--cpu-reservation", "number of CPU cores reserved (e.g. 0.5)").Alias("--reserve-cpu");
    public static readonly ListFlags Env = new(
        Flag.List("--env", "container env").Alias("-e"), "--env", "an environment variable", "name");
    public static readonly ListFlags GenericResources = new(
        Flag.List("--generic-resources", "user defined resources request (e.g. gpu=3,fpga=1)", "string").Alias("--generic-resource"),
        "--generic-resource",
        "a user defined resource",
        "kind");
    public static readonly Flag Hostname = Flag.Text("--hostname", "container hostname");
    public static readonly Flag Image = Flag.Text("--image", "container image");
    public static readonly Flag NoResolveImage = Flag.Switch(
        "--no-resolve-image", "do not pin the tag of --image to its digest in the registry (default if $SWARM_NO_RESOLVE_IMAGE is 1)");
    public static readonly Flag Init = Flag.Switch("--init", "Run an init inside the container that forwards signals and reaps processes");
    public static readonly ListFlags Label = new(
        Flag.List("--label", "service label (key=value)").Alias("-l"), "--label", "a service label", "key");
    public static readonly Flag LogDriver = Flag.Text("--log-driver", "specify a log driver");
    public static readonly Flag LogOpt = Flag.List("--log-opt", "log driver options, as key value pairs");
    public static readonly Flag MemoryLimit =
        Flag.Text("--memory-limit", "memory limit (e.g. 512m)").Alias("--limit-memory");
    public static readonly Flag MemoryReservation =
        Flag.Text("--memory-reservation", "amount of reserved memory (e.g. 512m)").Alias("--reserve-memory");
    public static readonly Flag Mode = Flag.Text(
        "--mode", "one of replicated, global, replicated-job, global-job (default \"replicated\")")
        .OneOf("replicated", "global", "replicated-job", "global-job");
    public static readonly Flag Name = Flag.Text("--name", "service name");
    public static readonly ListFlags Network = new(
        Flag.List("--network", "network name, or name=NETWORK,alias=ALIAS", "string"), "--network", "a network", "name");
    public static readonly Flag Npipe = Flag.List("--npipe", "define a npipe mount");
    public static readonly Flag OomScoreAdj = Flag.Number("--oom-score-adj", "oom score adjustment (-1000 to 1000)");
    public static readonly Flag OpenStdin = Flag.Switch("--open-stdin", "open standard input");
    public static readonly ListFlags Ports = new(
        Flag.List("--ports", "ports: name:target[/protocol][:published[/protocol]][:host|ingress] (host mode by default)"),
        "--publish",
        "a published port",
        "target[/protocol]",
        "8080:80/tcp");
    public static readonly Flag Replicas = Flag.Count(
        "--replicas", "number of replicas for the service (only works in replicated service mode) (default 1)");
    public static readonly Flag ReplicasMaxPerNode = Flag.Count(
        "--replicas-max-per-node",
        "maximum number of replicas for per node (only works in replicated service mode) (default 0 = unlimited)");
    public static readonly Flag RestartCondition = Flag.Text(
        "--restart-condition", "condition to restart the task (any, failure, none) (default \"any\")").OneOf("any", "failure", "none");
    public static readonly Flag RestartDelay = Flag.Text(
        "--restart-delay", "delay between task restarts (default \"5s\")");
    public static readonly Flag RestartMaxAttempts = Flag.Count(
        "--restart-max-attempts", "maximum number of restart attempts (0 = unlimited)");
    public static readonly Flag RestartWindow = Flag.Text(
        "--restart-window", "time window to evaluate restart attempts (0 = unbound) (default \"0s\")");
    internal static readonly UpdateFlags Update = new("update", "update", "updated");
    internal static readonly UpdateFlags Rollback = new("rollback", "rollback", "rolled-back");
    public static readonly Flag Secret = Flag.List("--secret", "add a secret from swarm");
    public static readonly Flag Tmpfs = Flag.List("--tmpfs", "define a tmpfs mount");
    public static readonly Flag Tty = Flag.Switch("--tty", "open a tty on standard streams").Alias("-t");
    public static readonly ListFlags Ulimit = new(Flag.List("--ulimit", "ulimit options"), "--ulimit", "a ulimit", "name");
    public static readonly Flag Volume = Flag.List("--volume", "define a volume mount");

    public static readonly Flag AddCapability =
        Flag.List("--add-capability", "add a new capability to the service").Alias("--cap-add");
    public static readonly Flag AddConfig =
        Flag.List("--add-config", "add a new config to the service").Alias("--config-add");
    public static readonly Flag AddSecret =
        Flag.List("--add-secret", "add a new secret to the service").Alias("--secret-add");
    public static readonly Flag RmCapability =
        Flag.List("--rm-capability", "remove a capability from the service").Alias("--cap-drop");
    public static readonly Flag RmConfig =
        Flag.List("--rm-config", "remove a config from the service").Alias("--config-rm");
    public static readonly Flag RmSecret =
        Flag.List("--rm-secret", "remove a secret from the service").Alias("--secret-rm");
    public static readonly Flag Force = Flag.Switch("--force", "force tasks to restart even if nothing has changed");

    // Skep's own flags.
    public static readonly Flag Runtime = Flag.Text(
        "--runtime", "task runtime: container, or process (runs directly on the node) (default \"container\")")
        .OneOf("container", "process");
    public static readonly Flag User =
        Flag.Text("--user", "user to run as (name|uid[:group|gid])").Alias("-u");
    public static readonly Flag Dir = Flag.Text("--workdir", "working directory of a task").Alias("-w");
    public static readonly Flag StopGracePeriod = Flag.Text(
        "--stop-grace-period", "time to wait for a task to stop before killing it (default \"10s\")", "duration");
    public static readonly Flag Config = Flag.List("--config", "add a config from swarm");
    public static readonly Flag RollbackNow = Flag.Switch("--rollback", "roll back to the previous spec");
    public static readonly ListFlags Route = new(
        Flag.List("--route", "send HTTP and HTTPS requests for a host to a port of the tasks: host[/path]:port"),
        "--route",
        "an HTTP route",
        "host[/path]",
        "shop.example.com/api:8080");
    public static readonly Flag RouteCertificate = Flag.Text(
        "--route-certificate", "secret with the key and certificate chain (PEM) for the hosts of the routes; empty removes it", "secret");

    // Docker's flags.
    public static readonly ListFlags ContainerLabel = new(
        Flag.List("--container-label", "container label (key=value)"), "--container-label", "a container label", "key");
    public static readonly ListFlags Dns = new(Flag.List("--dns", "DNS server address"), "--dns", "a DNS server", "address");
    public static readonly ListFlags DnsOption = new(
        Flag.List("--dns-option", "DNS resolver option (e.g. ndots:2)"), "--dns-option", "a DNS option", "text");
    public static readonly ListFlags DnsSearch = new(
        Flag.List("--dns-search", "DNS search domain"), "--dns-search", "a search domain", "name");
    public static readonly Flag CredentialSpec = Flag.Text(
        "--credential-spec", "managed service account of a Windows container: config://NAME, file://NAME or registry://NAME");
    public static readonly Flag Entrypoint = Flag.Text(
        "--entrypoint", "override entrypoint, as one space-separated string (Docker's syntax)");
    public static readonly Flag EndpointMode = Flag.Text(
        "--endpoint-mode",
        "endpoint mode: vip (one virtual IP for the service) or dnsrr (DNS round robin over its tasks) (default \"vip\")")
        .OneOf("vip", "dnsrr");
    public static readonly Flag EnvFile = Flag.List("--env-file", "read environment variables from a file, one per line");
    public static readonly ListFlags Group = new(
        Flag.List("--group", "supplementary group of the user"), "--group", "a group", "name");
    public static readonly ListFlags Host = new(
        Flag.List("--host", "entry for /etc/hosts (name:address)"), "--host", "an /etc/hosts entry", "name", "db:10.0.0.5");
    public static readonly Flag Isolation = Flag.Text(
        "--isolation", "isolation mode of a Windows container: default, process or hyperv").OneOf("default", "process", "hyperv");
    public static readonly Flag Schedule = Flag.Text(
        "--schedule", "run the service as a job at these times, such as '0 3 * * *' or @daily; empty makes it an ordinary job", "cron");
    public static readonly Flag TimeZone = Flag.Text("--time-zone", "time zone of --schedule, such as Europe/Berlin (default UTC)", "zone");

    public static readonly Flag Autoscale = Flag.Text(
        "--autoscale", "scale by load: min=2,max=10 with cpu=70%, requests=100 or lag=1000,group=NAME; or off", "policy");

    public static readonly Flag UpdateCanary = Flag.Text(
        "--update-canary", "test updates with N tasks beside the old ones: N[,promote-after=5m][,deadline=1h]; 0 for none", "policy");
    public static readonly Flag MaxConcurrent = Flag.Count(
        "--max-concurrent", "maximum number of concurrent tasks of a replicated job (default equal to --replicas)");
    public static readonly Flag MemorySwap = Flag.Text(
        "--memory-swap", "swap that a task may use in addition to its memory limit (-1 = unlimited) (default equal to the limit)");
    public static readonly Flag MemorySwappiness = Flag.Number(
        "--memory-swappiness", "memory swappiness, from 0 to 100 (-1 = inherit from the node)");
    public static readonly ListFlags Mount = new(
        Flag.List("--mount", "mount in Docker's syntax (e.g. type=volume,source=data,target=/data)"),
        "--mount",
        "a mount",
        "target",
        "type=volume,source=data,target=/data");
    public static readonly ListFlags PlacementPref = new(
        Flag.List("--placement-pref", "spread tasks over the values of a label, such as spread=node.labels.zone"),
        "--placement-pref",
        "a placement preference",
        "text",
        "spread=node.labels.zone");
    public static readonly Flag PidsLimit = Flag.Number(
        "--limit-pids", "maximum number of processes and threads of a task (0 = unlimited)");
    public static readonly Flag Publish = Flag.List(
        "--publish",
        "publish a port: published:target[/protocol] (ingress), address:published:target[/protocol] (on that address of the task's node), "
        + "or published=8080,target=80,protocol=tcp,mode=host").Alias("-p");
    public static readonly Flag ReadOnly = Flag.Switch("--read-only", "mount the task's root file system read-only");
    public static readonly Flag StopSignal = Flag.Text(
        "--stop-signal", "signal that stops a task (default \"SIGTERM\")");
    public static readonly ListFlags Sysctl = new(
        Flag.List("--sysctl", "kernel parameter of the container (key=value)"), "--sysctl", "a kernel parameter", "key");
    public static readonly Flag WithRegistryAuth = Flag.Switch(
        "--with-registry-auth", "send the registry credentials from Docker's config file to the nodes");

    // Flags of docker run.
    public static readonly ListFlags Device = new(
        Flag.List("--device", "device of the node (host[:container[:permissions]]); needs a node that allows devices"),
        "--device",
        "a device",
        "path in the container",
        "/dev/ttyUSB0:/dev/serial:rw");
    public static readonly Flag Privileged = Flag.Switch(
        "--privileged", "give the container all capabilities and devices; needs a node that allows privileged");
    public static readonly ListFlags SecurityOpt = new(
        Flag.List(
            "--security-opt",
            "no-new-privileges, or on a node that allows security-opt: seccomp=unconfined|FILE, apparmor=PROFILE, label=..., "
            + "systempaths=unconfined"),
        "--security-opt",
        "a security option",
        "name",
        "seccomp=unconfined");
    public static readonly Flag ShmSize = Flag.Text("--shm-size", "size of /dev/shm (e.g. 1g; 0 = the engine's default)");

    /// <summary>All flags, by subject.</summary>
    public static readonly IReadOnlyList<FlagGroup> Groups =
    [
        new("Service", LogDriver, LogOpt, Name) { Replaceable = [Label] },
        new(
            "Container or process",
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
        new("Replicas and placement", Autoscale, MaxConcurrent, Replicas, ReplicasMaxPerNode, Schedule, TimeZone)
        {
            Replaceable = [Constraint],
            Others = [PlacementPref],
            CreateOnly = [Mode],
        },
        new("Networks and ports", EndpointMode, RouteCertificate)
        {
            Replaceable = [Network, Ports],
            Others = [Dns, DnsOption, DnsSearch, Host, Route],
            CreateOnly = [Publish],
        },
        new("Mounts, secrets and configs", Bind, Npipe, Tmpfs, Volume)
        {
            Others = [Mount],
            CreateOnly = [Config, Secret],
            UpdateOnly = [AddConfig, AddSecret, RmConfig, RmSecret],
        },
        new(
            "Resources and capabilities",
            AddCapability,
            CpuLimit,
            CpuReservation,
            MemoryLimit,
            MemoryReservation,
            MemorySwap,
            MemorySwappiness,
            OomScoreAdj,
            PidsLimit,
            Privileged,
            RmCapability,
            ShmSize)
        {
            Replaceable = [GenericResources, Ulimit],
            Others = [Device, SecurityOpt, Sysctl],
        },
        new("Health and restarts", [.. HealthFlags.All, RestartCondition, RestartDelay, RestartMaxAttempts, RestartWindow]),
        new("Updates and rollbacks", [.. Rollback.All, .. Update.All, UpdateCanary]) { UpdateOnly = [Force, RollbackNow] },
    ];

    /// <summary>The flags of <c>service create</c>.</summary>
    public static IEnumerable<Flag> ForCreate => Groups.SelectMany(g => g.ForCreate);

    /// <summary>The flags of <c>service update</c>.</summary>
    public static IEnumerable<Flag> ForUpdate => Groups.SelectMany(g => g.ForUpdate);

    /// <summary>
    /// Whether the flags of an update add or remove single entries. Such an update succeeds even if it changes nothing.
    /// </summary>
    public static bool ChangesEntries(GivenFlags flags) =>
        Groups.SelectMany(g => g.Lists)
            .SelectMany(l => l.PerEntry).Concat([AddCapability, AddConfig, AddSecret, RmCapability, RmConfig, RmSecret]).Any(flags.Has);
}
