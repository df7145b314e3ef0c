using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;

namespace Skep.Specs.Stacks;

/// <summary>
/// Decides whose a stack is. Like a host, it belongs to those who had it first, until their last object, volume and grant are removed.
/// Anyone can write a stack's label, so its owner and the other labels of its objects decide. A caller is given as the labels of its
/// roles: none for the whole cluster. Pure.
/// </summary>
public static class StackOwnership
{
    /// <summary>Whether a caller may add objects to a stack: it is free, or the caller has a part in it.</summary>
    /// <param name="members">The objects with the stack's label.</param>
    /// <param name="latest">Its latest deployment, or null.</param>
    public static bool Admits(
        StackAccess stack, IEnumerable<IStoreObject> members, StoredDeployment? latest, IReadOnlyCollection<string> anyLabel)
    {
        if (stack.IsOwnedBy(anyLabel))
        {
            return true;
        }
        if (stack.Owner.Length > 0 && stack.HasAssets() && !members.Any())
        {
            return stack.Covers(anyLabel);
        }

        // Other teams may need labels on a stack's networks and secrets to use them, and a user can have the permission to label all
        // secrets. So the services decide, and the other objects only in their absence.
        var scope = new LabelScope(anyLabel);
        if (members.OfType<Service>().Any())
        {
            // A team may remove its only service in order to deploy it again.
            bool hasDeployedLast = latest is not null && IsWithin(latest, anyLabel) && members.Any(IsCallers);
            return hasDeployedLast || members.OfType<Service>().Any(IsCallers);
        }
        List<IStoreObject> networksAndConfigs = [.. members.Where(static member => member is not Secret)];
        if (latest is not null || networksAndConfigs.Count > 0)
        {
            return networksAndConfigs.Exists(IsCallers) || (latest is not null && IsWithin(latest, anyLabel));
        }
        return !members.Any() || members.Any(IsCallers);

        bool IsCallers(IStoreObject member) => scope.Allows(StackObjects.AnnotationsOf(member));
    }

    /// <summary>
    /// The stacks that must admit a new object. Names of objects ignore letter case, so a new stack BANK would take those of bank.
    /// </summary>
    public static IEnumerable<string> SpellingsOf(string stack, ILookup<string?, IStoreObject> objectsByStack) =>
        objectsByStack.Contains(stack)
            ? [stack]
            : objectsByStack.Select(static members => members.Key).OfType<string>()
                .Where(other => other.Equals(stack, StringComparison.OrdinalIgnoreCase)).Prepend(stack);

    /// <summary>The error for a caller that a stack does not admit. It says nothing about the stack's objects or users.</summary>
    public static string RefusalFor(string stack)
    {
        string name = UserText.Short(stack);
        return $"stack {name} belongs to another team: choose another name, or ask an administrator for the operator role for "
            + $"{StackLabels.Namespace}={name}";
    }

    /// <summary>The error for an existing service that would enter a shared stack, where its age would give its team precedence.</summary>
    public static string RefusalToMoveInto(string stack) =>
        $"stack {UserText.Short(stack)} is shared with another team, so an existing service cannot be moved into it: create a new "
        + "service there, or ask an administrator";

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
