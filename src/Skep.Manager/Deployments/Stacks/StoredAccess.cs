using Grpc.Core;
using Skep.Api;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>Changes the owners and grants of stacks outside of deployments.</summary>
internal static class StoredAccess
{
    /// <exception cref="RpcException">The request is invalid.</exception>
    public static StackAccess Grant(WriteTransaction tx, GrantStackRequest request)
    {
        if (FinalizedRelease.WhyNot(tx, Feature.StackOwners, "a grant") is { } unfinalized)
        {
            throw Refusal.Precondition(unfinalized);
        }
        if ((StackLimits.WhyInvalidName(request.Name) ?? request.Add.Select(StackGrants.WhyInvalid).OfType<string>().FirstOrDefault())
            is { } invalid)
        {
            throw Refusal.Invalid(invalid);
        }
        StackAccess stack = request.RevokeAll ? new() { Name = request.Name } : SharedKinds.AccessOf(tx, request.Name);
        if (request.Owner.Length > 0)
        {
            if (StackOwners.WhyNot(stack, request.Owner, StoredDeployments.MembersByStack(tx)[request.Name]) is { } why)
            {
                throw Refusal.Precondition(why);
            }
            stack.SetOwner(request.Owner);
            stack.IsConfirmed = true;
        }
        if (request.Revoke.Except(stack.Grants).FirstOrDefault() is { } unknown)
        {
            throw Refusal.NotFound(
                $"stack {request.Name} has no grant {UserText.Quote(UserText.Short(unknown))}: swarmctl stack grants lists them");
        }
        string[] grants = [.. stack.Grants.Except(request.Revoke).Union(request.Add).Order(StringComparer.Ordinal)];
        if (grants.Length > StackGrants.MaxPerStack)
        {
            throw Refusal.Invalid($"the stack would have {grants.Length} grants, and the limit is {StackGrants.MaxPerStack}: revoke some");
        }
        stack.Grants.Clear();
        stack.Grants.Add(grants);
        Installations.ChangeOwner(tx, SharedKinds.AccessOf(tx, request.Name), stack.Owner);
        SharedKinds.StackAccess.Put(tx, SharedKinds.KeyOfStack(request.Name), stack);
        return stack;
    }

    /// <exception cref="RpcException">The request is invalid.</exception>
    public static StackAccess Share(WriteTransaction tx, ShareStackRequest request)
    {
        if (FinalizedRelease.WhyNot(tx, Feature.Catalog, "sharing a stack") is { } unfinalized)
        {
            throw Refusal.Precondition(unfinalized);
        }
        if (request.Add.Count > 0 && StoredDeployments.Find(tx, request.Name) is null)
        {
            throw StacksService.NotFound(request.Name);
        }
        if (request.Add.FirstOrDefault(static label => label.Length > StackOwners.MaxLabelChars || label.Split('=', 2) is not [[_, ..], _])
            is { } invalid)
        {
            throw Refusal.Invalid(
                $"invalid team {UserText.Quote(UserText.Short(invalid))}: expected the label of its role, such as team=shop");
        }
        StackAccess stack = SharedKinds.AccessOf(tx, request.Name);
        if (request.Remove.Except(stack.SharedWith).FirstOrDefault() is { } unknown)
        {
            throw Refusal.NotFound($"stack {UserText.Short(request.Name)} is not shared with {UserText.Short(unknown)}");
        }
        string[] teams = [.. stack.SharedWith.Except(request.Remove).Union(request.Add).Order(StringComparer.Ordinal)];
        if (teams.Length > StackGrants.MaxPerStack)
        {
            throw Refusal.Invalid($"a stack can be shared with at most {StackGrants.MaxPerStack} teams");
        }
        stack.SharedWith.Clear();
        stack.SharedWith.Add(teams);
        SharedKinds.StackAccess.Put(tx, SharedKinds.KeyOfStack(request.Name), stack);
        return stack;
    }

    /// <summary>Removes the records of stacks that have nothing left. The caller holds the gate of stacks.</summary>
    public static Task SweepAsync(ClusterStore store, CancellationToken ct)
    {
        IStoreLists all = store.CaptureLists();
        HashSet<string> deployed = [.. StoredDeployments.Kind.Keys(all)];
        List<(string Key, StackAccess Value)> idle =
            SharedKinds.StackAccess.All(all).FindAll(stored => !deployed.Contains(stored.Key) && !stored.Value.HasAssets());
        if (idle.Count == 0)
        {
            return Task.CompletedTask;
        }
        ILookup<string, IStoreObject> members = StoredDeployments.MembersByStack(all);
        IEnumerable<string> keys = idle.Where(stored => !members.Contains(stored.Value.Name)).Select(static stored => stored.Key);
        return store.BatchAsync(keys, SharedKinds.StackAccess.Remove, ct);
    }
}
