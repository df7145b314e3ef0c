using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Control;
using Skep.Manager.Orchestration;
using Skep.Manager.Pins;
using Skep.Manager.Routing;
using Skep.Manager.Routing.Claims;
using Skep.Manager.Scheduling;
using Skep.Manager.Volumes;
using Skep.Scheduling;
using Skep.Specs.Labels;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>
/// Admits specs in a transaction that is never committed. It holds the store for one spec at a time, so a large plan does not delay
/// commits.
/// </summary>
internal sealed class DryRun(ClusterStore store, SharedFleet fleet, DateTimeOffset now, LabelScope visible, CancellationToken ct)
{
    private readonly WriteTransaction _tx = store.BeginDryRun();
    private readonly PlannedUsage _usage = new();
    private readonly List<(Service Service, SpecPlan Plan)> _routed = [];

    // The IDs of services by published port, so that a plan reads all services once and not once for each spec.
    private Dictionary<uint, List<string>>? _publishers;

    /// <inheritdoc cref="RouteAdmission.SpecAfter"/>
    public Func<Service, ServiceSpec?> SpecAfter { get; init; } = static service => service.Spec;

    /// <summary>What the nodes have reported. Most plans do not need it.</summary>
    public Lazy<FoundVolumes> Found { get; } = new(() => FoundVolumes.From(store.CaptureLists()));

    /// <summary>Creates an object whose name is its ID, so that the services of the plan can refer to it.</summary>
    public SpecPlan Add<T>(Annotations? annotations, SpecErrors errors, Func<Admission, string, T?> create)
        where T : class, IStoreObject
    {
        string name = annotations?.Name ?? "";
        return Add(name, errors, admission => _tx.Get<T>(name) is { } withId && _tx.ByName<T>(name)?.Id != withId.Id
            ? throw Refusal.Invalid($"the name {name} is the ID of an existing object, so references to it are ambiguous: rename it")
            : create(admission, name));
    }

    /// <summary>Creates a network, secret or config.</summary>
    public SpecPlan Add(string name, SpecErrors errors, Func<Admission, IStoreObject?> create)
    {
        Admit(errors, create);
        return new() { Name = name, Errors = { errors.All } };
    }

    /// <summary>Creates or updates a service, and tries whether its tasks fit.</summary>
    public SpecPlan Plan(PlannedService planned, bool isLast)
    {
        SpecErrors errors = ServiceRules.Check(planned.Spec);
        if (planned.Spec is not { } spec)
        {
            return new() { Errors = { errors.All } };
        }
        ServiceSnapshot? present = null;
        Node[] nodes = [];
        List<SpecProblem> routeWarnings = [];
        Service? admitted = Admit(errors, admission =>
        {
            present = store.Read(view => ServiceSnapshot.Of(planned.ServiceId, view, null));
            nodes = ServiceWarnings.DependOnNodes(present.Service?.Spec, spec) ? [.. _tx.List<Node>()] : [];
            routeWarnings = admission.Routes.Warnings;
            return planned.ServiceId.Length == 0
                ? admission.CreateService(spec)
                : admission.UpdateService(
                    new() { ServiceId = planned.ServiceId, ServiceVersion = present.Service?.Meta.Version, Spec = spec });
        });
        SpecPlan plan = ServicePlans.Describe(present!.Service?.Spec, WithDataLabelsOf(admitted, spec), errors, nodes);
        if (plan.Warnings.Contains(RouteWarnings.NotEnabled) && store.Read(StoredSettings.Of).ExposesByDefault)
        {
            plan.Warnings.Remove(RouteWarnings.NotEnabled);
        }
        plan.Warnings.Add(routeWarnings);
        if (admitted is not null)
        {
            NotePorts(admitted);
            if (RouteReview.Concerns(spec))
            {
                _routed.Add((admitted, plan));
            }
            plan.Warnings.Add(ServiceWarnings.OfInactiveLabels(admitted));
            plan.Warnings.Add(SameDataWarnings.Of(_tx, present.Service?.Spec, admitted));
            plan.Warnings.Add(store.Read(_ => new DataNotes(_tx, admitted).Risks(now).ToList())
                .Select(static risk => new SpecProblem { Field = "task.container.mounts", Message = $"{risk.Summary}. {risk.Mend}" }));
            AdoptFoundVolumes(admitted);
            var trial = FitTrial.Of(store, present, spec, now, _tx);
            plan.ReplacesTasks = trial.ReplacesTasks;
            plan.Fit = fleet.TryRead(static f => f) is null ? null : trial.Run(fleet, _usage, reserves: !isLast);
        }
        return plan;
    }

    /// <summary>Adds the warnings that depend on all services of the plan.</summary>
    public void Finish()
    {
        RouteReview? review = null;
        foreach ((Service service, SpecPlan plan) in _routed)
        {
            plan.Warnings.Add(store.Read(_ =>
            {
                review ??= new(_tx);
                return review.Review(service).Except(plan.Warnings).ToList();
            }));
        }
    }

    private static ServiceSpec WithDataLabelsOf(Service? admitted, ServiceSpec spec) =>
        admitted is null ? spec : DataLabels.Copy([SkepLabels.VolumeGroup, .. DataLabels.All], admitted.Spec, spec);

    // As the scheduler will, so that the task is tried on the node that has its data.
    private void AdoptFoundVolumes(Service service)
    {
        foreach (string name in LocalVolumes.TiedTo(service, LocalVolumes.NextTask(service, slot: 1)))
        {
            if (store.Read(_ => StoredVolumes.Find(_tx, name)) is not null)
            {
                continue;
            }
            FoundVolumes found = Found.Value;
            store.Read(_ =>
            {
                StoredVolume? record = found.Adopt(_tx, name, service.Spec, Ids.New(), now.ToTimestamp());
                if (record is not null)
                {
                    StoredVolumes.Put(_tx, record);
                }
                return record;
            });
        }
    }

    private List<string> PublishersOf(uint port)
    {
        if (_publishers is null)
        {
            _publishers = [];
            foreach (Service service in _tx.List<Service>())
            {
                NotePorts(service);
            }
        }
        return _publishers.GetValueOrDefault(port) ?? [];
    }

    private void NotePorts(Service service)
    {
        foreach (uint port in _publishers is null ? [] : Admission.PortsOf(service).Select(static p => p.PublishedPort))
        {
            _publishers!.TryAdd(port, []);
            _publishers[port].Add(service.Id);
        }
    }

    private T? Admit<T>(SpecErrors errors, Func<Admission, T?> admit)
        where T : class
    {
        ct.ThrowIfCancellationRequested();
        long before = _tx.SizeBytes;
        T? admitted = store.Read(_ => admit(new(_tx, errors, Timestamp.FromDateTimeOffset(now), visible)
        {
            PublishersOf = PublishersOf,
            Routes = new(_tx, visible) { SpecAfter = SpecAfter, IsDryRun = true },
        }));
        long size = _tx.SizeBytes - before;
        return errors.AddIf(
            size > ClusterStore.MaxTransactionBytes,
            "",
            $"the object would take {size} bytes, and the limit is {ClusterStore.MaxTransactionBytes}: make the spec smaller",
            StatusCode.ResourceExhausted) ? null : admitted;
    }
}
