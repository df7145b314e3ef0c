using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Skep.Specs.Labels;

namespace Skep.Specs.Stacks;

/// <summary>The job that runs one command with a service's settings, for <c>swarmctl stack run</c>. Pure.</summary>
public static partial class OneOffJobs
{
    /// <summary>How many can exist for one service at a time. Their names are reused, because the records of volumes list them.</summary>
    public const int MaxPerService = 99;

    private const int MaxBaseLength = 56;

    // They bring traffic, more tasks or more runs, or create directories.
    private static readonly ServiceLabel[] Dropped =
    [
        SkepLabels.Route, SkepLabels.RouteCertificate, SkepLabels.Ports, SkepLabels.Ingress, SkepLabels.Schedule, SkepLabels.TimeZone,
        SkepLabels.Canary, SkepLabels.Autoscale, SkepLabels.Defaults, SkepLabels.BindCreate, SkepLabels.ImageVolumes,
        SkepLabels.RouteMiddlewares, SkepLabels.RouteTimeout, SkepLabels.Stopped, SkepLabels.Replicated,
    ];

    /// <param name="number">From 1 to <see cref="MaxPerService"/>.</param>
    public static string NameOf(string service, int number) =>
        FormattableString.Invariant($"{service[..Math.Min(service.Length, MaxBaseLength)]}-run-{number}");

    /// <summary>Whether a name is that of a service's job.</summary>
    public static bool IsNameOf(string name, string service) => Suffix().Replace(name, "-run-1") == NameOf(service, 1);

    /// <summary>The job's spec, without a name. It has the service's networks and data, and gets none of its traffic.</summary>
    /// <param name="nodeId">Where the service's first slot has run last; null if nowhere.</param>
    public static ServiceSpec Of(Service service, string? nodeId)
    {
        ServiceSpec spec = service.Spec.Clone();
        IDictionary<string, string> labels = spec.Annotations.Labels;
        bool hasPinnedVolumes = NamedVolumes.HasOneTask(spec) || SkepLabels.Of(service).GroupedVolumes.Count > 0
            || spec.Task.Container.Mounts.Any(static mount => mount.Source.Contains(".Task.Slot", StringComparison.Ordinal));
        if (!hasPinnedVolumes && spec.Task.Container.Mounts.Any(NamedVolumes.IsLocal))
        {
            // Otherwise its one task would pin them, for the service too.
            labels[SkepLabels.Volumes.Name] = SkepLabels.PerNode;
        }
        bool hasUnpinnedData =
            labels.ContainsKey(SkepLabels.Volumes.Name) || (HostBinds.NodeOf(spec) is null && HostBinds.WrittenBy(spec.Task).Any());
        if (hasUnpinnedData && nodeId is not null)
        {
            StackNodes.Constrain(spec, nodeId);
        }
        Array.ForEach(Dropped, label => labels.Remove(label.Name));
        labels.Remove(StackLabels.StoppedFor);
        labels.Remove(StackLabels.Successors);
        labels[SkepLabels.Run.Name] = spec.Annotations.Name;
        RemoveTraefikLabels(labels);
        RemoveTraefikLabels(spec.Task.Container.Labels);
        foreach (NetworkAttachmentConfig attachment in spec.Task.Networks)
        {
            attachment.Aliases.Clear();
            attachment.Addresses.Clear();
        }

        // The names of volumes may depend on the service and the slot.
        var firstTask = new SwarmTask { ServiceId = service.Id, ServiceAnnotations = service.Spec.Annotations, Slot = 1 };
        foreach (Mount mount in spec.Task.Container.Mounts.Where(NamedVolumes.IsLocal))
        {
            mount.Source = NamedVolumes.NameInSlot(mount, firstTask, slot: 1) ?? mount.Source;
        }
        spec.ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 1 };
        (spec.Update, spec.Rollback) = (null, null);
        spec.Endpoint = new() { Mode = EndpointSpec.Types.ResolutionMode.Dnsrr };
        spec.Task.Restart = new() { Condition = RestartPolicy.Types.RestartCondition.None };
        spec.Task.Container.Healthcheck = new() { Test = { "NONE" } };
        spec.Task.Container.OpenStdin = true;
        return spec;
    }

    private static void RemoveTraefikLabels(IDictionary<string, string> labels) =>
        labels.Keys.Where(static key => key.StartsWith("traefik.", StringComparison.OrdinalIgnoreCase)).ToList()
            .ForEach(key => labels.Remove(key));

    [GeneratedRegex(@"-run-[0-9]{1,2}\z")]
    private static partial Regex Suffix();
}
