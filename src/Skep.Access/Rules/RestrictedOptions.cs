using System.Security.Cryptography;
using System.Text;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.Specs.Stacks;

namespace Skep.Access.Rules;

/// <summary>A setting of a service that needs a role for the whole cluster, or a grant to its stack.</summary>
/// <param name="What">Its name in errors.</param>
/// <param name="Field">Where it is in the spec.</param>
/// <param name="Grant">The grant that allows exactly this setting; null if none can.</param>
internal sealed record RestrictedOption(string What, Permission Permission, string Field, string? Grant);

/// <summary>Finds the restricted options of a spec. Pure.</summary>
internal static class RestrictedOptions
{
    private const string Container = "task.container";
    private const string PrivilegedUlimit = "the ulimit rtprio, rttime, nice or memlock";
    private const string VolumeOrLog = "a service with a named volume or a log driver";

    /// <summary>Those that give a task control of its machine. On a manager it could reach the control socket.</summary>
    public static IEnumerable<RestrictedOption> OfHost(TaskSpec task)
    {
        if (task.Container is { } container)
        {
            return OfContainer(container);
        }
        string? what = ProcessRuntime.Of(task) switch
        {
            null => task.RuntimeCase == TaskSpec.RuntimeOneofCase.None ? null : "another runtime",
            var process when process.Mounts.Any(IsOfHost) => "a host mount",
            { CapabilityAdd.Count: > 0 } => "added capabilities",
            { OomScoreAdj: < 0 } => "a negative OOM score",
            var process when process.Ulimits.Any(IsPrivileged) => PrivilegedUlimit,
            { User.Length: > 0 } or { Groups.Count: > 0 } => "a host user or group",
            _ => null,
        };
        return what is null ? [] : [OfAdministrator(what, "task", grant: null)];
    }

    /// <summary>One for each entry of a label that <see cref="StackGrants.IsGrantable"/>.</summary>
    public static IEnumerable<RestrictedOption> OfLabel(ServiceLabel label, string value, ServiceSpec? spec)
    {
        Permission needed = label.Permission switch
        {
            LabelPermission.ClusterViewer => Permission.View,
            LabelPermission.ClusterOperator => Permission.Operate,
            _ => Permission.Administer,
        };
        IEnumerable<string> entries =
            label == SkepLabels.Uses ? SkepLabels.Requested(spec).Used.Select(static used => used.Name) : CsvLine.Split(value);
        return entries.Select(entry => new RestrictedOption(
            $"the label {label.Name}", needed, $"annotations.labels.{label.Name}", $"{StackGrants.KindOf(label)}={entry}"));
    }

    /// <summary>A named volume may hold the data of any team. Null for other mounts.</summary>
    public static RestrictedOption? OfVolume(Mount mount, int index) => mount is { Type: Mount.Types.Type.Volume, Source.Length: > 0 }
        ? new(VolumeOrLog, Permission.Operate, $"{Container}.mounts[{index}]", GrantFor(mount))
        : null;

    public static RestrictedOption OfLogDriver(Driver driver) =>
        new(VolumeOrLog, Permission.Operate, "task.log_driver", $"{StackGrants.LogDriver}={Describe(driver)}");

    /// <summary>Whether a log driver only writes rotated files on the node.</summary>
    public static bool IsLocalLog(Driver driver) => driver.Name is "" or "json-file" or "local" or "none"
        && driver.Options.Keys.All(static key => key is "max-size" or "max-file" or "compress" or "tag" or "labels" or "env");

