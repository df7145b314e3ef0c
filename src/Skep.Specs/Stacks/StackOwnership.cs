using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;

namespace Skep.Specs.Stacks;

/// <summary>
/// Decides whose a stack is. Like a host, it belongs to those who had it first, until their last object in it is removed. Anyone can write
/// a stack's label, so the other labels of its objects decide. A caller is given as the labels of its roles: none for the whole cluster.
/// Pure.
/// </summary>
public static class StackOwnership
{
    /// <summary>Whether a caller may add objects to a stack: it is free, or the caller has a part in it.</summary>
    /// <param name="members">The objects with the stack's label.</param>
    /// <param name="latest">Its latest deployment, or null.</param>
    public static bool Admits(IEnumerable<IStoreObject> members, StoredDeployment? latest, IReadOnlyCollection<string> anyLabel)
    {
        var scope = new LabelScope(anyLabel);
        if (members.Any(member => scope.Allows(StackObjects.AnnotationsOf(member))))
        {
            return true;
        }

        // A deployment stands for its services only while there are none, so removing a team's objects ends its part.
        if (latest is not null && !members.OfType<Service>().Any())
        {
            return IsWithin(latest, anyLabel);
        }
        return !members.Any();
    }

    /// <summary>The error for a caller that a stack does not admit. It says nothing about the stack's objects or users.</summary>
    public static string RefusalFor(string stack)
    {
        string name = UserText.Short(stack);
        return $"stack {name} belongs to another team: choose another name, or ask an administrator for the operator role for "
            + $"{StackLabels.Namespace}={name}";
    }

    /// <summary>Whether a deployment is the caller's: it has a label of all its services, or all labels of its author.</summary>
    public static bool IsWithin(StoredDeployment deployment, IReadOnlyCollection<string> anyLabel) =>
        new LabelScope(anyLabel).Allows(new() { Labels = { deployment.Labels } })
        || (deployment.AnyLabel.Count > 0 && deployment.AnyLabel.All(anyLabel.Contains));

    /// <summary>
    /// Whether a caller may end a deployment that is in progress. Where teams share a stack, the one with the oldest service has
    /// precedence, so that a team that came later cannot block it.
    /// </summary>
    /// <param name="members">The objects with the stack's label.</param>
    public static bool MayInterrupt(StoredDeployment running, IEnumerable<IStoreObject> members, IReadOnlyCollection<string> anyLabel)
    {
        if (IsWithin(running, anyLabel))
        {
            return true;
        }
        Annotations? oldest = members.OfType<Service>().MinBy(static service => service.Meta.CreatedAt)?.Spec.Annotations;
        return new LabelScope(anyLabel).Allows(oldest) && !new LabelScope(running.AnyLabel).Allows(oldest);
    }
}
