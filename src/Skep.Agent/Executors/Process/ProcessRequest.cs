using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Supervisor.Protocol;
using Skep.V1;

namespace Skep.Agent.Executors.Process;

/// <summary>
/// Converts a task to a request for the supervisor. Every field is either used, or the task is REJECTED with the field's name; nothing is
/// silently ignored.
/// </summary>
internal static class ProcessRequest
{
    public const string TypeUrl = ProcessRuntime.TypeUrl;

    private const string DefaultPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    private const long DefaultGraceMs = 10_000;
    private const long MaxGraceMs = 7L * 24 * 3600 * 1000;

    /// <exception cref="TaskRejectedException">The task needs something that is not supported here.</exception>
    public static StartRequest Make(
        SwarmTask task, ITaskDependencies dependencies, ProcessExecutorOptions options, HostUsers users)
    {
        ProcessSpec spec = Unpack(task);
        CheckTask(task);
        TaskUser user = UserOf(spec.User, spec.Groups, options, users);
        return new StartRequest
        {
            TaskId = task.Id,
            Argv = Argv(spec),
            Env = Env(task, spec, user, options),
            Directory = spec.Dir.Length == 0 ? "/"
                : spec.Dir.StartsWith('/') ? spec.Dir
                : throw Rejected("dir", $"'{spec.Dir}' is not an absolute path"),
            Uid = user.Uid,
            Gid = user.Gid,
            Groups = user.Groups,
            Capabilities = CapabilitiesOf(spec, user, options),
            StopSignal = spec.StopSignal.Length == 0 ? 15
                : Signals.Parse(spec.StopSignal)
                    ?? throw Rejected("stop_signal", $"'{spec.StopSignal}' is not a signal; expected a name such as SIGTERM, or 1 to 64"),
            StopGraceMs = GraceMs(spec),
            ResourceLimits = Ulimits.Of(spec.Ulimits),
            ReadOnlyRoot = spec.ReadOnly,
            Hostname = spec.Hostname.Length <= 64 ? spec.Hostname
                : throw Rejected("hostname", "longer than 64 bytes, the maximum in Linux"),
            OomScoreAdj = OomScore(spec, options),
            Mounts = TaskMounts.Of(spec.Mounts, options),
            Files = TaskFiles.Of(spec, dependencies),
            MemoryBytes = NotBelowZero(task.Spec.Resources?.Limits?.MemoryBytes ?? 0, "resources.limits.memory_bytes"),
            LimitsSwap = SkepLabels.Of(task)[SkepLabels.Swap] == SkepLabels.Limited,
            NanoCpus = NotBelowZero(task.Spec.Resources?.Limits?.NanoCpus ?? 0, "resources.limits.nano_cpus"),
            Pids = NotBelowZero(spec.PidsLimit, "pids_limit"),
            LogMaxBytes = options.LogMaxBytes,
        };
    }

    /// <summary>The ports of a task in host mode, on which the task itself listens.</summary>
    public static IReadOnlyList<PortConfig> HostPorts(SwarmTask task)
    {
        var ports = new List<PortConfig>();
        foreach (PortConfig? port in task.Endpoint?.Ports ?? [])
        {
            if (port.PublishMode == PortConfig.Types.PublishMode.Host)
            {
                PortConfig here = port.Clone();
                here.PublishedPort = port.TargetPort;
                ports.Add(here);
            }
        }
        return ports;
    }

    public static TaskRejectedException Rejected(string field, string why) => new($"{field}: {why}");

    public static TaskRejectedException NeedsRoot(string field, string what) =>
        new($"{field}: {what} is not allowed on this node: start its swarmd with --allow-root-tasks");

    private static ProcessSpec Unpack(SwarmTask task)
    {
        Any payload = task.Spec?.Generic?.Payload
            ?? throw Rejected("generic.payload", $"missing; expected {TypeUrl}");
        if (payload.TypeUrl != TypeUrl)
        {
            throw Rejected("generic.payload", $"is a '{payload.TypeUrl}'; expected {TypeUrl}");
        }
        try
        {
            ProcessSpec spec = ProcessSpec.Parser.ParseFrom(payload.Value);
            // Fields that a later version has added would be silently ignored. They are detected by the difference in size.
            ProcessSpec known = ProcessSpec.Parser.WithDiscardUnknownFields(true).ParseFrom(payload.Value);
            return known.CalculateSize() == spec.CalculateSize()
                ? spec
                : throw Rejected("generic.payload", "has fields that this node's version does not support: upgrade the node");
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new TaskRejectedException($"generic.payload: cannot be read: {e.Message}", e);
        }
    }

