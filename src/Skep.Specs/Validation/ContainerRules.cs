using System.Net;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using static Skep.Api.UserText;

namespace Skep.Specs.Validation;

/// <summary>Validates container specs. Errors that only an engine can detect are left to the engine.</summary>
internal static class ContainerRules
{
    private const long MinDurationNanoseconds = 1_000_000;

    public static void Check(ContainerSpec container, SpecErrors errors)
    {
        ReferenceRules.CheckSecrets(container.Secrets, errors);
        ReferenceRules.CheckConfigs(container.Configs, container.Privileges?.CredentialSpec?.Config ?? "", errors);
        CheckImage(container.Image, errors);
        CheckEnv(container.Env, "ContainerSpec", errors);
        MountRules.Check(container.Mounts, errors);
        CheckHealth(container.Healthcheck ?? new(), errors.At("healthcheck"));
        errors.CheckNotNegative(container.StopGracePeriod, "stop_grace_period", "ContainerSpec: stop grace period");
        errors.CheckKnown(container.Isolation, "isolation", "ContainerSpec: isolation");
        foreach ((string server, SpecErrors at) in errors.Each("dns_config.nameservers", container.DnsConfig?.Nameservers))
        {
            if (!IPAddress.TryParse(server, out _))
            {
                at.Add("", $"ContainerSpec: nameserver {Quote(server)} is not an IP address");
            }
        }
        if (container.PidsLimit < -1)
        {
            errors.Add("pids_limit", $"ContainerSpec: pids limit {container.PidsLimit} is not a number of processes, nor -1 for no limit");
        }
        foreach ((string key, string value) in container.Sysctls)
        {
            if (key.Length == 0 || key.Contains('=', StringComparison.Ordinal))
            {
                errors.Add("sysctls", $"ContainerSpec: sysctl {Quote($"{key}={value}")} has no key such as net.core.somaxconn");
            }
        }
        foreach ((string capability, SpecErrors at) in errors.Each("capability_add", container.CapabilityAdd)
            .Concat(errors.Each("capability_drop", container.CapabilityDrop)))
        {
            if (capability.Length == 0 || !capability.All(c => char.IsAsciiLetter(c) || c == '_'))
            {
                at.Add("", $"ContainerSpec: {Quote(capability)} is not a capability such as CAP_NET_ADMIN");
            }
        }
        CheckUlimits(container.Ulimits, "ContainerSpec", errors);
        CheckOomScore(container.OomScoreAdj, "ContainerSpec", errors);
    }

    /// <summary>Checks the ulimits of a process.</summary>
    public static void CheckUlimits(IEnumerable<ContainerSpec.Types.Ulimit> ulimits, string where, SpecErrors errors)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach ((ContainerSpec.Types.Ulimit limit, SpecErrors at) in errors.Each("ulimits", ulimits))
        {
            if (limit.Name.Length == 0 || !seen.Add(limit.Name))
            {
                at.Add("name", $"{where}: ulimit {Quote(limit.Name)} is given twice or has no name");
            }
            if (limit.Soft < -1 || limit.Hard < -1)
            {
                at.Add("", $"{where}: ulimit {limit.Name}={limit.Soft}:{limit.Hard} is below -1, which means no limit");
            }
            else if (limit.Hard != -1 && (limit.Soft > limit.Hard || limit.Soft == -1))
            {
                at.Add(
                    "",
                    $"{where}: ulimit soft limit must be less than or equal to hard limit: {limit.Name}={limit.Soft}:{limit.Hard}");
            }
        }
    }

    /// <summary>Checks the adjustment of the OOM score.</summary>
    public static void CheckOomScore(long value, string where, SpecErrors errors)
    {
        errors.AddIf(value is < -1000 or > 1000, "oom_score_adj", $"{where}: oom_score_adj {value} is not between -1000 and 1000");
    }

    /// <summary>Checks environment variables, NAME=VALUE. A name without a value means that the variable is not set.</summary>
    public static void CheckEnv(IEnumerable<string> variables, string where, SpecErrors errors)
    {
        foreach ((string variable, SpecErrors at) in errors.Each("env", variables))
        {
            if (variable.Length == 0 || variable[0] == '=' || variable.Contains('\0', StringComparison.Ordinal))
            {
                at.Add("", $"{where}: environment variable {Quote(variable)} is not NAME=VALUE");
            }
        }
    }

    private static void CheckImage(string image, SpecErrors errors)
    {
        if (image.Length == 0)
        {
            errors.Add("image", "ContainerSpec: image reference must be provided");
        }
        else if (!ImageReference.TryParse(image, out _))
        {
            errors.Add("image", $"ContainerSpec: {Quote(image)} is not a valid repository/tag");
        }
    }

    private static void CheckHealth(HealthConfig health, SpecErrors errors)
    {
        CheckHealth(health.Interval, "Interval", errors.At("interval"));
        CheckHealth(health.Timeout, "Timeout", errors.At("timeout"));
        CheckHealth(health.StartPeriod, "StartPeriod", errors.At("start_period"));
        CheckHealth(health.StartInterval, "StartInterval", errors.At("start_interval"));
        errors.AddIf(health.Retries < 0, "retries", "ContainerSpec: Retries in HealthConfig cannot be negative");
        if (health.Test.Count > 0 && health.Test[0] is not ("" or "NONE" or "CMD" or "CMD-SHELL"))
        {
            errors.Add(
                "test",
                $"ContainerSpec: Test in HealthConfig starts with {Quote(health.Test[0])}, not with NONE, CMD or CMD-SHELL");
        }
    }

    private static void CheckHealth(Duration? duration, string field, SpecErrors errors)
    {
        if (errors.Nanoseconds(duration, "", $"ContainerSpec: {field} in HealthConfig") is { } value and not 0
            && value < MinDurationNanoseconds)
        {
            errors.Add("", $"ContainerSpec: {field} in HealthConfig cannot be less than 1ms");
        }
    }
}
