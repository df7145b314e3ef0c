using Docker.Swarmkit.V1;
using Skep.Specs.Labels;

namespace Skep.Specs.Stacks;

/// <summary>Keeps a whole stack, or the services that share a network namespace, on one node, with a constraint. Pure.</summary>
public static class StackNodes
{
    private const string ConstraintPrefix = "node.id==";

    /// <summary>Adds the constraint.</summary>
    public static void Constrain(ServiceSpec spec, string nodeId)
    {
        if (spec.Task is { } task && !(task.Placement ??= new()).Constraints.Contains(ConstraintPrefix + nodeId))
        {
            task.Placement.Constraints.Add(ConstraintPrefix + nodeId);
        }
    }

    /// <summary>The nodes to which a spec is constrained in this way.</summary>
    public static IEnumerable<string> ConstraintsOf(ServiceSpec? spec) => (spec?.Task?.Placement?.Constraints ?? [])
        .Where(static text => text.StartsWith(ConstraintPrefix, StringComparison.Ordinal))
        .Select(static text => text[ConstraintPrefix.Length..]);

    /// <summary>Removes the constraints to some nodes.</summary>
    public static void Unconstrain(ServiceSpec spec, Func<string, bool> isMeant) =>
        ConstraintsOf(spec).Where(isMeant).ToList().ForEach(nodeId => spec.Task.Placement.Constraints.Remove(ConstraintPrefix + nodeId));

    /// <summary>A copy of a spec without its node.</summary>
    public static ServiceSpec Without(ServiceSpec spec)
    {
        ServiceSpec copy = spec.Clone();
        if (copy.Annotations?.Labels.GetValueOrDefault(StackLabels.Node) is { } nodeId)
        {
            copy.Annotations.Labels.Remove(StackLabels.Node);
            copy.Task?.Placement?.Constraints.Remove(ConstraintPrefix + nodeId);
        }
        copy.Task?.Placement ??= new();
        return copy;
    }

    /// <summary>Constrains the declared specs in place.</summary>
    /// <param name="requested">The request's node.</param>
    /// <param name="stored">The stack's services.</param>
    /// <param name="choose">Chooses a node for services that need one and have none yet; null to leave them.</param>
    /// <returns>The ID of the whole stack's node; null for none.</returns>
    internal static string? Apply(
        List<ServiceSpec> specs, string requested, List<Service> stored, Func<List<ServiceSpec>, string?>? choose)
    {
        string? whole = requested switch
        {
            "" => RememberedBy(specs, stored),
            SkepLabels.AnyNode => null,
            _ => requested,
        };
        if (whole is not null)
        {
            foreach (ServiceSpec spec in specs)
            {
                spec.Annotations?.Labels[StackLabels.Node] = whole;
                Constrain(spec, whole);
            }
            return whole;
        }
        foreach (List<ServiceSpec> group in SharingNetworks(specs))
        {
            ServiceSpec? storedOwner = stored.Find(service => StackObjects.NameOf(service) == group[0].Annotations.Name)?.Spec;
            IEnumerable<string> remembered = requested.Length == 0 ? ConstraintsOf(storedOwner) : [];
            string? nodeId = group.SelectMany(ConstraintsOf).Concat(remembered).FirstOrDefault() ?? choose?.Invoke(group);
            foreach (ServiceSpec spec in nodeId is null ? [] : group)
            {
                Constrain(spec, nodeId!);
            }
        }
        return null;
    }

    // A service that has left the file keeps its label, so it counts only if all are new, as after a rename. A job keeps its
    // label until its next run. If the services' labels differ, the one with the highest version counts.
    private static string? RememberedBy(List<ServiceSpec> specs, List<Service> stored)
    {
        HashSet<string?> declared = [.. specs.Select(static spec => spec.Annotations?.Name)];
        List<Service> current = stored.Exists(static s => !s.Spec.IsJob()) ? stored.FindAll(static s => !s.Spec.IsJob()) : stored;
        List<Service> staying = current.FindAll(service => declared.Contains(StackObjects.NameOf(service)));
        return (staying.Count > 0 ? staying : current).OrderByDescending(static service => service.Meta?.Version?.Index)
            .Select(static service => service.Spec.Annotations.Labels.GetValueOrDefault(StackLabels.Node))
            .FirstOrDefault(static nodeId => nodeId is not null);
    }

    // Each group begins with the service that has the network.
    private static IEnumerable<List<ServiceSpec>> SharingNetworks(List<ServiceSpec> specs)
    {
        ILookup<string?, ServiceSpec> users = specs.ToLookup(static spec => SkepLabels.Requested(spec)[SkepLabels.NetworkOf]);
        return specs.Where(spec => spec.Annotations is not null && users.Contains(spec.Annotations.Name))
            .Select(owner => users[owner.Annotations.Name].Prepend(owner).ToList());
    }
}