    private static IEnumerable<RestrictedOption> OfContainer(ContainerSpec container)
    {
        foreach ((int index, Mount mount) in container.Mounts.Index().Where(static mount => IsOfHost(mount.Item)))
        {
            yield return OfAdministrator("a host mount", $"{Container}.mounts[{index}]", GrantFor(mount));
        }
        foreach (string capability in container.CapabilityAdd.Select(static name => name.ToUpperInvariant()))
        {
            string name = capability.StartsWith("CAP_", StringComparison.Ordinal) ? capability["CAP_".Length..] : capability;
            yield return OfAdministrator("added capabilities", $"{Container}.capability_add", $"{StackGrants.Capability}={name}");
        }
        if (container.OomScoreAdj < 0)
        {
            string grant = FormattableString.Invariant($"{StackGrants.OomScore}={container.OomScoreAdj}");
            yield return OfAdministrator("a negative OOM score", $"{Container}.oom_score_adj", grant);
        }
        foreach (ContainerSpec.Types.Ulimit ulimit in container.Ulimits.Where(IsPrivileged))
        {
            string grant = FormattableString.Invariant($"{StackGrants.Ulimit}={ulimit.Name}={ulimit.Soft}:{ulimit.Hard}");
            yield return OfAdministrator(PrivilegedUlimit, $"{Container}.ulimits", grant);
        }
        foreach (string? grant in GrantsForPrivileges(container))
        {
            yield return OfAdministrator("security options", $"annotations.labels.{SkepLabels.SecurityOpt.Name}", grant);
        }
    }

    private static IEnumerable<string?> GrantsForPrivileges(ContainerSpec container)
    {
        if (container.Privileges is null or { CredentialSpec: null, SelinuxContext: null, Seccomp: null, Apparmor: null })
        {
            return [];
        }
        if (container.Privileges.CredentialSpec is not null)
        {
            return [null];
        }
        return HostOptions.SecurityOptionsOf(container, default).Where(static option => option != "no-new-privileges")
            .Select(static option => $"{StackGrants.KindOf(SkepLabels.SecurityOpt)}={WithoutProfile(option)}").DefaultIfEmpty();

        static string WithoutProfile(string option) =>
            option.StartsWith("seccomp=", StringComparison.Ordinal) && option != "seccomp=unconfined"
            ? $"seccomp=sha256:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(option)))}"
            : option;
    }

    private static string? GrantFor(Mount mount)
    {
        string? grant = mount switch
        {
            { Type: Mount.Types.Type.Bind } when mount.Source.AsSpan().IndexOfAny(':', ',') < 0 => GrantForBind(mount),
            { Type: Mount.Types.Type.Volume, VolumeOptions.DriverConfig: { } driver } when !mount.Source.Contains(',') =>
                $"{StackGrants.OfVolume(mount.Source)},driver={Describe(driver)}",
            { Type: Mount.Types.Type.Volume, VolumeOptions: null or { DriverConfig: null } } when !mount.Source.Contains(',') =>
                StackGrants.OfVolume(mount.Source),
            _ => null,
        };

        // Other templates can expand to any path or name, as the service's labels say.
        return grant?.Replace("{{.Task.Slot}}", "").Contains("{{", StringComparison.Ordinal) == false ? grant : null;
    }

    private static string GrantForBind(Mount mount)
    {
        List<string> options = [];
        if (mount is { Readonly: true, BindOptions: not { Readonlynonrecursive: true } })
        {
            options.Add("ro");
        }
        if (mount.BindOptions?.Propagation is { } propagation and not Mount.Types.BindOptions.Types.Propagation.Rprivate)
        {
            options.Add(propagation.ToString().ToLowerInvariant());
        }
        return $"{StackGrants.Bind}={mount.Source}{(options.Count > 0 ? ":" : "")}{string.Join(',', options)}";
    }

    // An equals sign in a key would let one option pass for another.
    private static string Describe(Driver driver) => CsvLine.Join(
    [
        driver.Name,
        .. driver.Options.OrderBy(static option => option.Key, StringComparer.Ordinal)
            .Select(static option => $"{Uri.EscapeDataString(option.Key)}={option.Value}"),
    ]);

    private static RestrictedOption OfAdministrator(string what, string field, string? grant) =>
        new($"a service with {what}", Permission.Administer, field, grant);

    private static bool IsOfHost(Mount mount) => !EngineApiMounts.BindsPlaceholder(mount)
        && (mount.Type is not (Mount.Types.Type.Volume or Mount.Types.Type.Tmpfs) || mount.VolumeOptions?.DriverConfig is not null);

    // These let a task starve its node of CPU time or memory. A limit of 0 grants nothing.
    private static bool IsPrivileged(ContainerSpec.Types.Ulimit ulimit) =>
        ulimit.Name.ToLowerInvariant() is "rtprio" or "rttime" or "nice" or "memlock" && ulimit is not { Soft: 0, Hard: 0 };
}
