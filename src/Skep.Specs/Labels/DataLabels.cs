using Docker.Swarmkit.V1;

namespace Skep.Specs.Labels;

/// <summary>
/// The labels in which managers record where a service's data is. They describe the present, so they last through
/// updates and rollbacks, and are not part of a revision. Pure.
/// </summary>
public static class DataLabels
{
    public static IReadOnlyList<ServiceLabel> All { get; } = [SkepLabels.ImageVolumes, SkepLabels.BindNode];

    /// <summary>Gives a new spec the labels of the stored one. It is changed in place.</summary>
    public static void Keep(ServiceSpec spec, ServiceSpec? stored)
    {
        if (spec.Annotations is not { Labels: var labels })
        {
            return;
        }

        // A client that could name volumes here would mount them without the permission.
        var had = SkepLabels.Requested(stored);
        if (had.KeptVolumes.Count > 0 || SkepLabels.Requested(spec).KeptVolumes.Count > 0)
        {
            labels.Remove(SkepLabels.ImageVolumes.Name);
        }
        foreach (ServiceLabel label in All.Where(label => had[label] is not null))
        {
            labels.TryAdd(label.Name, had[label]!);
        }
    }

    /// <summary>A spec with exactly the labels of another; the same object if it has them already.</summary>
    /// <param name="source">Null for none.</param>
    public static ServiceSpec CopyTo(ServiceSpec spec, ServiceSpec? source) => Copy(All, source, spec);

    /// <summary>Like <see cref="CopyTo"/>, for any labels.</summary>
    public static ServiceSpec Copy(IReadOnlyList<ServiceLabel> labels, ServiceSpec? source, ServiceSpec spec)
    {
        if (labels.All(label => ValueOf(spec, label) == ValueOf(source, label)))
        {
            return spec;
        }
        ServiceSpec copy = spec.Clone();
        copy.Annotations ??= new();
        foreach (ServiceLabel label in labels)
        {
            copy.Annotations.Labels.Remove(label.Name);
            if (ValueOf(source, label) is { } value)
            {
                copy.Annotations.Labels[label.Name] = value;
            }
        }
        return copy;
    }

    private static string? ValueOf(ServiceSpec? spec, ServiceLabel label) => spec?.Annotations?.Labels.GetValueOrDefault(label.Name);
}
