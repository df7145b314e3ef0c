using System.Text;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.V1;
using Mode = Docker.Swarmkit.V1.PortConfig.Types.PublishMode;

namespace Skep.Specs.Validation;

/// <summary>Warns about settings that are valid, but cannot work or have an effect that users may not expect.</summary>
public static class ServiceWarnings
{
    // Linux's limit (HOST_NAME_MAX).
    private const int MaxHostnameBytes = 64;

    /// <summary>Whether the warnings depend on the nodes. An update that replaces tasks reports that problem in its fit instead.</summary>
    public static bool DependOnNodes(ServiceSpec? before, ServiceSpec after) =>
        DependOnUsableNodes(before, after) || ChangesUses(before, after);

    /// <summary>The labels of a stored service that are not in effect, because a manager that does not know them admitted it.</summary>
    public static IEnumerable<SpecProblem> OfInactiveLabels(Service service) =>
        SkepLabels.GrantedBy(service.Spec, service).Select(static l => new SpecProblem
        {
            Field = $"annotations.labels.{l.Label.Name}",
            Message = $"label {l.Label.Name} has no effect until all managers support it and the service is updated",
        });

    /// <summary>The warnings that a change causes. Those about volumes are repeated whenever tasks are replaced.</summary>
    /// <param name="before">The stored spec; null for a new service.</param>
    /// <param name="after">The new spec.</param>
    /// <param name="nodes">The cluster's nodes; only read if <see cref="DependOnNodes"/>.</param>
    public static IEnumerable<SpecProblem> Of(ServiceSpec? before, ServiceSpec after, IEnumerable<Node> nodes)
    {
        int usable = DependOnUsableNodes(before, after) ? nodes.Count(IsUsable) : 0;
        before ??= new();
        return OfSettings(after, usable).Except(OfSettings(before, usable))
            .Concat(OfVolumes(after).Except(Equals(before.Task, after.Task) ? OfVolumes(before) : []))
            .Concat(ChangesUses(before, after) && nodes.Any() ? OfUses(after, nodes) : [])
            .Concat(Equals(before.Annotations, after.Annotations) ? [] : RouteWarnings.Of(after).Except(RouteWarnings.Of(before)))
            .Concat(ScheduleRules.Warnings(before, after))
            .Concat(UnknownLabels(after).Except(UnknownLabels(before)).Order(StringComparer.Ordinal).Select(OfUnknownLabel))
            .Take(PlanLimits.MaxProblems);
    }

    private static bool DependOnUsableNodes(ServiceSpec? before, ServiceSpec after) =>
        HeldHostPort(after) is not null && (before is null || Equals(before.Task, after.Task));

    private static bool ChangesUses(ServiceSpec? before, ServiceSpec after) =>
        SkepLabels.Requested(after).Used.Except(SkepLabels.Requested(before).Used).Any();

    private static IEnumerable<SpecProblem> OfUses(ServiceSpec spec, IEnumerable<Node> nodes) =>
        UsesRules.Unserved(SkepLabels.Requested(spec), nodes).Select(static u => Warning(UsesRules.Field, $"{u.Problem}: run {u.Fix}"));

    private static IEnumerable<SpecProblem> OfSettings(ServiceSpec spec, int nodes)
    {
        foreach (string path in HostBinds.HasOneWriter(spec) ? [] : SkepLabels.Requested(spec).CreatedPaths)
        {
            yield return Warning(
                "task.container.mounts",
                $"{UserText.Short(path)} is created only for a service with one replica that stays on its node: it must exist on "
                + "each task's node, and each node has its own data");
        }
        IEnumerable<string> written = NamedVolumes.HasOneTask(spec) ? [] : NamedVolumes.WrittenBy(spec).Select(static m => m.Volume);
        foreach (string volume in written.Intersect(SkepLabels.Requested(spec).GroupedVolumes))
        {
            yield return Warning(
                "task.container.mounts",
                $"several replicas write to volume {UserText.Short(volume)} on its node at the same time, which can corrupt a "
                + "database: if they only read, mount it read-only");
        }
        TimeSpan delay = ServiceDefaults.RestartDelayOf(spec.Task);
        TimeSpan window = ServiceDefaults.TimeOf(spec.Task?.Restart?.Window, TimeSpan.Zero);
        if (window > TimeSpan.Zero && window < delay)
        {
            yield return Warning(
                "task.restart.window",
                $"the restart window of {GoDuration.Format(window)} is shorter than the restart delay of {GoDuration.Format(delay)}, "
                + "so --restart-max-attempts is never reached: set --restart-window to several times the delay");
        }
        ProcessSpec? process = ProcessRuntime.Of(spec.Task);
        string runtime = process is null ? "task.container" : "task.process";
        string program = (process?.Command ?? spec.Task?.Container?.Command)?.FirstOrDefault() ?? "";
        if (program.Contains(' '))
        {
            yield return Warning(
                $"{runtime}.command",
                $"the executable's name \"{program}\" contains spaces; if they separate arguments, write --command "
                + program.Replace(' ', ','));
        }
        string hostname = process?.Hostname ?? spec.Task?.Container?.Hostname ?? "";
        int length = Encoding.UTF8.GetByteCount(hostname);
        if (length > MaxHostnameBytes && !hostname.Contains("{{", StringComparison.Ordinal))
        {
            yield return Warning(
                $"{runtime}.hostname",
                $"the hostname has {length} characters, and Linux allows {MaxHostnameBytes}: no task will start; "
                + "choose a shorter --hostname");
        }
        if (process is not null && spec.Endpoint?.Ports
            .FirstOrDefault(p => p.PublishMode == Mode.Ingress && p.PublishedPort != 0 && p.PublishedPort == p.TargetPort) is { } taken)
        {
            yield return Warning(
                "endpoint.ports",
                $"the process listens on port {taken.TargetPort} of its node, and the node's load balancer listens there, too, "
                + $"for ingress port {taken.PublishedPort}; these conflict: publish another port, or this one in host mode");
        }
        if (HeldHostPort(spec) is { } port && nodes > 0 && (spec.Global is not null || spec.Replicated?.Replicas >= (ulong)nodes))
        {
            yield return Warning(
                "update.order",
                $"updates start the new task first, but the old one still holds port {port.PublishedPort} of its node, and "
                + $"{(nodes == 1 ? "there is one node" : $"there are {nodes} nodes")}: every update will stall; choose "
                + "--update-order stop-first, or publish the port in ingress mode");
        }
    }

