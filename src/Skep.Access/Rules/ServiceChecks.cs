using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.V1;

namespace Skep.Access.Rules;

/// <summary>
/// Decides who may create or change a service. Anyone who can change its image or command can read its secrets, configs and mounts, so that
/// needs permissions for them too. Scaling and restarting need only the role.
/// </summary>
internal static class ServiceChecks
{
    public static void Create(Caller caller, CreateServiceRequest request)
    {
        // Here and not only at admission, because the leader may be a release that does not know the label.
        EngineApiMounts.Restrict(request.Spec);
        caller.Require(Permission.Operate, request.Spec?.Annotations, "a new service");
        StackNameChecks.CheckLabel(caller, Permission.Operate, request.Spec?.Annotations);
        CheckLabels(caller, request.Spec ?? new(), SkepLabels.GrantedBy(request.Spec));
        CheckReach(caller, request.Spec ?? new());
        RouteChecks.Check(caller, request.Spec ?? new(), null);
    }

    public static void Update(Caller caller, UpdateServiceRequest request)
    {
        caller.Require<Service>(Permission.Operate, request.ServiceId);
        Service stored = caller.View.Get<Service>(request.ServiceId)
            ?? throw Refusal.Of(StatusCode.NotFound, $"service {request.ServiceId} not found");
        RequestChecks.RequireVersion(stored, request.ServiceVersion);
        RestoreHidden(stored, request.Spec);
        EngineApiMounts.Restrict(request.Spec);
        ServiceSpec wanted =
            (request.Rollback == UpdateServiceRequest.Types.Rollback.Previous ? stored.PreviousSpec : request.Spec) ?? stored.Spec;
        Change(caller, stored, wanted);
    }

    /// <summary>Checks the new spec of a service that the caller may operate.</summary>
    public static void Change(Caller caller, Service stored, ServiceSpec wanted)
    {
        caller.Require(Permission.Operate, wanted.Annotations, "the changed service");
        StackNameChecks.CheckMove(caller, wanted.Annotations, stored.Spec.Annotations);
        CheckLabels(caller, wanted, SkepLabels.GrantedBy(wanted, stored));
        RouteChecks.Check(caller, wanted, stored);
        if (ChangesProgram(wanted, stored.Spec))
        {
            CheckReach(caller, wanted);
        }
    }

    /// <summary>Whether an update does more than to scale, restart or stop a service.</summary>
    public static bool ChangesProgram(ServiceSpec wanted, ServiceSpec stored) => !ProgramOf(wanted).Equals(ProgramOf(stored));

    /// <summary>The grants that a spec's stack lacks for the caller.</summary>
    public static IEnumerable<string> FindMissingGrants(Caller caller, ServiceSpec spec)
    {
        var permissions = new StackPermissions(caller, spec);
        IEnumerable<RestrictedOption> options = RestrictedOptions.OfHost(spec.Task ?? new())
            .Concat(OptionsOfLabels(spec, SkepLabels.GrantedBy(spec), permissions)).Concat(OptionsOfData(spec, permissions));
        return options.Where(option => !caller.Has(option.Permission)).Select(static option => option.Grant).OfType<string>()
            .Where(grant => !permissions.IsGranted(grant) && StackGrants.WhyInvalid(grant) is null);
    }

    /// <summary>A plan needs the permissions of the calls that would carry it out.</summary>
    public static void Plan(Caller caller, PlanRequest request)
    {
        caller.RequireSomewhere(Permission.Operate);
        PlanLimits.Check(request);
        UserRule.Narrowed<PlanRequest>(static r => r.AnyLabel).Check(caller, request);
        foreach (NetworkSpec network in request.Networks)
        {
            RequestChecks.CreateNetwork(caller, new() { Spec = network });
        }
        foreach (SecretSpec secret in request.Secrets)
        {
            RequestChecks.CreateSecret(caller, new() { Spec = secret });
        }
        foreach (ConfigSpec config in request.Configs)
        {
            RequestChecks.CreateConfig(caller, new() { Spec = config });
        }

        // A user who may create an object may also use it, so only references to stored objects are left to check.
        foreach (PlannedService planned in request.Services)
        {
            Service? stored = caller.View.Get<Service>(planned.ServiceId);
            RestoreHidden(stored, planned.Spec);
            ServiceSpec spec = SpecReferences.Without(planned.Spec ?? new(), request);
            if (planned.ServiceId.Length == 0)
            {
                Create(caller, new() { Spec = spec });
            }
            else
            {
                Update(caller, new() { ServiceId = planned.ServiceId, ServiceVersion = stored?.Meta.Version, Spec = spec });
            }
            if (!spec.Equals(planned.Spec))
            {
                CheckReach(caller, spec); // the reference to a new object changes the program
            }
        }
    }

