using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Rules;

/// <summary>
/// A call on a stack needs the permissions of the single calls that would make the same changes. It also needs a part in the stack
/// (<see cref="StackNameChecks"/>), which alone grants nothing.
/// </summary>
internal static class StackChecks
{
    public static void Plan(Caller caller, DeployStackRequest request) => Check(caller, request, isRestore: false);

    // With the fingerprint, the leader applies the request only to the specs that were checked here.
    public static void Deploy(Caller caller, DeployStackRequest request) => Deploy(caller, request, isRestore: false);

    /// <param name="isRestore">Whether the stack's topics are written.</param>
    public static void Deploy(Caller caller, DeployStackRequest request, bool isRestore)
    {
        string fingerprint = Check(caller, request, isRestore)?.Fingerprint ?? "";
        request.Fingerprint = request.Fingerprint.Length == 0 || request.Fingerprint == fingerprint
            ? fingerprint
            : throw Refusal.Of(StatusCode.Aborted, "the stack has changed since the plan was made: plan it again");
    }

    public static void Remove(Caller caller, RemoveStackRequest request)
    {
        Narrow(caller, request.AnyLabel);
        if (request.Name.Length == 0)
        {
            return; // the leader refuses it
        }
        StackNameChecks.Check(caller, Permission.Operate, request.Name);
        IStoreObject[] members = [.. caller.ObjectsByStack[request.Name]];
        foreach (IStoreObject member in members)
        {
            RequireRemoval(caller, member);
        }
        request.Fingerprint = StackObjects.FingerprintOf(members);
    }

    public static void Stop(Caller caller, StopStackRequest request) => Narrow(caller, request.AnyLabel);

    public static void Start(Caller caller, GetStackRequest request) => Narrow(caller, request.AnyLabel);

    // Its operators can mount it, and so erase it anyway. A copy that is forgotten would pass for new data.
    public static void RemoveVolume(Caller caller, RemoveLocalVolumeRequest request)
    {
        IEnumerable<string> stacks = NamedVolumes.IsValid(request.Name) ? OwnedVolumes.PossibleOwnersOf(request.Name) : [];
        StackAccess? own = stacks.Select(name => SharedKinds.AccessOf(caller.View, name))
            .FirstOrDefault(stack => stack.Owns(request.Name) && caller.Operates(stack));
        if (own is null || request.Force)
        {
            caller.RequireEverywhere(Permission.Operate);
        }
        else if (own.CheckedVolumes.Contains(request.Name) && caller.RequireSomewhere(Permission.Operate).Length > 0)
        {
            request.Owner = OwnedVolumes.MarkOf(own);
        }
    }

    // The files hold the data of secrets and the variables of all services, also of those whose profile is not active.
    public static void GetSource(Caller caller, GetStackSourceRequest request)
    {
        caller.RequireSomewhere(Permission.Operate);
        StackNameChecks.Check(caller, Permission.Operate, request.Name);
        if (request.Number == 0)
        {
            request.Number = SharedKinds.Deployments.Find(caller.View, SharedKinds.KeyOfStack(request.Name))?.Number
                ?? throw Refusal.Of(StatusCode.NotFound, $"stack {UserText.Short(request.Name)} has no recorded deployments");
        }
        KeptDeployment kept = RequireKept(caller, request.Name, request.Number);
        foreach (Annotations? annotations in OwnersOf(caller, kept))
        {
            caller.Require(Permission.Operate, annotations, "reading the stack's files");
            caller.Require(Permission.Secrets, annotations, "reading the stack's files");
        }
        request.DeploymentId = kept.DeploymentId;
    }

