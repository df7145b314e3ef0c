using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.Specs.Routes;

namespace Skep.Specs.Validation;

/// <summary>The rules for canaries and autoscaling, which both add tasks to a service, and for replicated volumes.</summary>
public static class ReplicaRules
{
    /// <summary>Rejects the labels if a manager would ignore them.</summary>
    public static void CheckManagers(ServiceSpec spec, Func<IEnumerable<Node>> nodes, SpecErrors errors)
    {
        foreach (ServiceLabel label in LabelsOf(spec))
        {
            if (HostOptionRules.WhyNotAdmitted(label, nodes()) is { } why)
            {
                errors.Add(FieldOf(label), why, StatusCode.FailedPrecondition);
            }
        }
    }

    /// <summary>The labels of a spec that these rules apply to.</summary>
    public static IEnumerable<ServiceLabel> LabelsOf(ServiceSpec spec) =>
        new[] { SkepLabels.Canary, SkepLabels.Autoscale }.Where(label => SkepLabels.Requested(spec)[label] is not null);

    internal static void Check(ServiceSpec spec, SpecErrors errors)
    {
        var labels = SkepLabels.Requested(spec);
        foreach (ServiceLabel label in LabelsOf(spec))
        {
            string what = label == SkepLabels.Canary ? "canaries" : "autoscaling";
            errors.AddIf(spec.Replicated is null, FieldOf(label), $"only replicated services can have {what}");
            if (!labels.HasPerNodeVolumes && spec.Task?.Container?.Mounts.FirstOrDefault(NamedVolumes.IsLocal) is { } mount)
            {
                errors.Add(
                    FieldOf(label),
                    $"a service with the local volume {UserText.Short(mount.Source)} cannot have {what}, because another task would share "
                    + $"its data or start without it; if it is a cache, add the label {SkepLabels.Volumes.Name}={SkepLabels.PerNode}");
            }
        }
        errors.AddIf(
            labels.HasReplicatedVolumes
                && (spec.Replicated is null || labels.HasPerNodeVolumes || !NamedVolumes.PerSlotMountsOf(spec).Any()),
            FieldOf(SkepLabels.Replicated),
            $"the label {SkepLabels.Replicated.Name} needs a replicated service with a pinned volume for each slot, such as "
                + "data-{{.Task.Slot}}");
        errors.AddIf(
            labels.Autoscaling?.Requests is not null && !ServiceRoutes.MayHave(spec),
            FieldOf(SkepLabels.Autoscale),
            "scaling by requests needs an HTTP route: add one with --route");
    }

    private static string FieldOf(ServiceLabel label) => $"annotations.labels.{label.Name}";
}
