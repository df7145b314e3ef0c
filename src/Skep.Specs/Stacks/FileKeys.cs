namespace Skep.Specs.Stacks;

/// <summary>Names the fields of a service's spec by the keys of a compose file that set them. Pure.</summary>
public static class FileKeys
{
    private const string Container = "task.container.";
    private const string Labels = "annotations.labels.";

    // The first row that is the field, or one of its parents, counts.
    private static readonly (string Field, string Key)[] Rows =
    [
        (Labels + "skep.privileged", "privileged"),
        (Labels + "skep.devices", "devices"),
        (Labels + "skep.security-opt", "security_opt"),
        (Labels + "skep.ports", "ports"),
        (Labels + "skep.runtime", "runtime"),
        (Labels + "skep.device-rules", "device_cgroup_rules"),
        (Labels + "skep.device-requests", "gpus"),
        (Labels + "skep.pull", "pull_policy"),
        (Labels + "skep.network-of", "network_mode"),

        // Skep reads these from `labels` and from `deploy.labels`, and the spec does not say which it was.
        (Labels + "skep", "label skep"),
        (Labels + "traefik", "label traefik"),
        ("annotations.labels", "deploy.labels"),
        ("replicated.replicas", "deploy.replicas"),
        ("update", "deploy.update_config"),
        ("rollback", "deploy.rollback_config"),
        ("endpoint.mode", "deploy.endpoint_mode"),
        ("endpoint.ports", "ports"),
        ("task.networks", "networks"),
        ("task.log_driver.name", "logging.driver"),
        ("task.log_driver", "logging"),
        ("task.restart", "deploy.restart_policy"),
        ("task.placement.max_replicas", "deploy.placement.max_replicas_per_node"),
        ("task.placement", "deploy.placement"),
        ("task.resources.limits", "deploy.resources.limits"),
        ("task.resources.reservations", "deploy.resources.reservations"),
        (Container + "pidsLimit", "deploy.resources.limits.pids"),
        (Container + "env", "environment"),
        (Container + "command", "entrypoint"),
        (Container + "args", "command"),
        (Container + "dir", "working_dir"),
        (Container + "groups", "group_add"),
        (Container + "open_stdin", "stdin_open"),
        (Container + "mounts", "volumes"),
        (Container + "hosts", "extra_hosts"),
        (Container + "dns_config.nameservers", "dns"),
        (Container + "dns_config.search", "dns_search"),
        (Container + "dns_config.options", "dns_opt"),
        (Container + "capability_add", "cap_add"),
        (Container + "capability_drop", "cap_drop"),
    ];

    private static readonly string[] Unchanged =
    [
        "image", "user", "hostname", "labels", "tty", "read_only", "init", "stop_signal", "stop_grace_period", "healthcheck",
        "secrets", "configs", "sysctls", "ulimits", "oom_score_adj",
    ];

    // Fields inside the rows above.
    private static readonly Dictionary<string, string> Inner = new(StringComparer.Ordinal)
    {
        ["nano_cpus"] = "cpus",
        ["memory_bytes"] = "memory",
        ["target_port"] = "target",
        ["published_port"] = "published",
        ["publish_mode"] = "mode",
        ["readonly"] = "read_only",
        ["secret_name"] = "source",
        ["config_name"] = "source",
        ["file.name"] = "target",
    };

    /// <summary>The key for a path such as <c>task.container.env.PORT</c>; empty if a file has none.</summary>
    public static string Find(string field)
    {
        foreach ((string parent, string key) in Rows.Concat(Unchanged.Select(static name => (Container + name, name))))
        {
            if (!field.StartsWith(parent, StringComparison.Ordinal) || field[parent.Length..] is not ("" or ['.' or '[', ..]))
            {
                continue;
            }
            string rest = field[parent.Length..];

            // The names of variables, labels and options are the user's.
            bool hasOwnFields = key is "ports" or "volumes" or "secrets" or "configs"
                || key.StartsWith("deploy.resources", StringComparison.Ordinal);
            return key + (hasOwnFields ? RenameInner(rest) : rest);
        }
        return "";
    }

    private static string RenameInner(string rest)
    {
        int start = rest.IndexOf('.', StringComparison.Ordinal) + 1;
        return Inner.TryGetValue(rest[start..], out string? name) ? rest[..start] + name : rest;
    }
}