    // The objects as the files declare them, and as they are now: they may have been handed to another team.
    private static IEnumerable<Annotations?> OwnersOf(Caller caller, KeptDeployment kept)
    {
        var resolved = new ResolvedStack(new() { Stack = kept.Stack }, new(kept.Stack.Name, caller.StackableObjects));
        IEnumerable<Annotations?> services = resolved.Services
            .SelectMany(static s => (Annotations?[])[s.Spec.Annotations, (s.Stored ?? s.Foreign)?.Spec.Annotations ?? s.Spec.Annotations]);
        IEnumerable<Annotations?> files = resolved.Objects.Where(static o => o.Declared is not Network)
            .SelectMany(static o => o.Versions.Append(o.Declared).Append(o.Foreign ?? o.Declared)).Select(StackObjects.AnnotationsOf);

        // The labels of a service that was never deployed are unknown. It is open to its author's team, and to roles for the whole stack.
        string[] own = caller.RequireSomewhere(Permission.Operate);
        bool isOwnSource = kept.AnyLabel.Count > 0 && kept.AnyLabel.All(own.Contains);
        var wholeStack = new Annotations { Labels = { [StackLabels.Namespace] = kept.Stack.Name } };
        IEnumerable<Annotations?> inactive = kept.Stack.InactiveServices
            .Select(name => caller.View.ByName<Service>(name)?.Spec.Annotations ?? (isOwnSource ? null : wholeStack)).OfType<Annotations>();
        return services.Concat(files).Concat(inactive);
    }

    // The errors name no service: in a shared stack, the deployment may be another team's.
    private static KeptDeployment RequireKept(Caller caller, string stack, ulong number)
    {
        KeptDeployment kept =
            KeptDeployments.Find(caller.View, stack, number) ?? throw Refusal.Of(StatusCode.NotFound, StackRollback.NotKept(stack, number));
        foreach (StackService service in kept.Stack.Services)
        {
            caller.Require(Permission.Operate, service.Spec.Annotations, $"each service of deployment {number}");
        }
        return kept;
    }

    private static void Narrow(Caller caller, RepeatedField<string> anyLabel)
    {
        string[] labels = caller.RequireSomewhere(Permission.Operate);
        anyLabel.Clear();
        anyLabel.Add(labels);
    }

    // Null for a request without a stack, which the leader refuses.
    private static ResolvedStack? Check(Caller caller, DeployStackRequest request, bool isRestore)
    {
        Narrow(caller, request.AnyLabel);
        if (request.Stack is null)
        {
            return null;
        }
        StackLimits.Check(request.Stack);
        StackNameChecks.Check(caller, Permission.Operate, request.Stack.Name);
        if (request.RollbackTo > 0)
        {
            request.Stack = StackRollback.SpecOf(RequireKept(caller, request.Stack.Name, request.RollbackTo).Stack);
        }

        // A rollback copies nothing: it mounts the volume of an earlier copy, which is checked like any other.
        bool isRollback = request.RollbackTo > 0;
        if (request.Stack.Directories.Any(directory => !isRollback || directory.Kind != ProjectDirectory.Types.Kind.Volume))
        {
            caller.RequireEverywhere(Permission.Administer, "binding or copying a project's directory");
        }
        var cluster = new StackObjects(request.Stack.Name, caller.StackableObjects);
        StackAccess access = Claim(caller, request, cluster);
        foreach (ServiceSpec? spec in request.Stack.Services.Select(static s => s.Spec))
        {
            Service? stored = caller.View.ByName<Service>(spec?.Annotations?.Name ?? "");
            ServiceChecks.RestoreHidden(stored is not null && cluster.Owns(stored) ? stored : null, spec);
        }
        var stack = new ResolvedStack(request, cluster, values: InstallationChecks.Deploy(caller, request.Stack, access));
        IEnumerable<ResolvedService> changed =
            stack.Services.Where(static s => s.Stored is null || ServiceChecks.ChangesProgram(s.Spec, s.Stored.Spec));
        List<string> topicGrants = StackBackupChecks.FindMissingGrants(caller, request, access, isRestore);
        caller = caller with { Deployment = new(access, [.. changed.Select(static s => s.Spec)], topicGrants) };
        StackBackupChecks.CheckSettings(Within(StackLocations.Stack, request.Stack.Name), request);
        foreach (ResolvedObject declared in stack.Objects)
        {
            CheckObject(Within(StackObjects.KindOf(declared.Declared), StackObjects.NameOf(declared.Declared)), declared);
        }

        // A user who may create an object may also use it, so only references to stored objects are left to check.
        HashSet<string> created = [.. stack.Objects.Where(static o => o.IsNew).Select(static o => o.Used.Id)];
        SecretSpec[] newSecrets =
            [.. stack.Objects.Where(static o => o.IsNew).Select(static o => o.Used).OfType<Secret>().Select(static s => s.Spec)];
        foreach (ResolvedService service in stack.Services)
        {
            ServiceSpec spec = SpecReferences.Without(service.Spec, created, created, created);
            spec = SpecReferences.WithoutCertificate(spec, newSecrets);
            CheckService(Within("service", service.Name), service, spec);
        }
        foreach (IStoreObject pruned in stack.PrunedFiles.Concat(request.Prune ? stack.UndeclaredServices : []))
        {
            RequireRemoval(caller, pruned);
        }
        return stack;

        Caller Within(string kind, string name) => caller with
        {
            Locate = field => StackLocations.Of(request.Stack, kind, name, field) is { } line
                ? $"{UserText.Short(line)}: {kind} {UserText.Short(name)}: "
                : "",
        };
    }

