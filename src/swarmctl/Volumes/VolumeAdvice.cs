using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;

namespace Swarmctl.Volumes;

/// <summary>Warns when two tasks of a service would write to one named volume. Pure.</summary>
internal static class VolumeAdvice
{
    /// <summary>The warnings that a change causes, and all of them if it replaces the tasks: that is when two of them write.</summary>
    public static IEnumerable<string> Of(ServiceSpec before, ServiceSpec after) =>
        Equals(before.Task, after.Task) ? Of(after).Except(Of(before)) : Of(after);

    private static IEnumerable<string> Of(ServiceSpec spec)
    {
        if (NamedVolumes.ArePerNode(spec))
        {
            yield break;
        }
        var task = new SwarmTask { ServiceId = "service", ServiceAnnotations = spec.Annotations, Slot = 1 };
        bool hasReplicas = (spec.Replicated is not null || spec.ReplicatedJob is not null) && !NamedVolumes.HasOneTask(spec);
        string? startsFirst = spec.Update?.Order == UpdateConfig.Types.UpdateOrder.StartFirst ? "update"
            : spec.Rollback?.Order == UpdateConfig.Types.UpdateOrder.StartFirst ? "rollback"
            : null;
        foreach (Mount mount in (spec.Task?.Container?.Mounts ?? []).Where(static m => NamedVolumes.IsLocal(m) && !m.Readonly))
        {
            string name = UserText.Short(mount.Source);
            bool isStable = NamedVolumes.NameInSlot(mount, task, task.Slot) is not null;
            if (isStable && hasReplicas && !NamedVolumes.IsPerSlot(mount, task))
            {
                yield return $"several replicas write to volume {name}: those on one node share its files, and each node has different "
                    + $"data; give each replica its own volume with source={name}-{{{{.Task.Slot}}}}, or mark a cache with --label "
                    + $"{NamedVolumes.Label}={NamedVolumes.PerNode}";
            }
            else if (isStable && startsFirst is not null)
            {
                yield return $"with start-first, the old and the new task write to volume {name} at the same time, which can corrupt a "
                    + $"database: choose --{startsFirst}-order stop-first";
            }
        }
    }
}
