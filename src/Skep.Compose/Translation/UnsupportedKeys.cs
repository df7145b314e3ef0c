namespace Skep.Compose.Translation;

/// <summary>Reports the keys that the translation did not read. A key without a row here is an error.</summary>
internal static class UnsupportedKeys
{
    private const string Service = "services.*.";
    private const string Attachment = Service + "networks.*.";
    private const string UseCpus = "the engine's default applies; limit the CPU time with cpus";
    private const string NoOptions = "nodes pass no options to the driver of a device; remove the key";
    private const string NoHooks = "nodes do not run hooks; ";
    private const string NoModels = "the cluster has no model runner; run one as a service";
    private const string OtherType = "these options are for another type of mount";
    private const string OnlyAbsolute = "it applies only to an absolute path";
    private const string DefaultRoute = "the default route is on a network that is not internal";

    /// <summary>The keys that are ignored with a warning, and what happens instead.</summary>
    public static IReadOnlyDictionary<string, string> Ignored { get; } = new Dictionary<string, string>
    {
        [Service + "annotations"] = "containers get no annotations; use labels",
        [Service + "attach"] = "a deployment shows no logs; use swarmctl stack logs",
        [Service + "blkio_config"] = "disk I/O is not limited or weighted",
        [Service + "cgroup_parent"] = "the engine chooses the parent cgroup",
        [Service + "cpu_count"] = UseCpus,
        [Service + "cpu_percent"] = UseCpus,
        [Service + "cpu_rt_period"] = "tasks get no real-time CPU budget",
        [Service + "cpu_rt_runtime"] = "tasks get no real-time CPU budget",
        [Service + "cpu_shares"] = UseCpus,
        [Service + "cpuset"] = "tasks may run on all CPUs of their node; limit the CPU time with cpus",
        [Service + "develop"] = "files are not watched; deploy again after a change",
        [Service + "domainname"] = "containers have no domain name; write the full name in hostname",
        [Service + "mac_address"] = "each task gets its own MAC address",
        [Service + "oom_kill_disable"] = "the kernel may kill a task that runs out of memory; see oom_score_adj",
        [Service + "ports.app_protocol"] = "the port is published for any protocol on top of TCP or UDP",
        [Service + "pull_refresh_after"] = "the tag is resolved at each deployment",
        [Service + "storage_opt"] = "the engine's storage options apply",
        [Service + "volumes.bind"] = OtherType,
        [Service + "volumes.bind.propagation"] = OnlyAbsolute,
        [Service + "volumes.bind.recursive"] = OnlyAbsolute,
        [Service + "volumes.tmpfs"] = OtherType,
        [Service + "volumes.volume"] = OtherType,
        [Service + "volumes.bind.selinux"] = "the path is not relabeled; on nodes with SELinux, label it with chcon",
        [Attachment + "gw_priority"] = DefaultRoute,
        [Attachment + "mac_address"] = "each task gets its own MAC address",
        [Attachment + "priority"] = DefaultRoute,
        ["networks.*.ipam.options"] = "the cluster's address allocator has no options",
    };

    /// <summary>The keys whose loss would be unsafe or break the service, and what to do.</summary>
    public static IReadOnlyDictionary<string, string> Refused { get; } = new Dictionary<string, string>
    {
        [Service + "credential_spec"] = "only Windows has credential specs; remove the key",
        [Service + "deploy.resources.reservations.devices.options"] = NoOptions,
        [Service + "external_links"] = "join the other service's network as an external network, and use its name or an alias",
        [Service + "gpus.options"] = NoOptions,
        [Service + "models"] = NoModels,
        [Service + "post_start"] = NoHooks + "run the command from the entrypoint",
        [Service + "pre_start"] = NoHooks + "make it a service, and wait for it with the condition service_completed_successfully",
        [Service + "pre_stop"] = NoHooks + "handle stop_signal in the entrypoint",
        [Service + "provider"] = "the cluster runs only services with an image; create the resource separately",
        [Service + "use_api_socket"] = "bind /var/run/docker.sock under volumes instead",
        [Service + "volumes.image"] = "images cannot be mounted; copy the files into the service's image",
        [Service + "volumes_from"] = "declare a named volume, and mount it in both services",
        [Attachment + "interface_name"] = "the engine names the interfaces; remove the key if the service works with any name",
        [Attachment + "link_local_ips"] = "tasks have no link-local addresses of their choice; use ipv4_address or ipv6_address",
        ["models"] = NoModels,
        ["secrets.*.driver"] = "managers have no secret plugins; use file, environment or external",
        ["secrets.*.driver_opts"] = "managers have no secret plugins; use file, environment or external",
    };

    public static void Report(Setting root)
    {
        foreach (Setting key in root.Unread().Where(static key => key.IsSet))
        {
            if (Ignored.TryGetValue(key.Pattern, out string? instead))
            {
                key.Warning($"ignored: {instead}");
            }
            else
            {
                key.Error($"not supported: {Refused.GetValueOrDefault(key.Pattern, "the key has no effect here; remove it")}");
            }
        }
    }
}