    // Only the leader knows the nodes' disks. It refuses the volumes that are marked here, unless they are new or the stack's.
    private static StackAccess Claim(Caller caller, DeployStackRequest request, StackObjects cluster)
    {
        StackAccess stored = SharedKinds.AccessOf(caller.View, request.Stack.Name);
        if (!FinalizedRelease.Has(caller.View, Feature.StackOwners))
        {
            return stored;
        }
        var claim = StackClaim.Apply(request, stored, cluster, isNew: static _ => true);
        if (claim.Error is not null)
        {
            throw Refusal.Denied(claim.Error);
        }
        var roles = new LabelScope(request.AnyLabel);
        bool isAmbiguous = claim.Access.Owner.Length == 0 && cluster.Members.Count == 0 && request.AnyLabel.Count(StackOwners.CanOwn) > 1;
        if (isAmbiguous && !request.Stack.Services.All(service => roles.Allows(service.Spec?.Annotations)))
        {
            string teams = UserText.List(request.AnyLabel.Where(StackOwners.CanOwn));
            throw Refusal.Denied($"you operate several teams ({teams}): name the one that is to own the stack with --owner");
        }
        return claim.Access;
    }

    private static void CheckService(Caller caller, ResolvedService service, ServiceSpec withoutNewObjects)
    {
        if (service.Stored is not { } stored)
        {
            ServiceChecks.Create(caller, new() { Spec = withoutNewObjects });
            return;
        }
        caller.Require(Permission.Operate, stored.Spec.Annotations, $"the stack's service {service.Name}");
        ServiceChecks.Change(caller, stored, withoutNewObjects);
        if (!withoutNewObjects.Equals(service.Spec))
        {
            ServiceChecks.CheckReach(caller, withoutNewObjects); // the reference to a new object changes the program
        }
    }

    // The checks of a secret do not depend on whether its data equals the stored data, so a refusal reveals nothing about that.
    private static void CheckObject(Caller caller, ResolvedObject resolved)
    {
        switch (resolved.Declared)
        {
            case Network network when resolved.IsNew:
                RequestChecks.CreateNetwork(caller, new() { Spec = network.Spec });
                return;
            case Network:
                caller.Require<Network>(Permission.Operate, resolved.Used.Id, $"the stack's network {StackObjects.NameOf(resolved.Used)}");
                return;
            case Secret secret when resolved.Versions.Count == 0:
                RequestChecks.CreateSecret(caller, new() { Spec = secret.Spec });
                return;
            case Config config when resolved.Versions.Count == 0:
                RequestChecks.CreateConfig(caller, new() { Spec = config.Spec });
                return;

            // A later version has a numbered name, so it does not take the declared one.
            case Secret secret:
                RequestChecks.CheckSpec(caller, secret.Spec);
                break;
            case Config config:
                RequestChecks.CheckSpec(caller, config.Spec);
                break;
        }
        foreach (IStoreObject version in resolved.Versions)
        {
            RequireChange(caller, version, "replacing", "Give yours another name, or ask an administrator");
        }
    }

    private static void RequireRemoval(Caller caller, IStoreObject stored) =>
        RequireChange(caller, stored, "removing", "Remove your own objects one by one, or ask an administrator");

    // The error does not name the object, which the caller may be unable to see.
    private static void RequireChange(Caller caller, IStoreObject stored, string action, string remedy)
    {
        Permission needed = stored is Secret ? Permission.Secrets : Permission.Operate;
        Annotations? annotations = StackObjects.AnnotationsOf(stored);
        string stack = UserText.Short(StackLabels.StackOf(annotations) ?? "");
        caller.Require(needed, annotations, $"{action} a {StackObjects.KindOf(stored)} of stack {stack}", remedy);
        RequestChecks.RequireOverlay(caller, (stored as Network)?.Spec);
    }
}