    // Two tasks would write to the same files.
    private static IEnumerable<SpecProblem> OfVolumes(ServiceSpec spec)
    {
        if (SkepLabels.Requested(spec).HasPerNodeVolumes)
        {
            yield break;
        }
        var task = new SwarmTask { ServiceId = "service", ServiceAnnotations = spec.Annotations, Slot = 1 };
        bool hasReplicas = !spec.IsGlobal() && !NamedVolumes.HasOneTask(spec);
        string? startsFirst = StartsFirst(spec.Update) ? "update" : StartsFirst(spec.Rollback) ? "rollback" : null;
        foreach (Mount mount in (spec.Task?.Container?.Mounts ?? []).Where(static m => NamedVolumes.IsLocal(m) && !m.Readonly))
        {
            string name = UserText.Short(mount.Source);
            bool isStable = NamedVolumes.NameInSlot(mount, task, task.Slot) is not null;
            bool isSharedOnPurpose = SkepLabels.Requested(spec).GroupedVolumes.Contains(mount.Source);
            if (isStable && hasReplicas && !isSharedOnPurpose && !NamedVolumes.IsPerSlot(mount, task))
            {
                yield return Warning(
                    "task.container.mounts",
                    $"several replicas write to volume {name}: those on one node share its files, and each node has different "
                    + $"data; give each replica its own volume with source={name}-{{{{.Task.Slot}}}}, keep them all on its node with "
                    + $"--label {SkepLabels.VolumeGroup.Name}={name}, or mark a cache with --label "
                    + $"{SkepLabels.Volumes.Name}={SkepLabels.PerNode}");
            }
            else if (isStable && startsFirst is not null)
            {
                yield return OfOverlap(startsFirst, name);
            }
        }
        if (startsFirst is not null && HostBinds.HasOneWriter(spec))
        {
            foreach (string data in ImageVolumes.Of(spec).Select(static kept => kept.Path).Concat(HostBinds.PathsOf(spec.Task)))
            {
                yield return OfOverlap(startsFirst, UserText.Short(data));
            }
        }
    }

    private static SpecProblem OfOverlap(string config, string data) => Warning(
        $"{config}.order",
        $"with start-first, the old and the new task write to {WrittenData.Describe(data)} at the same time, which can corrupt a "
        + $"database: choose --{config}-order stop-first");

    // Also catches a typo in the prefix, such as skpe.role, if the rest is the name of a label.
    private static IEnumerable<string> UnknownLabels(ServiceSpec spec) => (spec.Annotations?.Labels.Keys ?? []).Where(static key =>
        key != StackLabels.Node && !SkepLabels.All.Any(label => label.Name == key)
        && (key.StartsWith(SkepLabels.Prefix, StringComparison.OrdinalIgnoreCase)
            || (key.Split('.', 2) is [{ Length: <= 5 } prefix, var rest] && SkepLabels.All.Any(l => l.Name == SkepLabels.Prefix + rest)
                && (EditDistance.Of(prefix, "skep") == 1 || prefix.Order().SequenceEqual("ekps")))));

    private static SpecProblem OfUnknownLabel(string key)
    {
        string shown = UserText.Short(key);
        string nearest = SkepLabels.All.MinBy(label => EditDistance.Of(shown.ToLowerInvariant(), label.Name))!.Name;
        return Warning($"annotations.labels.{shown}", $"unknown label {shown} has no effect; the nearest known label is {nearest}");
    }

    private static SpecProblem Warning(string field, string message) => new() { Field = field, Message = message };

    private static bool StartsFirst(UpdateConfig? config) => config?.Order == UpdateConfig.Types.UpdateOrder.StartFirst;

    // A host port that the old task still holds when its replacement starts.
    private static PortConfig? HeldHostPort(ServiceSpec spec) => !StartsFirst(spec.Update) ? null
        : (spec.Endpoint?.Ports ?? []).Concat(SkepLabels.Requested(spec).BoundPorts.Select(static p => p.ToConfig()))
            .FirstOrDefault(static p => p.PublishMode == Mode.Host && p.PublishedPort != 0);

    private static bool IsUsable(Node node) =>
        node.Spec?.Availability is null or NodeSpec.Types.Availability.Active
            && node.Status?.State is null or NodeStatus.Types.State.Ready or NodeStatus.Types.State.Unknown;
}
