using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Specs.Validation;
using Skep.Store;
using Grant = Skep.V1.Grant;

namespace Skep.Manager.Control;

/// <summary>
/// Checks that a user's object may enter a stack. Authorization has checked that too, but another team's first object may have been
/// committed since.
/// </summary>
internal static class StackAdmission
{
    /// <typeparam name="T">The kind of the object.</typeparam>
    /// <param name="stored">The labels that the object has now; null for a new one.</param>
    public static void Check<T>(IStoreView view, Principal caller, Annotations? wanted, Annotations? stored, SpecErrors errors)
    {
        string[] labels = [.. caller.Grants.Where(MayCreate).Select(static grant => grant.Label)];
        bool isTeam = labels.Length > 0 && !labels.Contains("");
        if (!isTeam || StackLabels.StackOf(wanted) is not { Length: > 0 } stack || stack == StackLabels.StackOf(stored))
        {
            return;
        }
        IStoreObject[] all = [.. view.List<Service>(), .. view.List<Network>(), .. view.List<Secret>(), .. view.List<Config>()];
        ILookup<string?, IStoreObject> byStack = all.ToLookup(static member => StackLabels.StackOf(StackObjects.AnnotationsOf(member)));
        if (StackOwnership.SpellingsOf(stack, byStack).FirstOrDefault(name => !Admits(name)) is { } taken)
        {
            errors.Add("annotations.labels", StackOwnership.RefusalFor(taken), StatusCode.PermissionDenied);
        }

        bool Admits(string name) => StackOwnership.Admits(
            SharedKinds.AccessOf(view, name), byStack[name], SharedKinds.Deployments.Find(view, SharedKinds.KeyOfStack(name)), labels);

        static bool MayCreate(Grant grant) => grant.Role >= Grant.Types.Role.Operator || (typeof(T) == typeof(Secret) && grant.Secrets);
    }
}