    private static void CheckTask(SwarmTask task)
    {
        if (task.ServiceAnnotations?.Labels.ContainsKey(SkepLabels.EngineApi.Name) == true)
        {
            throw Rejected($"label {SkepLabels.EngineApi.Name}", "it applies only to containers");
        }
        HostOptionCheck.Require(task, HostAccess.None);
        if (task.Spec.Networks.Count > task.Networks.Count(static n => EngineNetworks.IsHost(n.Network)))
        {
            throw Rejected("networks", "a process task uses the host's network and cannot use another one");
        }
        if ((task.LogDriver ?? task.Spec.LogDriver) is { Name.Length: > 0 } driver)
        {
            throw Rejected("log_driver", $"'{driver.Name}': the node itself stores the log of a process task, without a log driver");
        }
        if (task.Spec.Resources?.SwapBytes is not null)
        {
            throw Rejected("resources.swap_bytes", "cannot be set for a process task");
        }
        if (task.Spec.Resources?.MemorySwappiness is not null)
        {
            throw Rejected("resources.memory_swappiness", "cannot be set for a process task");
        }
        foreach (PortConfig? port in task.Endpoint?.Ports ?? [])
        {
            if (port.PublishMode == PortConfig.Types.PublishMode.Host
                && port.PublishedPort != 0 && port.PublishedPort != port.TargetPort)
            {
                throw Rejected("ports",
                    $"{port.PublishedPort} in host mode cannot be mapped to {port.TargetPort}, because a process task listens on the host "
                    + "itself; publish the port that it listens on, or use ingress mode");
            }
        }
    }

    private static string[] Argv(ProcessSpec spec)
    {
        string[] argv = [.. spec.Command, .. spec.Args];
        return argv is ["", ..] or [] ? throw Rejected("command", "is empty") : argv;
    }

    private static List<string> Env(SwarmTask task, ProcessSpec spec, TaskUser user, ProcessExecutorOptions options)
    {
        var env = new List<string>();
        void Default(string variable)
        {
            string name = variable[..(variable.IndexOf('=', StringComparison.Ordinal) + 1)];
            if (!spec.Env.Any(given => given.StartsWith(name, StringComparison.Ordinal)))
            {
                env.Add(variable);
            }
        }
        foreach (string variable in spec.Env)
        {
            if (variable.IndexOf('=', StringComparison.Ordinal) <= 0)
            {
                throw Rejected("env", $"'{variable}' is not NAME=VALUE");
            }
        }
        Default(options.BinaryDirectory is { } directory ? $"{DefaultPath}:{directory}" : DefaultPath);
        Default("HOME=" + user.Home);
        // Like an engine, tells the task which of the node's resources it has.
        foreach (IGrouping<string, GenericResource> kind in task.AssignedGenericResources.GroupBy(
            r => r.NamedResourceSpec?.Kind ?? r.DiscreteResourceSpec?.Kind ?? ""))
        {
            Default($"DOCKER_RESOURCE_{kind.Key.ToUpperInvariant()}="
                + string.Join(',', kind.Select(r => r.NamedResourceSpec?.Value ?? r.DiscreteResourceSpec?.Value.ToString() ?? "")));
        }
        foreach (string variable in options.Env)
        {
            Default(variable);
        }
        env.AddRange(spec.Env);
        return env;
    }

    private static ulong CapabilitiesOf(ProcessSpec spec, TaskUser user, ProcessExecutorOptions options)
    {
        if (spec.CapabilityAdd.Count > 0 && !options.AllowRootTasks)
        {
            throw NeedsRoot("capability_add", string.Join(", ", spec.CapabilityAdd));
        }
        ulong Bits(IEnumerable<string> names, string field) => names.Aggregate(0UL, (set, name) =>
            Capabilities.Parse(name) is var bits and not 0
                ? set | bits
                : throw Rejected(field, $"'{name}' is not a capability; expected a name such as CAP_NET_BIND_SERVICE"));
        (ulong add, ulong drop) = (Bits(spec.CapabilityAdd, "capability_add"), Bits(spec.CapabilityDrop, "capability_drop"));
        // Single names take precedence over ALL: "drop ALL, add one" leaves one, "add ALL, drop one" leaves all but one.
        return add == Capabilities.All && drop != Capabilities.All
            ? add & ~drop
            : ((user.Uid == 0 ? Capabilities.OfRoot : 0) & ~drop) | add;
    }

    private static long GraceMs(ProcessSpec spec)
    {
        if (spec.StopGracePeriod is not { } grace)
        {
            return DefaultGraceMs;
        }
        double ms = (grace.Seconds * 1000.0) + (grace.Nanos / 1e6);
        return ms is >= 0 and <= MaxGraceMs ? (long)ms : throw Rejected("stop_grace_period", "expected 0 s to 7 days");
    }

    private static int OomScore(ProcessSpec spec, ProcessExecutorOptions options) => spec.OomScoreAdj switch
    {
        < -1000 or > 1000 => throw Rejected("oom_score_adj", $"{spec.OomScoreAdj} is not between -1000 and 1000"),
        < 0 when !options.AllowRootTasks => throw NeedsRoot("oom_score_adj", "a score below 0"),
        var score => (int)score,
    };

    /// <summary>The user that a task, or a command in it, runs as.</summary>
    /// <exception cref="TaskRejectedException">There is no such user, or the node's flags do not allow it.</exception>
    public static TaskUser UserOf(string user, IEnumerable<string> groups, ProcessExecutorOptions options, HostUsers users)
    {
        TaskUser found = users.Resolve(user, groups);
        return found.IsRoot && !options.AllowRootTasks ? throw NeedsRoot("user", "root, or a member of root's group") : found;
    }

    private static long NotBelowZero(long value, string field) =>
        value >= 0 ? value : throw Rejected(field, $"{value} is below 0");
}
