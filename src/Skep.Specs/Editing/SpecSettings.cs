using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Flags;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Duration = Google.Protobuf.WellKnownTypes.Duration;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Editing;

/// <summary>The inverse of <see cref="SpecBuilder"/>: the flags that produce a spec. Every spec has the same list of settings.</summary>
internal static class SpecSettings
{
    public static List<Setting> Of(ServiceSpec spec, ObjectIndex networks)
    {
        TaskSpec task = spec.Task ?? new();
        string? gui = spec.Annotations?.Labels.GetValueOrDefault(SkepLabels.Gui.Name);
        gui = GuiFlag.Gui.Choices.Contains(gui) ? gui : null;
        ulong? replicas = spec.Replicated?.Replicas ?? spec.ReplicatedJob?.TotalCompletions;
        var labels = SkepLabels.Requested(spec);
        IEnumerable<string> ofOtherFlags = SkepLabels.FlagLabels.Where(l => labels[l] is not null).Select(l => l.Name);
        return
        [
            One(F.Name, spec.Annotations?.Name),
            One(F.Runtime, ProcessRuntime.TryUnpack(task) is null ? null : "process", "container"),
            .. Program(ProcessForm.ProgramOf(task)),
            One(F.Mode, spec.ModeCase == default ? null : Scalars.Keyword(spec.ModeCase), "replicated"),
            One(F.Replicas, $"{replicas}", "1"),
            One(F.MaxConcurrent, $"{spec.ReplicatedJob?.MaxConcurrent}", $"{replicas}"),
            One(F.Schedule, labels[SkepLabels.Schedule]),
            One(F.TimeZone, labels[SkepLabels.TimeZone]),
            One(F.Autoscale, labels[SkepLabels.Autoscale]),
            One(F.UpdateCanary, labels[SkepLabels.Canary]),
            .. Resources(task.Resources ?? new()),
            Pairs(F.Label, PairList.Format(spec.Annotations?.Labels).Except([$"{SkepLabels.Gui.Name}={gui}"])
                .Where(pair => !ofOtherFlags.Contains(PairList.NameOf(pair)))),
            Switch(F.Privileged, labels.IsPrivileged),
            List(F.Device, labels.DeviceMappings.Select(d => $"{d}")) with { KeyOf = entry => DeviceMapping.Parse(entry).Target },
            List(F.SecurityOpt, HostOptions.SecurityOptionsOf(task.Container, labels))
                with { HasLongForm = true, KeyOf = SecurityOptionSyntax.KeyOf },
            List(F.Ports, (spec.Endpoint?.Ports ?? []).Select(PortSyntax.Format).Concat(labels.BoundPorts.Select(p => $"{p}")))
                with { Flag = F.Publish, HasLongForm = true, HasUniqueKeys = false },
            List(F.Route, labels.Routes.Select(r => $"{r}")) with { KeyOf = entry => RouteEntry.Parse(entry).Site },
            One(F.RouteCertificate, labels[SkepLabels.RouteCertificate]),
            List(F.Network, task.Networks.Select(n => NetworkSyntax.Format(networks.Find(n.Target)?.Name ?? n.Target, n)))
                with { HasLongForm = true, KeyOf = entry => Field(entry, "name") ?? entry },
            Keyword(F.EndpointMode, spec.Endpoint?.Mode ?? default),
            List(F.Constraint, task.Placement?.Constraints.Where(c => gui is null || c != DisplayLabel.ConstraintFor(gui))),
            List(F.PlacementPref, task.Placement?.Preferences.Select(PlacementSyntax.Format)),
            One(F.ReplicasMaxPerNode, $"{task.Placement?.MaxReplicas}", "0"),
            .. Restart(task.Restart, ModeMerge.IsJob(spec)),
            .. Update(F.Update, spec.Update),
            .. Update(F.Rollback, spec.Rollback),
            One(F.LogDriver, task.LogDriver?.Name),
            new(F.LogOpt, [.. PairList.Format(task.LogDriver?.Options)]),
            One(GuiFlag.Gui, gui),
        ];
    }

