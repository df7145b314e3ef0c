using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Skep.Manager.Allocation;
using Skep.Specs;
using Skep.V1;

namespace Skep.Manager.Listing;

/// <summary>What the rows of several lists have in common. Pure.</summary>
internal static class RowParts
{
    /// <summary>The image of a container, or the command of a process.</summary>
    public static string ImageOf(TaskSpec? spec) =>
        ProcessRuntime.Of(spec) is { } process
            ? process.Command.Concat(process.Args).FirstOrDefault() ?? ""
            : ImageReference.ForTable(spec?.Container?.Image ?? "");

    /// <summary>The labels of an object.</summary>
    public static MapField<string, string> LabelsOf(Annotations? annotations) => annotations?.Labels ?? [];

    /// <summary>The labels of an object as a text to search in.</summary>
    public static string LabelText(Annotations? annotations) =>
        string.Join(' ', LabelsOf(annotations).Select(static l => $"{l.Key}={l.Value}"));

    /// <summary>The row of a network.</summary>
    public static NetworkRow RowOf(Network network, UsedBy? usedBy = null) => new()
    {
        Id = network.Id,
        Name = network.Spec.Annotations.Name,
        Labels = { network.Spec.Annotations.Labels },
        CreatedAt = network.Meta.CreatedAt,
        Driver = (network.DriverState ?? network.Spec.DriverConfig)?.Name ?? "",
        Subnets = { ((network.Ipam ?? network.Spec.Ipam)?.Configs ?? []).Select(static c => c.Subnet) },
        Ingress = IngressNetwork.Is(network),
        Internal = network.Spec.Internal,
        Attachable = network.Spec.Attachable,
        UsedBy = usedBy,
    };

    /// <summary>Removes the details of a reason that do not fit in a row.</summary>
    public static Reason? InShort(Reason? reason)
    {
        reason?.Filters.Clear();
        return reason;
    }
}
