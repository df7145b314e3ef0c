using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Specs.Labels;

namespace Skep.Specs.Validation;

/// <summary>Checks a service whose containers join the network namespace of another service's.</summary>
public static class SharedNetworkRules
{
    private const string Field = "annotations.labels.skep.network-of";

    /// <summary>Checks the service that the label names.</summary>
    /// <param name="find">Finds a service's spec by its name.</param>
    public static void CheckOwner(ServiceSpec spec, Func<string, ServiceSpec?> find, SpecErrors errors)
    {
        if (SkepLabels.Requested(spec)[SkepLabels.NetworkOf] is not { } name)
        {
            return;
        }
        ServiceSpec? owner = find(name);
        string? stack = StackLabels.StackOf(spec.Annotations);
        if (owner is null || stack is null || StackLabels.StackOf(owner.Annotations) != stack || owner.Annotations.Name != name)
        {
            errors.AddMissing(Field, $"cannot use the network of {name}: expected a service of the same stack");
            return;
        }
        errors.AddIf(
            owner.Task?.Container is { } container && container.Labels.GetValueOrDefault(StackLabels.Namespace) != stack,
            Field,
            $"cannot use the network of {name}: its containers need the label {StackLabels.Namespace}={stack}",
            StatusCode.FailedPrecondition);
        errors.AddIf(
            name == spec.Annotations.Name || SkepLabels.Requested(owner)[SkepLabels.NetworkOf] is not null,
            Field,
            $"cannot use the network of {name}, which has none of its own: name the service that has the network",
            StatusCode.FailedPrecondition);
        errors.AddIf(
            owner.Task?.Container is null || owner.IsJob() || !NamedVolumes.HasOneTask(owner),
            Field,
            $"cannot use the network of {name}: expected a service that keeps one container running, with one replica",
            StatusCode.FailedPrecondition);
    }

    internal static void Check(ServiceSpec spec, SpecErrors errors)
    {
        var labels = SkepLabels.Requested(spec);
        if (labels[SkepLabels.NetworkOf] is { } owner && FindOwnSetting(spec, labels) is { } setting)
        {
            errors.Add(Field, $"a service that uses the network of {owner} cannot have {setting} of its own: set that on {owner}");
        }
    }

    private static string? FindOwnSetting(ServiceSpec spec, SkepLabels labels) => spec switch
    {
        _ when SpecReferences.NetworksOf(spec).Any() => "networks",
        _ when spec.Endpoint?.Ports.Count > 0 || labels.BoundPorts.Count > 0 => "ports",
        _ when labels.Routes.Count > 0 => "routes",
        _ when labels.Used.Count > 0 => $"the label {SkepLabels.Uses.Name}",
        { Task.Container.Hostname.Length: > 0 } => "a host name",
        { Task.Container.Hosts.Count: > 0 } => "extra hosts",
        { Task.Container.DnsConfig.Nameservers.Count: > 0 } => "DNS servers",
        _ => null,
    };
}
