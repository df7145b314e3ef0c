using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Pins;
using Skep.Specs.Stacks;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>The leader's side of a <see cref="StackClaim"/>: it knows which volumes exist.</summary>
/// <param name="Before">The stack's stored record.</param>
/// <param name="After">Its record after the deployment.</param>
internal sealed record AccessPlan(StackAccess Before, StackAccess After, SpecErrors Errors)
{
    /// <summary>Plans the record, and changes the request's stack as <see cref="StackClaim.Apply"/> does.</summary>
    public static AccessPlan Apply(ClusterStore store, DeployStackRequest request, StackObjects objects, Lazy<FoundVolumes> found)
    {
        string stack = request.Stack.Name;
        var errors = new SpecErrors();
        StackAccess before = store.Read(view => SharedKinds.AccessOf(view, stack));
        if (store.Read(static view => FinalizedRelease.WhyNot(view, Feature.StackOwners, "the owner of a stack")) is { } unfinalized)
        {
            errors.AddIf(request.Owner.Length > 0, "owner", unfinalized, StatusCode.FailedPrecondition);
            return new(before, before, errors);
        }

        // Authorization has marked the volumes that it has allowed as the stack's own.
        List<string> presumed = request.AnyLabel.Count == 0 ? [] : Volumes(static mount => OwnedVolumes.OwnerOf(mount) is not null);
        (StackAccess after, string? refusal) = StackClaim.Apply(request, before, objects, IsNew);
        if (refusal is not null)
        {
            errors.Add("owner", refusal, StatusCode.PermissionDenied);
            return new(before, before, errors);
        }
        foreach (string volume in presumed.Where(name => !after.Owns(name) && !after.Grants.Contains(StackGrants.OfVolume(name))))
        {
            string? newOwner = before.Owner == after.Owner ? null : after.Owner;
            errors.Add("volumes", OwnedVolumes.ExistsAlready(stack, newOwner, volume), StatusCode.PermissionDenied);
        }

        // The stack a_b's volume c has the name of the stack a's volume b_c.
        foreach (string volume in Volumes(mount => OwnedVolumes.IsDeclaredBy(mount, stack)).Except(presumed))
        {
            errors.AddIf(
                OtherOwnersOf(volume).Any(other => other.CheckedVolumes.Contains(volume)),
                "volumes",
                $"volume {volume} belongs to another stack: use another name, or declare it as external to share it",
                StatusCode.AlreadyExists);
        }
        return new(before, after, errors);

        List<string> Volumes(Func<Mount, bool> counts) =>
            [.. StackClaim.MountsIn(request.Stack).Where(counts).Select(static mount => mount.Source).Distinct()];

        List<StackAccess> OtherOwnersOf(string volume) => store.Read(view => OwnedVolumes.PossibleOwnersOf(volume)
            .Where(name => name != stack).Select(name => SharedKinds.AccessOf(view, name)).Where(other => other.Owns(volume)).ToList());

        bool IsNew(string volume) =>
            store.Read(view => StoredVolumes.Find(view, volume)) is null && !found.Value.Has(volume) && OtherOwnersOf(volume).Count == 0;
    }

    /// <summary>Stores the record with the deployment.</summary>
    /// <returns>False, without a change, if the record has changed since the plan.</returns>
    public bool TryWrite(WriteTransaction tx)
    {
        if (!SharedKinds.AccessOf(tx, Before.Name).Equals(Before))
        {
            return false;
        }
        if (!After.Equals(Before))
        {
            SharedKinds.StackAccess.Put(tx, SharedKinds.KeyOfStack(After.Name), After);
        }
        return true;
    }
}
