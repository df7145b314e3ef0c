using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Specs.Labels;

namespace Skep.Specs;

/// <summary>
/// The default settings of services. They are added when a spec is read and never stored, so the stored spec is exactly what the user
/// wrote. The values are SwarmKit's (api/defaults/service.go).
/// </summary>
public static class ServiceDefaults
{
    /// <summary>The time between the stop signal and killing a container: 10 s.</summary>
    public static readonly TimeSpan StopGracePeriod = TimeSpan.FromSeconds(10);

    /// <summary>The same for a task that has ended, whose agent may have applied <see cref="ComposeDefaults"/>.</summary>
    public static RestartPolicy.Types.RestartCondition RestartConditionAfter(SwarmTask task) =>
        task.Status?.Message == TaskErrors.FinalExit ? RestartPolicy.Types.RestartCondition.OnFailure : RestartConditionOf(task.Spec);

    /// <summary>The time before a slot's next task starts: 5 s.</summary>
    public static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(5);

    /// <summary>How long an updated task is monitored for failures: 5 s.</summary>
    public static readonly TimeSpan UpdateMonitor = TimeSpan.FromSeconds(5);

    /// <summary>After which endings a task is started again: all.</summary>
    public const RestartPolicy.Types.RestartCondition RestartCondition = RestartPolicy.Types.RestartCondition.Any;

    /// <summary>How often a failed task is retried in one run of a scheduled job.</summary>
    public const ulong ScheduledJobRetries = 3;

    /// <summary>How many slots are updated at the same time: 1. (An explicit parallelism of 0 means all.)</summary>
    public const ulong UpdateParallelism = 1;

    /// <summary>
    /// Creates the default settings for updates and rollbacks: one slot at a time, monitored for 5 s, stop first, pause on failure.
    /// </summary>
    public static UpdateConfig NewUpdateConfig() => new()
    {
        Parallelism = UpdateParallelism,
        Monitor = Duration.FromTimeSpan(UpdateMonitor),
        FailureAction = UpdateConfig.Types.FailureAction.Pause,
        Order = UpdateConfig.Types.UpdateOrder.StopFirst,
    };

    /// <summary>Creates the default restart policy: always, after 5 s.</summary>
    public static RestartPolicy NewRestartPolicy() => new()
    {
        Condition = RestartCondition,
        Delay = Duration.FromTimeSpan(RestartDelay),
    };

    /// <summary>Returns a copy of a spec with all defaults filled in, for GetService with <c>insert_defaults</c>.</summary>
    public static ServiceSpec Interpolate(ServiceSpec spec)
    {
        ServiceSpec full = spec.Clone();
        TaskSpec task = full.Task ??= new();
        if (task.Container is { } container)
        {
            container.StopGracePeriod ??= Duration.FromTimeSpan(StopGracePeriod);
            container.PullOptions ??= new();
            container.DnsConfig ??= new();
        }
        task.Resources ??= new();
        task.Placement ??= new();
        task.Restart ??= ComposeDefaults.IsExitFinal(spec)
            ? new() { Condition = RestartPolicy.Types.RestartCondition.OnFailure }
            : NewRestartPolicy();
        task.Restart.Delay ??= Duration.FromTimeSpan(RestartDelay);
        full.Update ??= NewUpdateConfig();
        full.Update.Monitor ??= Duration.FromTimeSpan(UpdateMonitor);
        full.Rollback ??= NewUpdateConfig();
        full.Rollback.Monitor ??= Duration.FromTimeSpan(UpdateMonitor);
        return full;
    }

    /// <summary>
    /// A copy of a spec with the labels that managers store. A new process service gets <see cref="SkepLabels.Workdir"/>, and a service
    /// gets <see cref="SkepLabels.Ingress"/> with its first ingress port, and <see cref="SkepLabels.Swap"/> with the first memory limit of
    /// its processes. An update keeps these, <see cref="SkepLabels.Defaults"/> and the <see cref="DataLabels"/>.
    /// With <see cref="SkepLabels.EngineApi"/>, binds of the engine's socket become <see cref="EngineApiMounts.Placeholder"/>.
    /// </summary>
    /// <param name="stored">The spec before an update; null for a new service.</param>
    public static ServiceSpec WithLabels(ServiceSpec spec, ServiceSpec? stored)
    {
        ServiceSpec copy = spec.Clone();
        Keep(SkepLabels.Workdir, stored is null && spec.Task?.Generic?.Kind == NodeTraits.ProcessRuntime ? SkepLabels.Private : null);
        Keep(SkepLabels.Ingress, HasIngressPort(spec) && !HasIngressPort(stored) ? SkepLabels.ClusterIngress : null);
        Keep(SkepLabels.Swap, LimitsProcessMemory(spec) && !LimitsProcessMemory(stored) ? SkepLabels.Limited : null);
        Keep(SkepLabels.Defaults, initial: null);
        DataLabels.Keep(copy, stored);
        EngineApiMounts.Restrict(copy);
        if (copy.Replicated is { } replicated && SkepLabels.Requested(copy).Autoscaling is { } policy)
        {
            replicated.Replicas = policy.Keep(replicated.Replicas, stored?.Replicated?.Replicas);
        }

        // Without a limit, a run that always fails would never end, and all later times would be skipped.
        if (SkepLabels.Requested(copy).IsScheduled && copy.Task is { Restart: null or { MaxAttempts: 0 } } task
            && RestartConditionOf(task) != RestartPolicy.Types.RestartCondition.None)
        {
            task.Restart ??= new() { Condition = RestartPolicy.Types.RestartCondition.OnFailure };
            task.Restart.MaxAttempts = ScheduledJobRetries;
        }
        return copy;

        void Keep(ServiceLabel label, string? initial)
        {
            if ((SkepLabels.Requested(stored)[label] ?? initial) is { } value)
            {
                copy.Annotations?.Labels.TryAdd(label.Name, value);
            }
        }

        static bool HasIngressPort(ServiceSpec? spec) => spec?.Endpoint?.Ports.Any(static port => port is
        {
            PublishMode: PortConfig.Types.PublishMode.Ingress, Protocol: PortConfig.Types.Protocol.Tcp or PortConfig.Types.Protocol.Udp,
        }) == true;
    }

    /// <summary>The time between the stop signal and killing a container of this spec.</summary>
    public static TimeSpan StopGracePeriodOf(TaskSpec? spec) =>
        TimeOf(spec?.Container?.StopGracePeriod ?? ProcessRuntime.Of(spec)?.StopGracePeriod, StopGracePeriod);

    /// <summary>After which endings a task of this spec is started again.</summary>
    public static RestartPolicy.Types.RestartCondition RestartConditionOf(TaskSpec? spec) => spec?.Restart?.Condition ?? RestartCondition;

    /// <summary>The time before a slot's next task starts.</summary>
    public static TimeSpan RestartDelayOf(TaskSpec? spec) => TimeOf(spec?.Restart?.Delay, RestartDelay);

    /// <summary>Converts a duration from the wire; returns the default if it is missing, negative or out of range.</summary>
    public static TimeSpan TimeOf(Duration? duration, TimeSpan absent)
    {
        if (duration is null || duration.Seconds < 0 || duration.Nanos is < 0 or > 999_999_999 || duration.Seconds > Duration.MaxSeconds)
        {
            return absent;
        }
        return duration.ToTimeSpan();
    }

    private static bool LimitsProcessMemory(ServiceSpec? spec) =>
        spec?.Task is { Generic.Kind: NodeTraits.ProcessRuntime, Resources.Limits.MemoryBytes: > 0 };
}
