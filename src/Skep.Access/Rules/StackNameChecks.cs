using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Store;

namespace Skep.Access.Rules;

/// <summary>Applies <see cref="StackOwnership"/> to each way into a stack: a call on the stack, and an object with its label.</summary>
internal static class StackNameChecks
{
    /// <summary>Checks the labels of a service, network, secret, config or image. One that stays in its stack has its part.</summary>
    /// <param name="permission">What the caller needs for an object of this kind.</param>
    /// <param name="stored">The labels that the object has now; null for a new one.</param>
    public static void CheckLabel(Caller caller, Permission permission, Annotations? wanted, Annotations? stored = null)
    {
        if (StackLabels.StackOf(wanted) is { } stack && stack != StackLabels.StackOf(stored))
        {
            Check(caller, permission, stack);
        }
    }

    /// <summary>
    /// Checks the name of a new secret or config. Other stacks still use a stack's name for one after its first version is removed, so
    /// whoever took that name would supply their data.
    /// </summary>
    public static void CheckFileName<T>(Caller caller, Permission permission, string name)
        where T : class, IStoreObject
    {
        if (caller.Has(permission) || caller.View.ByName<T>(name) is not null)
        {
            return;
        }
        IEnumerable<T> versions = caller.View.List<T>()
            .Where(stored => ResolvedStack.DeclaredNameOf(stored).Equals(name, StringComparison.OrdinalIgnoreCase));
        if (versions.Any(version => !caller.Has(permission, StackObjects.AnnotationsOf(version))))
        {
            throw Refusal.Denied($"another team's stack uses the name {UserText.Short(name)}: choose another name");
        }
    }

    /// <summary>Checks the new labels of a service that exists.</summary>
    public static void CheckMove(Caller caller, Annotations? wanted, Annotations stored)
    {
        if (StackLabels.StackOf(wanted) is not { } stack || stack == StackLabels.StackOf(stored))
        {
            return;
        }
        Check(caller, Permission.Operate, stack);
        if (caller.ObjectsByStack[stack].OfType<Service>().Any(other => !caller.Has(Permission.Operate, other.Spec.Annotations)))
        {
            throw Refusal.Denied(StackOwnership.RefusalToMoveInto(stack));
        }
    }

    /// <summary>Requires that a stack is free, or that the caller has a part in it by the operator role or by a permission.</summary>
    public static void Check(Caller caller, Permission permission, string stack)
    {
        if (stack.Length == 0 || caller.Has(Permission.Operate) || caller.Has(permission))
        {
            return;
        }
        string[] labels = [.. caller.RequireSomewhere(permission), .. caller.OperatedLabels];
        if (StackOwnership.SpellingsOf(stack, caller.ObjectsByStack).FirstOrDefault(name => !Admits(name)) is { } taken)
        {
            throw Refusal.Denied(StackOwnership.RefusalFor(taken));
        }

        bool Admits(string name) => StackOwnership.Admits(
            SharedKinds.AccessOf(caller.View, name),
            caller.ObjectsByStack[name],
            SharedKinds.Deployments.Find(caller.View, SharedKinds.KeyOfStack(name)),
            labels);
    }
}
