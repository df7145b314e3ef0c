using System.Net;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Allocation;
using Skep.Manager.Control.Services;
using Skep.Manager.Encryption;
using Skep.Manager.Images;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Orchestration.Updates;
using Skep.Manager.Routing.Claims;
using Skep.Manager.Volumes;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.Specs.Validation;
using Skep.Store;
using Mode = Docker.Swarmkit.V1.PortConfig.Types.PublishMode;
using Version = Docker.Swarmkit.V1.Version;

namespace Skep.Manager.Control;

/// <summary>
/// Checks one spec against the store, and writes it if it has no errors. The control API commits the transaction; a plan discards it.
/// </summary>
/// <param name="tx">The transaction.</param>
/// <param name="errors">The result of validating the spec. Further errors are added to it.</param>
/// <param name="now">The time of the request.</param>
/// <param name="visible">The services that errors may name; null for all.</param>
internal sealed class Admission(WriteTransaction tx, SpecErrors errors, Timestamp now, LabelScope? visible = null)
{
    private const string Conflict = "name conflicts with an existing object: ";

    /// <summary>Finds the IDs of the services that may publish a port number; null to search all services for each spec.</summary>
    public Func<uint, IEnumerable<string>>? PublishersOf { get; init; }

    /// <summary>Checks and claims the hosts of routes.</summary>
    public RouteAdmission Routes { get; init; } = new(tx, visible);

    /// <summary>The author of the revisions that it records; null in a plan, which records none.</summary>
    public ChangeAuthor? Author { get; init; }

    /// <summary>The caller of the control API. Plans and deployments carry their caller's labels themselves.</summary>
    public Principal Caller { get; init; } = Principal.ControlSocket;

    /// <summary>The ports that a service asks for, and those that it was assigned.</summary>
    public static IEnumerable<PortConfig> PortsOf(Service service) =>
        (service.Spec?.Endpoint?.Ports ?? []).Concat(service.Endpoint?.Ports ?? [])
            .Concat(SkepLabels.Of(service).BoundPorts.Select(static p => p.ToConfig()));

    /// <summary>The version of a spec that is admitted now.</summary>
    /// <param name="index">The version of the service that the client has seen, which differs for each spec.</param>
    public static Version SpecVersionOf(IStoreView view, ServiceSpec spec, Service? stored, ulong index)
    {
        // The manager that receives a user's request authorizes it, and cannot require the permission of a label that it does not know.
        // A label that is in effect needs its permission again only if the task spec changes.
        bool needsAllManagers = SkepLabels.GrantedBy(spec, Equals(spec.Task, stored?.Spec?.Task) ? stored : null)
            .Any(static l => l.Label is { Level: > LabelLevel.Initial, Permission: not LabelPermission.None });
        IEnumerable<int> levels = (needsAllManagers ? view.List<Node>() : [])
            .Where(static n => n.Role == NodeRole.Manager && n.Description is not null).Select(LabelLevel.Of);
        int level = Math.Max(LabelLevel.Initial, levels.Append(SkepLabels.Level).Min());
        return SkepLabels.SpecVersionOf(ServiceDefaults.WithLabels(spec, stored?.Spec), stored, index, level);
    }

    /// <summary>Creates a service, and pins the image in the given spec; null if there are errors.</summary>
    public Service? CreateService(ServiceSpec spec)
    {
        CheckName<Service>(spec.Annotations, $"{Conflict}service");
        StackAdmission.Check<Service>(tx, Caller, spec.Annotations, null, errors);
        CheckReferences(spec);
        CheckNetworks(spec, null);
        CheckPorts(spec, null);
        CheckHostOptions(spec, null);
        CheckSchedule(spec);
        ReplicaRules.CheckManagers(spec, tx.List<Node>, errors);
        ImagePins.Pin(tx, spec, null, errors);
        var service = new Service
        {
            Id = Ids.New(),
            Spec = ServiceDefaults.WithLabels(spec, null),
            SpecVersion = SpecVersionOf(tx, spec, null, 0),
            JobStatus = spec.IsJob() ? new() { JobIteration = new(), LastExecution = now } : null,
        };
        VolumeGroups.AddShared(service.Spec, null, AllSpecs());
        if (!Routes.TryAdmit(service, null, errors))
        {
            return null;
        }
        tx.Create(service);
        if (Author is not null)
        {
            ServiceRevisions.Record(tx, null, service, Author, now.ToDateTimeOffset());
        }
        return service;
    }