    public static void WillFit(Caller caller, WillFitRequest request)
    {
        caller.RequireSomewhere(Permission.Operate);
        if (request.ServiceId.Length > 0)
        {
            caller.Require<Service>(Permission.View, request.ServiceId);
            RestoreHidden(caller.View.Get<Service>(request.ServiceId), request.Spec);
        }

        // The response names a network and tells where it is in use.
        foreach (string id in SpecReferences.NetworksOf(request.Spec).Select(static n => n.Target)
            .Except(SpecReferences.NetworksOf(caller.View.Get<Service>(request.ServiceId)?.Spec).Select(static n => n.Target)))
        {
            caller.Require<Network>(Permission.View, id, $"joining network {id}");
        }
    }

    // A label that is already in effect needs its permission only if the program changes, and a share not even then.
    private static void CheckLabels(Caller caller, ServiceSpec spec, IEnumerable<(ServiceLabel Label, string Value)> labels)
    {
        foreach ((ServiceLabel label, string value) in labels)
        {
            if (label.Permission == LabelPermission.Share)
            {
                caller.RequireShare(value);
            }
            else if (label.Permission == LabelPermission.Secret)
            {
                caller.Require(Permission.Secrets, caller.View.ByName<Secret>(value)?.Spec?.Annotations, $"using secret {value}");
            }
            else if (label.Permission == LabelPermission.Service)
            {
                CheckNetworkOwner(caller, value);
            }
        }
        var permissions = new StackPermissions(caller, spec);
        OptionsOfLabels(spec, labels, permissions).ToList().ForEach(permissions.Require);
    }

    // A stack's operators decide whether its volumes are caches.
    private static IEnumerable<RestrictedOption> OptionsOfLabels(
        ServiceSpec spec, IEnumerable<(ServiceLabel Label, string Value)> labels, StackPermissions permissions) => labels
        .Where(granted => StackGrants.IsGrantable(granted.Label) && !(granted.Label == SkepLabels.Volumes && permissions.IsOperator))
        .SelectMany(granted => RestrictedOptions.OfLabel(granted.Label, granted.Value, spec));

    private static IEnumerable<RestrictedOption> OptionsOfData(ServiceSpec spec, StackPermissions permissions)
    {
        foreach ((int index, Mount mount) in (spec.Task?.Container?.Mounts ?? []).Index())
        {
            if (!permissions.Owns(mount) && RestrictedOptions.OfVolume(mount, index) is { } volume)
            {
                yield return volume;
            }
        }
        if (spec.Task?.LogDriver is { } driver && !(permissions.IsOperator && RestrictedOptions.IsLocalLog(driver)))
        {
            yield return RestrictedOptions.OfLogDriver(driver);
        }
    }

    // The error names a network only to those who know its name.
    private static void CheckNetwork(Caller caller, StackPermissions permissions, string id)
    {
        NetworkSpec? network = caller.View.Get<Network>(id)?.Spec;
        string? grant = network is null ? null : $"{StackGrants.Network}={network.Annotations?.Name}";
        if (permissions.IsGranted(grant))
        {
            return;
        }
        if (!caller.Has(Permission.Operate, network?.Annotations) && !InstallationChecks.IsShared(caller, network?.Annotations))
        {
            string needed = $"{Permission.Operate.Name} for one of its labels, or for the whole cluster";
            if (caller.Deployment is not null && InstallationChecks.RemedyFor(caller, network?.Annotations) is { } remedy)
            {
                throw caller.At("task.networks").Lacks($"joining network {id}", needed, remedy);
            }
            throw permissions.Refuse($"joining network {id}", needed, "task.networks", caller.Deployment is null ? null : grant);
        }
        RequestChecks.RequireOverlay(caller, network);
    }

