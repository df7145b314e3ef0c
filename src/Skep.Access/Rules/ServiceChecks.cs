using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Access.Rules;

/// <summary>
/// Decides who may create or change a service. Anyone who can change its image or command can read its secrets, configs and mounts, so that
/// needs permissions for them too. Scaling and restarting need only the role.
/// </summary>
internal static class ServiceChecks
{
    private const string PrivilegedUlimit = "the ulimit rtprio, rttime, nice or memlock";

    public static void Create(Caller caller, CreateServiceRequest request)
    {
        // Here and not only at admission, because the leader may be a release that does not know the label.
        EngineApiMounts.Restrict(request.Spec);
        caller.Require(Permission.Operate, request.Spec?.Annotations, "a new service");
        StackNameChecks.CheckLabel(caller, Permission.Operate, request.Spec?.Annotations);
        CheckLabels(caller, SkepLabels.GrantedBy(request.Spec));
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
        CheckLabels(caller, SkepLabels.GrantedBy(wanted, stored));
        RouteChecks.Check(caller, wanted, stored);
        if (!ProgramOf(wanted).Equals(ProgramOf(stored.Spec)))
        {
            CheckReach(caller, wanted);
        }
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
    private static void CheckLabels(Caller caller, IEnumerable<(ServiceLabel Label, string Value)> labels)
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
            else if (label.Permission != LabelPermission.None)
            {
                Permission needed = label.Permission switch
                {
                    LabelPermission.ClusterViewer => Permission.View,
                    LabelPermission.ClusterOperator => Permission.Operate,
                    _ => Permission.Administer,
                };
                caller.RequireEverywhere(needed, $"the label {label.Name}");
            }
        }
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
        (program.Update, program.Rollback) = (null, null);
        if (program.Task is { } task)
        {
            (task.Resources, task.Restart, task.ForceUpdate) = (null, null, 0);

            // What a task reaches of its machine depends on which machine that is. Built-in services' ACLs see that machine's address.
            bool dependsOnNode = HostAccess(task) is not null || HasNamedVolume(task)
                || SkepLabels.Requested(spec) is { Used.Count: > 0 } or { HostAccess: not Specs.Labels.HostAccess.None };
            task.Placement = dependsOnNode ? task.Placement : null;
        }
        return program;
    }

    public static void CheckReach(Caller caller, ServiceSpec spec)
    {
        TaskSpec task = spec.Task ?? new();
        ContainerSpec container = task.Container ?? new();
        ProcessSpec process = ProcessRuntime.Of(task) ?? new();
        if (HostAccess(task) is { } access)
        {
            caller.RequireEverywhere(Permission.Administer, $"a service with {access}");
        }
        CheckLabels(caller, SkepLabels.GrantedBy(spec).Where(static l => l.Label.Permission != LabelPermission.Share));
        ImageChecks.Use(caller, container.Image, spec.Annotations?.Labels);
        if (HasNamedVolume(task) || task.LogDriver is not null)
        {
            caller.RequireEverywhere(Permission.Operate, "a service with a named volume or a log driver");
        }
        foreach (string id in container.Secrets.Concat(process.Secrets).Select(static s => s.SecretId).Concat(Ids(ResourceType.Secret)))
        {
            caller.Require<Secret>(Permission.Secrets, id, $"using secret {id}");
        }
        foreach (string id in container.Configs.Concat(process.Configs).Select(static c => c.ConfigId).Concat(Ids(ResourceType.Config)))
        {
            caller.Require<Config>(Permission.View, id, $"using config {id}");
        }
#pragma warning disable CS0612 // old clients still write the service's own list
        foreach (string id in task.Networks.Concat(spec.Networks).Select(static n => n.Target))
#pragma warning restore CS0612
        {
            caller.Require<Network>(Permission.Operate, id, $"joining network {id}");
            RequestChecks.RequireOverlay(caller, caller.View.Get<Network>(id)?.Spec);
        }

        IEnumerable<string> Ids(ResourceType type) =>
            task.ResourceReferences.Where(r => r.ResourceType == type).Select(static r => r.ResourceId);
    }

    private static bool HasNamedVolume(TaskSpec task) =>
        task.Container?.Mounts.Any(static m => m is { Type: Mount.Types.Type.Volume, Source.Length: > 0 }) == true;

    private static bool IsOfHost(Mount mount) => !EngineApiMounts.BindsPlaceholder(mount)
        && (mount.Type is not (Mount.Types.Type.Volume or Mount.Types.Type.Tmpfs) || mount.VolumeOptions?.DriverConfig is not null);

    // These let a task starve its node of CPU time or memory. A limit of 0 grants nothing.
    private static bool IsPrivileged(ContainerSpec.Types.Ulimit ulimit) =>
        ulimit.Name.ToLowerInvariant() is "rtprio" or "rttime" or "nice" or "memlock" && ulimit is not { Soft: 0, Hard: 0 };

    // These give a task control of its machine. On a manager it could reach the control socket, and so gain all permissions.
    private static string? HostAccess(TaskSpec task) => (task.Container ?? (IMessage?)ProcessRuntime.Of(task)) switch
    {
        ContainerSpec container when container.Mounts.Any(IsOfHost) => "a host mount",
        ProcessSpec process when process.Mounts.Any(IsOfHost) => "a host mount",
        ContainerSpec { CapabilityAdd.Count: > 0 } or ProcessSpec { CapabilityAdd.Count: > 0 } => "added capabilities",
        ContainerSpec { OomScoreAdj: < 0 } or ProcessSpec { OomScoreAdj: < 0 } => "a negative OOM score",
        ContainerSpec container when container.Ulimits.Any(IsPrivileged) => PrivilegedUlimit,
        ProcessSpec process when process.Ulimits.Any(IsPrivileged) => PrivilegedUlimit,
        ContainerSpec { Privileges: not (null or { CredentialSpec: null, SelinuxContext: null, Seccomp: null, Apparmor: null }) } =>
            "security options",
        ProcessSpec { User.Length: > 0 } or ProcessSpec { Groups.Count: > 0 } => "a host user or group",
        null when task.RuntimeCase != TaskSpec.RuntimeOneofCase.None => "another runtime",
        _ => null,
    };
}