    /// <summary>Updates or rolls back a service, and pins the image in the request; null if there are errors.</summary>
    public Service? UpdateService(UpdateServiceRequest request)
    {
        if (tx.Get<Service>(request.ServiceId) is not { } stored)
        {
            errors.Add("", $"service {request.ServiceId} not found", StatusCode.NotFound);
            return null;
        }
        (ServiceSpec had, ServiceSpec wanted) = (stored.Spec ?? new(), request.Spec);
#pragma warning disable CS0612 // old clients still set it
        errors.AddIf(
            !wanted.Networks.Equals(had.Networks) && Equals(wanted.Task?.Networks, had.Task?.Networks),
            "networks",
            "networks must be migrated to TaskSpec before being changed",
            StatusCode.Unimplemented);
#pragma warning restore CS0612
        CheckReferences(wanted);
        CheckNetworks(wanted, had);
        errors.AddIf(wanted.ModeCase != had.ModeCase, "", "service mode change is not allowed", StatusCode.Unimplemented);
        bool isRenamed = wanted.Annotations?.Name != had.Annotations?.Name;
        errors.AddIf(isRenamed, "annotations.name", "renaming services is not supported", StatusCode.Unimplemented);
        if (!Equals(wanted.Endpoint, had.Endpoint)
            || SkepLabels.Requested(wanted)[SkepLabels.Ports] != SkepLabels.Of(stored)[SkepLabels.Ports])
        {
            CheckPorts(wanted, stored.Id);
        }
        bool isRollback = request.Rollback == UpdateServiceRequest.Types.Rollback.Previous;
        StackAdmission.Check<Service>(tx, Caller, (isRollback ? stored.PreviousSpec : wanted)?.Annotations, had.Annotations, errors);
        if (!isRollback)
        {
            ImagePins.Pin(tx, wanted, had, errors);
            CheckHostOptions(wanted, stored);
            CheckSchedule(wanted);
            ReplicaRules.CheckManagers(wanted, tx.List<Node>, errors);
        }
        if (errors.All.Count > 0)
        {
            return null;
        }
        Service service = ServiceUpdate.Apply(stored, request, SpecVersionOf(tx, wanted, stored, request.ServiceVersion.Index), now);
        service.Meta.Version = request.ServiceVersion.Clone();
        VolumeGroups.AddShared(service.Spec, had, AllSpecs());
        if (!Routes.TryAdmit(service, stored, errors))
        {
            return null;
        }
        bool isProven = Author is not null && ServiceRevisions.Record(tx, stored, service, Author, now.ToDateTimeOffset());
        if (Author is not null && !isRollback)
        {
            Canaries.Admit(tx, stored, service, isProven, now);
        }
        tx.Update(service);
        return service;
    }

    /// <summary>As <see cref="UpdateService"/>, for a request that is no step of a stack's deployment.</summary>
    public Service? UpdateServiceDirectly(UpdateServiceRequest request)
    {
        if (tx.Get<Service>(request.ServiceId) is { } stored && MemberRules.WhyNotDirectly(tx, request, stored) is { } why)
        {
            errors.Add(MemberRules.Field, why, StatusCode.FailedPrecondition);
        }
        return UpdateService(request);
    }

    /// <summary>Creates a network; null if there are errors.</summary>
    public Network? CreateNetwork(NetworkSpec spec, string id)
    {
        if (spec.Ingress && tx.List<Network>().FirstOrDefault(IngressNetwork.Is) is { } present)
        {
            errors.Add("ingress", $"ingress network ({present.Id}) is already present", StatusCode.AlreadyExists);
        }
        CheckName<Network>(spec.Annotations, $"{Conflict}network");
        StackAdmission.Check<Network>(tx, Caller, spec.Annotations, null, errors);
        EncryptionRequests.CheckNetwork(spec, StoredEncryption.Find(tx), errors);
        return Create(new Network { Id = id, Spec = spec.Clone() });
    }

    /// <summary>Creates a secret; null if there are errors.</summary>
    public Secret? CreateSecret(SecretSpec spec, string id)
    {
        CheckName<Secret>(spec.Annotations, "secret");
        StackAdmission.Check<Secret>(tx, Caller, spec.Annotations, null, errors);
        return Create(new Secret { Id = id, Spec = spec.Clone() });
    }