    // A task in its network namespace has its addresses, and sees its traffic. Admission refuses a service that does not exist, unless
    // the same deployment creates it, which needs these permissions too.
    private static void CheckNetworkOwner(Caller caller, string name)
    {
        if (caller.View.ByName<Service>(name)?.Spec.Clone() is { } owner)
        {
            caller.Require(Permission.Operate, owner.Annotations, $"using the network of service {name}");
            owner.Annotations.Labels.Remove(SkepLabels.NetworkOf.Name);
            CheckReach(caller, owner);
        }
    }

    // A spec that was read as JSON and sent back lacks what JSON does not show.
    public static void RestoreHidden(Service? stored, ServiceSpec? wanted)
    {
        if (stored?.Spec?.Task?.Generic is { } runtime && wanted?.Task?.Generic is { } shown
            && MessageJson.Format(runtime) == MessageJson.Format(shown))
        {
            wanted.Task.Generic = runtime.Clone();
        }

        // A registry's password must not open other images.
        if (stored?.Spec?.Task?.Container is { PullOptions: not null } old && wanted?.Task?.Container is { PullOptions: null } next
            && ImageReference.ShareRepository(old.Image, next.Image))
        {
            next.PullOptions = old.PullOptions.Clone();
        }
        if (wanted is not null)
        {
            DataLabels.Keep(wanted, stored?.Spec);
        }
    }

    // The labels belong to it, because they decide who may open a shell.
    private static ServiceSpec ProgramOf(ServiceSpec spec)
    {
        ServiceSpec program = spec.Clone();
        program.ClearMode();
        program.Annotations?.Labels.Remove(SkepLabels.Stopped.Name);
        (program.Update, program.Rollback) = (null, null);
        if (program.Task is { } task)
        {
            (task.Resources, task.Restart, task.ForceUpdate) = (null, null, 0);

            // What a task reaches of its machine depends on which machine that is. Built-in services' ACLs see that machine's address.
            bool dependsOnNode = RestrictedOptions.OfHost(task).Any() || HasNamedVolume(task)
                || SkepLabels.Requested(spec) is { Used.Count: > 0 } or { HostAccess: not HostAccess.None };
            task.Placement = dependsOnNode ? task.Placement : null;
        }
        return program;
    }

    public static void CheckReach(Caller caller, ServiceSpec spec)
    {
        TaskSpec task = spec.Task ?? new();
        ContainerSpec container = task.Container ?? new();
        ProcessSpec process = ProcessRuntime.Of(task) ?? new();
        var permissions = new StackPermissions(caller, spec);
        RestrictedOptions.OfHost(task).ToList().ForEach(permissions.Require);
        CheckLabels(caller, spec, SkepLabels.GrantedBy(spec).Where(static l => l.Label.Permission != LabelPermission.Share));
        ImageChecks.Use(caller.At("task.container.image"), container.Image, spec.Annotations?.Labels);
        OptionsOfData(spec, permissions).ToList().ForEach(permissions.Require);
        foreach (string id in container.Secrets.Concat(process.Secrets).Select(static s => s.SecretId).Concat(Ids(ResourceType.Secret)))
        {
            Annotations? secret = caller.View.Get<Secret>(id)?.Spec?.Annotations;
            if (!InstallationChecks.IsShared(caller, secret))
            {
                string? remedy = caller.Deployment is null ? null : InstallationChecks.RemedyFor(caller, secret);
                caller.Require(Permission.Secrets, secret, $"using secret {id}", remedy);
            }
        }
        foreach (string id in container.Configs.Concat(process.Configs).Select(static c => c.ConfigId).Concat(Ids(ResourceType.Config)))
        {
            caller.Require<Config>(Permission.View, id, $"using config {id}");
        }
#pragma warning disable CS0612 // old clients still write the service's own list
        foreach (string id in task.Networks.Concat(spec.Networks).Select(static n => n.Target))
#pragma warning restore CS0612
        {
            CheckNetwork(caller, permissions, id);
        }

        IEnumerable<string> Ids(ResourceType type) =>
            task.ResourceReferences.Where(r => r.ResourceType == type).Select(static r => r.ResourceId);
    }

    private static bool HasNamedVolume(TaskSpec task) =>
        task.Container?.Mounts.Any(static m => m is { Type: Mount.Types.Type.Volume, Source.Length: > 0 }) == true;
}