    private static Setting[] Program(ContainerSpec c) =>
    [
        One(F.Image, c.Image),
        new(F.Command, c.Command),
        new(F.Args, c.Args),
        Pairs(F.Env, c.Env),
        Pairs(F.ContainerLabel, PairList.Format(c.Labels)),
        List(F.Mount, c.Mounts.Where(m => !HostOptions.IsShmSize(m)).Select(MountSyntax.Format))
            with { HasLongForm = true, KeyOf = entry => Field(entry, "target") ?? "" },
        One(F.ShmSize, ResourceSyntax.FormatSize(c.Mounts.FirstOrDefault(HostOptions.IsShmSize)?.TmpfsOptions.SizeBytes ?? 0)),
        References(F.Secret, F.AddSecret, F.RmSecret, c.Secrets.Select(r => (r.SecretName, r.File))),
        References(F.Config, F.AddConfig, F.RmConfig, c.Configs.Select(r => (r.ConfigName, r.File))),
        One(F.Hostname, c.Hostname),
        List(F.Host, c.Hosts.SelectMany(HostSyntax.Format)),
        List(F.Dns, c.DnsConfig?.Nameservers),
        List(F.DnsSearch, c.DnsConfig?.Search),
        List(F.DnsOption, c.DnsConfig?.Options),
        One(F.User, c.User),
        List(F.Group, c.Groups),
        One(F.Dir, c.Dir),
        Switch(F.ReadOnly, c.ReadOnly),
        Switch(F.Tty, c.Tty),
        Switch(F.OpenStdin, c.OpenStdin),
        One(F.Init, c.Init switch { null => null, true => "true", false => "false" }),
        One(F.Isolation, c.Isolation.ToString().ToLowerInvariant(), "default"),
        One(F.CredentialSpec, CredentialSpecSyntax.Format(c.Privileges?.CredentialSpec)),
        One(F.StopSignal, c.StopSignal),
        Time(F.StopGracePeriod, c.StopGracePeriod),
        One(F.OomScoreAdj, $"{c.OomScoreAdj}", "0"),
        One(F.PidsLimit, $"{c.PidsLimit}", "0"),
        Pairs(F.Ulimit, c.Ulimits.Select(UlimitSyntax.Format)),
        Pairs(F.Sysctl, PairList.Format(c.Sysctls)),
        new(F.AddCapability, c.CapabilityAdd) { PerEntry = (F.AddCapability, F.RmCapability) },
        new(F.RmCapability, c.CapabilityDrop) { PerEntry = (F.RmCapability, F.AddCapability) },
        One(HealthFlags.Command, c.Healthcheck?.Test is ["CMD-SHELL", string command] ? command : null),
        Time(HealthFlags.Interval, c.Healthcheck?.Interval),
        Time(HealthFlags.Timeout, c.Healthcheck?.Timeout),
        Time(HealthFlags.StartPeriod, c.Healthcheck?.StartPeriod),
        Time(HealthFlags.StartInterval, c.Healthcheck?.StartInterval),
        One(HealthFlags.Retries, $"{c.Healthcheck?.Retries}", "0"),
        Switch(HealthFlags.Off, c.Healthcheck?.Test is [HealthFlags.None]),
    ];

    private static Setting[] Resources(ResourceRequirements r) =>
    [
        One(F.CpuReservation, ResourceSyntax.FormatCpus(r.Reservations?.NanoCpus ?? 0)),
        One(F.MemoryReservation, ResourceSyntax.FormatSize(r.Reservations?.MemoryBytes ?? 0)),
        One(F.CpuLimit, ResourceSyntax.FormatCpus(r.Limits?.NanoCpus ?? 0)),
        One(F.MemoryLimit, ResourceSyntax.FormatSize(r.Limits?.MemoryBytes ?? 0)),
        One(F.MemorySwap, r.SwapBytes is > 0 ? ResourceSyntax.FormatSize(r.SwapBytes.Value) : $"{r.SwapBytes}"),
        One(F.MemorySwappiness, $"{r.MemorySwappiness}"),
        Pairs(F.GenericResources, r.Reservations?.Generic.Select(ResourceSyntax.Format)),
    ];

    private static Setting[] Restart(RestartPolicy? policy, bool isJob) =>
    [
        One(
            F.RestartCondition,
            policy is null ? null : Scalars.Keyword(policy.Condition).Replace("on-", "", StringComparison.Ordinal),
            isJob ? "failure" : "any"),
        Time(F.RestartDelay, policy?.Delay),
        One(F.RestartMaxAttempts, $"{policy?.MaxAttempts}", "0"),
        Time(F.RestartWindow, policy?.Window),
    ];

    private static Setting[] Update(UpdateFlags flags, UpdateConfig? config) =>
    [
        // Also the default parallelism is given: it distinguishes an update config from none.
        new(flags.Parallelism, config is null ? [] : [$"{config.Parallelism}"]) { Default = $"{ServiceDefaults.UpdateParallelism}" },
        Time(flags.Delay, config?.Delay),
        Time(flags.Monitor, config?.Monitor),
        One(flags.MaxFailureRatio, config?.MaxFailureRatio.ToString("0.#########", CultureInfo.InvariantCulture), "0"),
        Keyword(flags.OnFailure, config?.FailureAction ?? default),
        Keyword(flags.Order, config?.Order ?? default),
    ];

    private static Setting One(Flag flag, string? value, string unset = "") =>
        new(flag, string.IsNullOrEmpty(value) || value == unset ? [] : [value]) { Default = unset };

    private static Setting Switch(Flag flag, bool value) => One(flag, value ? "true" : null, "false");

    private static Setting Time(Flag flag, Duration? value) => One(flag, value is null ? null : GoDuration.Format(value));

    private static Setting Keyword<T>(Flag flag, T value)
        where T : struct, Enum => One(flag, Scalars.Keyword(value), Scalars.Keyword(default(T)));

    private static Setting List(ListFlags flags, IEnumerable<string>? entries) =>
        new(flags.All, [.. entries ?? []]) { PerEntry = (flags.Add, flags.Remove) };

    private static Setting Pairs(ListFlags flags, IEnumerable<string>? entries) => List(flags, entries) with { KeyOf = PairList.NameOf };

    private static Setting References(Flag flag, Flag add, Flag remove, IEnumerable<(string Name, FileTarget File)> references) =>
        new(flag, [.. references.Where(r => r.File is not null).Select(r => ReferenceSyntax.Format(r.Name, r.File))])
        {
            PerEntry = (add, remove),
            HasLongForm = true,
            HasUniqueKeys = false,
            KeyOf = entry => Field(entry, "source") ?? entry.Split(':')[0],
        };

    // Keys are read without validating the entry, because a spec may contain what the flag would reject.
    private static string? Field(string entry, string key) =>
        entry.Contains('=') ? CsvLine.Split(entry).Where(f => PairList.NameOf(f) == key).Select(PairList.ValueOf).FirstOrDefault() : null;
}
