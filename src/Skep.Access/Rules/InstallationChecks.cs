using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Notations;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Rules;

/// <summary>
/// Whoever can put a reference into a secret can read a stack's generated values. So they need the operator role and the secrets
/// permission for the whole stack, as does its record of inputs, and the decision to share it.
/// </summary>
internal static class InstallationChecks
{
    public static void Prepare(Caller caller, PreparePackageRequest request)
    {
        string stack = PackageVersions.StackOf(request);
        caller.RequireSomewhere(Permission.Operate);
        StackNameChecks.Check(caller, Permission.Operate, stack);
        if (SharedKinds.InstallationOf(caller.View, stack) is not null)
        {
            Require(caller, SharedKinds.AccessOf(caller.View, stack), "changing an installed package");
        }
    }

    public static void GetValues(Caller caller, GetStackValuesRequest request) =>
        Require(caller, SharedKinds.AccessOf(caller.View, request.Name), "reading a stack's generated values");

    public static void Share(Caller caller, ShareStackRequest request) =>
        Require(caller, SharedKinds.AccessOf(caller.View, request.Name), "sharing a stack");

    /// <summary>Checks a deployment, and returns the values that the leader will find for it.</summary>
    /// <param name="access">The stack's record after the deployment.</param>
    public static Dictionary<string, string> Deploy(Caller caller, StackSpec stack, StackAccess access)
    {
        if (stack is { Values.Count: 0, Package: null })
        {
            return [];
        }

        // A leader of an earlier release would take the references for the passwords.
        if (FinalizedRelease.WhyNot(caller.View, Feature.Catalog, "x-skep.name or a generated input") is { } unfinalized)
        {
            throw Refusal.Of(StatusCode.FailedPrecondition, unfinalized);
        }
        Require(caller, access, "a package or a generated input");
        return SecretValues.Known(stack, SharedKinds.InstallationOf(caller.View, stack.Name));
    }

    /// <summary>Whether a network or secret is exported by a stack that is shared with one of the caller's teams.</summary>
    public static bool IsShared(Caller caller, Annotations? target) => StackLabels.IsExported(target)
        && StackLabels.StackOf(target) is { } stack
        && SharedKinds.AccessOf(caller.View, stack).SharedWith.Intersect(caller.OperatedLabels).Any();

    /// <summary>How the caller can get an exported object; null for another.</summary>
    public static string? RemedyFor(Caller caller, Annotations? target) =>
        StackLabels.IsExported(target) && StackLabels.StackOf(target) is { } stack && caller.OperatedLabels.FirstOrDefault() is [_, ..] team
            ? $"Its owner can allow it with: {ShellWords.Join(["swarmctl", "stack", "share", stack, team])}"
            : null;

    private static void Require(Caller caller, StackAccess access, string what)
    {
        var wholeStack = new Annotations { Labels = { [StackLabels.Namespace] = access.Name } };

        // A team that has taken the name of a removed stack does not get what that has left.
        bool isOfOwner = SharedKinds.InstallationOf(caller.View, access.Name) is not { } installed || installed.Owner == access.Owner;
        if (isOfOwner)
        {
            access.AddOwnerTo(wholeStack.Labels);
        }
        string? remedy = isOfOwner ? null : "An earlier stack of this name has left its passwords: choose another name";
        caller.Require(Permission.Operate, wholeStack, what, remedy);
        caller.Require(Permission.Secrets, wholeStack, what, remedy);
    }
}
