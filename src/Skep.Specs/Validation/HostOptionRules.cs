using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.Specs.Notations;

namespace Skep.Specs.Validation;

/// <summary>Checks that the tasks of a service can have the host options in its labels.</summary>
public static class HostOptionRules
{
    /// <summary>The path of the bound ports in a spec.</summary>
    public const string PortsField = "annotations.labels.skep.ports";

    /// <summary>Why bound ports cannot work on a network; null if they can, or there are none.</summary>
    public static string? WhyNotOn(Network network, SkepLabels labels) =>
        labels.BoundPorts is not [var port, ..] || !EngineNetworks.Has(network) ? null
        : network.Spec.Annotations.Name switch
        {
            EngineNetworks.Bridge => null,
            EngineNetworks.Host => $"port {port} cannot be bound to an address on the network host, where the container itself chooses "
                + "the addresses that it listens on: remove the port or the network",
            var name => $"port {port} needs a network, and a container on the network {name} has none: remove the port or the network",
        };

    /// <summary>Why a task cannot have the host options in its service's labels; null if it can.</summary>
    public static (ServiceLabel Label, string Reason)? WhyNotFor(TaskSpec? task, SkepLabels labels)
    {
        if (task?.Generic is not null && SkepLabels.HostOptionLabels.FirstOrDefault(l => labels[l] is not null) is { } label)
        {
            return (label, label == SkepLabels.Ports
                ? $"port {labels.BoundPorts[0]} cannot be bound to an address, because a process itself chooses the addresses that it "
                    + "listens on: remove the port, or run it in a container"
                : $"label {label.Name} applies only to containers: remove it, or run the service in a container");
        }
        if (labels.IsPrivileged && labels.SecurityOptions.Any(static o => o is SecurityOptionSyntax.CustomSeccomp or "seccomp=builtin"))
        {
            return (SkepLabels.SecurityOpt, "engines ignore the seccomp profile of a privileged container: remove one of the two options");
        }
        bool lacksProfile = labels.SecurityOptions.Contains(SecurityOptionSyntax.CustomSeccomp)
            && HostOptions.SecurityOptionsOf(task?.Container, labels).Contains(SecurityOptionSyntax.CustomSeccomp);
        return lacksProfile
            ? (SkepLabels.SecurityOpt,
                $"label {SkepLabels.SecurityOpt.Name} lists {SecurityOptionSyntax.CustomSeccomp}, but the spec has no "
                + "seccomp profile: add it with --security-opt-add seccomp=FILE, or remove the option with --security-opt-rm seccomp")
            : null;
    }

    /// <summary>Why a cluster cannot admit a host option: one of its managers would store it without effect. Null if it can.</summary>
    public static string? WhyNotAdmitted(ServiceLabel label, IEnumerable<Node> nodes) =>
        nodes.FirstOrDefault(n => n is { Role: NodeRole.Manager, Description: not null } && LabelLevel.Of(n) < label.Level) is { } manager
            ? $"the option in label {label.Name} needs Skep {label.Release} or later on all managers, and {ObjectNames.Of(manager)} does "
                + "not support it: upgrade the manager, or remove the option"
            : null;

    /// <summary>
    /// A host option that a create or update would put into effect, or apply to another task spec; null if there is none.
    /// </summary>
    public static ServiceLabel? NeedsAdmission(ServiceSpec spec, Service? stored) =>
        SkepLabels.GrantedBy(spec, Equals(spec.Task, stored?.Spec?.Task) ? stored : null)
            .Select(static granted => granted.Label).FirstOrDefault(SkepLabels.HostOptionLabels.Contains);

    /// <summary>
    /// An option with power over the host that an earlier release stored without checking who set it, and that an update would put into
    /// effect in passing; null if there is none. Changing its value or forcing the update confirms it.
    /// </summary>
    public static ServiceLabel? Unconfirmed(ServiceSpec spec, Service? stored) =>
        stored is null || spec.Task?.ForceUpdate != stored.Spec?.Task?.ForceUpdate ? null : SkepLabels.GrantedBy(spec, stored)
            .Where(granted => granted.Value == SkepLabels.Requested(stored.Spec)[granted.Label])
            .Select(static granted => granted.Label)
            .FirstOrDefault(
                static label => label.Permission == LabelPermission.Administrator && SkepLabels.HostOptionLabels.Contains(label));

    internal static void Check(ServiceSpec spec, SpecErrors errors)
    {
        var labels = SkepLabels.Requested(spec);
        if (WhyNotFor(spec.Task, labels) is var (label, reason))
        {
            errors.Add($"annotations.labels.{label.Name}", reason);
        }
        if (labels.DeviceMappings.GroupBy(static device => device.Target).FirstOrDefault(static same => same.Count() > 1) is { } twice)
        {
            errors.Add(
                $"annotations.labels.{SkepLabels.Devices.Name}",
                $"several devices have the path {UserText.Short(twice.Key)} in the container: give each its own path");
        }
        CheckPorts(spec.Endpoint, labels.BoundPorts, errors);
        SharedNetworkRules.Check(spec, errors);
    }

    private static void CheckPorts(EndpointSpec? endpoint, IReadOnlyList<BoundPort> bound, SpecErrors errors)
    {
        foreach (IGrouping<(uint, PortConfig.Types.Protocol), BoundPort> same in
            bound.Where(static p => p.PublishedPort != 0).GroupBy(static p => (p.PublishedPort, p.Protocol)))
        {
            if (endpoint?.Ports.FirstOrDefault(p => (p.PublishedPort, p.Protocol) == same.Key) is { } open)
            {
                errors.Add(
                    PortsField,
                    $"port {same.First()} conflicts with {PortSyntax.Format(open)}, which is published on all "
                    + "addresses: remove one of them");
            }
            foreach ((int index, BoundPort port) in same.Index())
            {
                if (same.Take(index).FirstOrDefault(earlier => BoundPort.Overlap(earlier.Address, port.Address)) is { } other)
                {
                    errors.Add(PortsField, $"port {port} conflicts with {other}: remove one of them, or publish another port");
                }
            }
        }
    }
}