    /// <summary>Creates a config; null if there are errors.</summary>
    public Config? CreateConfig(ConfigSpec spec, string id)
    {
        CheckName<Config>(spec.Annotations, "config");
        StackAdmission.Check<Config>(tx, Caller, spec.Annotations, null, errors);
        return Create(new Config { Id = id, Spec = spec.Clone() });
    }

    // Lazy, because few specs need them.
    private IEnumerable<ServiceSpec> AllSpecs()
    {
        foreach (Service service in tx.List<Service>())
        {
            yield return service.Spec;
        }
    }

    private T? Create<T>(T created)
        where T : class, IStoreObject
    {
        if (errors.All.Count > 0)
        {
            return null;
        }
        tx.Create(created);
        return created;
    }

    private void CheckName<T>(Annotations? annotations, string subject)
        where T : class, IStoreObject => errors.AddIf(
        tx.ByName<T>(annotations?.Name ?? "") is not null,
        "annotations.name",
        $"{subject} {annotations?.Name} already exists",
        StatusCode.AlreadyExists);

    private void CheckReferences(ServiceSpec spec)
    {
        foreach ((NetworkAttachmentConfig attachment, SpecErrors at) in errors.Each("task.networks", SpecReferences.NetworksOf(spec)))
        {
            if (tx.Get<Network>(attachment.Target) is not { } network)
            {
                at.AddMissing("target", $"network {attachment.Target} not found");
            }
            else if (IngressNetwork.Is(network))
            {
                string name = UserText.Quote(network.Spec.Annotations.Name);
                at.Add("target", $"Service cannot be explicitly attached to the ingress network {name}");
            }
            else if ((UsesRules.WhyNotOn(network, spec) ?? HostOptionRules.WhyNotOn(network, SkepLabels.Requested(spec))) is { } why)
            {
                at.Add("target", why);
            }
        }
        CheckFiles("secret", SpecReferences.SecretsOf(spec.Task), id => tx.Get<Secret>(id)?.Spec?.Annotations);
        CheckFiles("config", SpecReferences.ConfigsOf(spec.Task), id => tx.Get<Config>(id)?.Spec?.Annotations);
        if (SpecReferences.CertificateOf(spec) is { } certificate && tx.ByName<Secret>(certificate) is null)
        {
            errors.AddMissing(
                $"annotations.labels.{SkepLabels.RouteCertificate.Name}",
                $"secret not found: {certificate}; create it from the key and the certificate chain in PEM with swarmctl secret create");
        }

        // References to tasks belong to volumes of plugins, which a manager cannot check.
        foreach ((ResourceReference reference, SpecErrors at) in errors.Each("task.resource_references", spec.Task?.ResourceReferences))
        {
            bool isMissing = (reference.ResourceType == ResourceType.Secret && tx.Get<Secret>(reference.ResourceId) is null)
                || (reference.ResourceType == ResourceType.Config && tx.Get<Config>(reference.ResourceId) is null);
            if (isMissing)
            {
                at.AddMissing("", $"resource {reference.ResourceId} not found");
            }
        }

        void CheckFiles(string kind, IEnumerable<(string Id, string Name)> references, Func<string, Annotations?> find)
        {
            List<string> missing = [.. references.Where(r => find(r.Id)?.Name != r.Name).Select(static r => r.Name)];
            if (missing.Count > 0)
            {
                errors.AddMissing(
                    $"task.{(spec.Task?.Container is null ? "process" : "container")}.{kind}s",
                    $"{kind}{(missing.Count == 1 ? "" : "s")} not found: {string.Join(", ", missing)}");
            }
        }
    }

    private void CheckNetworks(ServiceSpec spec, ServiceSpec? stored)
    {
        AttachmentRules.Check(spec, stored, tx.Get<Network>, errors);
        FixedAddresses.Check(spec, stored, tx.Get<Network>, (network, address) => FindHolder(spec, network, address), errors);
        bool keepsOwner = SkepLabels.Requested(spec)[SkepLabels.NetworkOf] == SkepLabels.Requested(stored)[SkepLabels.NetworkOf]
            && Equals(spec.Task, stored?.Task);
        if (!keepsOwner)
        {
            SharedNetworkRules.CheckOwner(spec, name => tx.ByName<Service>(name)?.Spec, errors);
        }
    }

    private bool IsHidden(Service other) => !Caller.Sees(other.Spec?.Annotations) || visible?.Allows(other.Spec?.Annotations) == false;

    private string? FindHolder(ServiceSpec spec, string networkId, IPAddress address)
    {
        Service? holder = tx.List<Service>().FirstOrDefault(service => HasVirtualIp(service)
            || (service.Spec.Annotations?.Name != spec.Annotations?.Name && HasForTask(service)));
        if (holder is null)
        {
            return null;
        }
        return IsHidden(holder) ? "another service" : $"service {holder.Spec.Annotations?.Name}";

        bool HasVirtualIp(Service service) =>
            service.Endpoint?.VirtualIps.Any(vip => vip.NetworkId == networkId && address.Equals(FixedAddresses.Parse(vip.Addr))) == true;

        bool HasForTask(Service service) => FixedAddresses.Has(service.Spec, networkId, address)
            || tx.TasksByService(service.Id).Where(static task => !task.HasEnded()).SelectMany(static task => task.Networks)
                .Any(attached => attached.Network?.Id == networkId && attached.Addresses.Select(FixedAddresses.Parse).Contains(address));
    }

    private void CheckSchedule(ServiceSpec spec)
    {
        if (SkepLabels.Requested(spec).IsScheduled)
        {
            ScheduleRules.CheckZone(spec, errors);
            ScheduleRules.CheckManagers(spec, tx.List<Node>(), errors);
        }
    }

    private void CheckHostOptions(ServiceSpec spec, Service? stored)
    {
        if (HostOptionRules.NeedsAdmission(spec, stored) is { } label && HostOptionRules.WhyNotAdmitted(label, tx.List<Node>()) is { } why)
        {
            errors.Add($"annotations.labels.{label.Name}", why, StatusCode.FailedPrecondition);
        }
        if (HostOptionRules.Unconfirmed(spec, stored) is { } unconfirmed)
        {
            errors.Add(
                $"annotations.labels.{unconfirmed.Name}",
                $"label {unconfirmed.Name} gives power over the host, and an earlier release stored it without a permission check: "
                + "remove it, or confirm it with `service update --force`",
                StatusCode.FailedPrecondition);
        }
    }

    // An ingress port belongs to one service. Several may publish a port in host mode or on an address: the scheduler puts them on
    // different nodes.
    private void CheckPorts(ServiceSpec spec, string? serviceId)
    {
        EndpointSpec? endpoint = spec.Endpoint;
        var wanted = new Dictionary<(uint, PortConfig.Types.Protocol), (Mode Mode, SpecErrors At)>();
        foreach (BoundPort port in SkepLabels.Requested(spec).BoundPorts.Where(static p => p.PublishedPort != 0))
        {
            wanted[(port.PublishedPort, port.Protocol)] = (Mode.Host, errors.At(HostOptionRules.PortsField));
        }
        foreach ((PortConfig port, SpecErrors at) in errors.Each("endpoint.ports", endpoint?.Ports).Where(p => p.Item.PublishedPort != 0))
        {
            wanted[(port.PublishedPort, port.Protocol)] = (port.PublishMode, at.At("published_port"));
        }
        IEnumerable<Service> candidates = wanted.Count == 0 ? []
            : PublishersOf is null ? tx.List<Service>()
            : [.. wanted.Keys.SelectMany(key => PublishersOf(key.Item1)).Distinct().Select(tx.Get<Service>).OfType<Service>()];
        foreach (Service other in candidates.Where(s => s.Id != serviceId))
        {
            foreach (PortConfig port in PortsOf(other))
            {
                if (wanted.TryGetValue((port.PublishedPort, port.Protocol), out (Mode Mode, SpecErrors At) mine)
                    && (mine.Mode == Mode.Ingress || port.PublishMode == Mode.Ingress))
                {
                    string user = IsHidden(other)
                        ? "another service"
                        : $"service '{other.Spec?.Annotations?.Name}' ({other.Id})";
                    string kind = port.PublishMode == Mode.Ingress ? "an ingress port" : "a host-published port";
                    mine.At.Add("", $"port '{port.PublishedPort}' is already in use by {user} as {kind}");
                    wanted.Remove((port.PublishedPort, port.Protocol));
                }
            }
        }
    }
}
