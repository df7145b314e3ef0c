using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Images;
using Skep.Manager.Pins;
using Skep.Manager.Scheduling;
using Skep.Manager.Volumes;
using Skep.Manager.Why;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;
using Action = Skep.V1.PlannedObject.Types.Action;

namespace Skep.Manager.Stacks;

/// <summary>Plans the deployment of one request. It writes nothing.</summary>
internal sealed class StackPlanner
{
    private static readonly Duration DefaultTimeout = TimeSpan.FromMinutes(15).ToDuration();

    // These bound the size of a stored deployment. Later deployments remove the objects beyond them.
    private const int MaxRetiredFiles = 2_000;
    private const int MaxLabels = 50;
    private const int MaxLabelChars = 300;

    private readonly ClusterStore _store;
    private readonly WhySnapshot _cluster;
    private readonly DeployStackRequest _request;
    private readonly RestoredData? _restored;
    private readonly LabelScope _scope;
    private readonly StackObjects _objects;
    private readonly ResolvedStack _stack;
    private readonly DryRun _run;
    private readonly InheritedVolumes _inherited;
    private readonly StackPlacement _placement;
    private readonly SharedAliases _aliases;
    private readonly ManualChanges _manual;
    private readonly PlannedDeployment _result;
    private readonly HashSet<(string Kind, string Name)> _names = [];
    private readonly Dictionary<string, string> _newNames = new(StringComparer.Ordinal);
    private bool _hasInvalidObjects;

    private StackPlanner(
        ClusterStore store,
        SharedFleet fleet,
        WhySnapshot cluster,
        DeployStackRequest request,
        RestoredData? restored,
        CancellationToken ct)
    {
        _restored = restored;
        (_store, _cluster, _request, _scope) = (store, cluster, request, new(request.AnyLabel));
        string name = request.Stack.Name;
        (IStoreLists all, StoredDeployment? previous) = store.Read(view => (store.CaptureLists(), StoredDeployments.Find(view, name)));
        _objects = new(name, StoredDeployments.Objects(all));
        _run = new(store, fleet, cluster.Now, _scope, ct) { SpecAfter = SpecAfter };
        (_placement, _aliases) = (new(store, cluster, _scope, _run.Found), new(_objects, _scope));
        var access = AccessPlan.Apply(store, request, _objects, _run.Found);

        StackSource? source = request.RollbackTo > 0 ? FindKept(request.RollbackTo)?.Source : request.Source;
        InstallationPlan installation =
            store.Read(view => new InstallationPlan(view, request.Stack, source, access.After.Owner, isRestore: restored is not null));

        // Admission repeats the pin, and reports its errors.
        _stack = new(
            request, _objects, (spec, stored) => store.Read(view => ImagePins.Pin(view, spec, stored, new())), _placement.Choose,
            installation.Values);
        _inherited = new(_stack, _scope, new(() => _run.Found.Value.OfCompose(all.List<Node>())));
        _manual = new(previous, () => FindKept(previous!.Number), _objects);
        BackupPlan backups = store.Read(view => new BackupPlan(view, request, access.After, isRestore: restored is not null, cluster.Now));
        var deployment = new StoredDeployment
        {
            Stack = name,
            Id = Ids.New(),
            Number = (previous?.Number ?? 0) + 1,
            StartedAt = cluster.Now.ToTimestamp(),
            Timeout = request.Timeout ?? DefaultTimeout,
            AnyLabel = { request.AnyLabel },
            Backup = backups.Settings,
            Topics = { backups.Topics },
        };
        var plan = new StackPlan
        {
            Fingerprint = _stack.Fingerprint,
            Owner = access.After.Covers(request.AnyLabel) ? access.After.Owner : "",
            RoleLabels = { request.AnyLabel },
            Errors = { access.Errors.All.Take(PlanLimits.MaxProblems), backups.Errors.All, installation.Errors.All },
            Warnings = { installation.Warnings.Append(backups.Warning).OfType<string>().Select(WarningOf) },
        };
        _result = new(plan, deployment, previous, [], [])
        {
            RollbackOf = request.RollbackTo,
            Access = access,
            Backups = backups,
            Installation = installation,
            ChooseNode = _placement.Choose,
        };

        static SpecProblem WarningOf(string text) => new() { Message = text };
    }

    /// <param name="request">A request that has passed <see cref="StackLimits.Check"/>.</param>
    public static PlannedDeployment Plan(
        ClusterStore store,
        SharedFleet fleet,
        WhySnapshot cluster,
        DeployStackRequest request,
        RestoredData? restored,
        CancellationToken ct)
    {
        var planner = new StackPlanner(store, fleet, cluster, request, restored, ct);
        var checks = new RequestChecks(store, cluster, request, planner._objects, planner._stack, planner._result);
        checks.CheckRequest();
        planner.PlanObjects();
        planner.KeepReplicasWithData();
        planner.PlanServices();
        planner.PlanRemovals();
        planner.PlanNodes();
        checks.CheckRollback();
        planner.PlanKeeping();
        return planner._result;
    }

    private KeptDeployment? FindKept(ulong number) => _store.Read(view => KeptDeployments.Find(view, _objects.Stack, number));

    private void PlanKeeping()
    {
        if (_result.HasErrors || !_store.Read(static view => FinalizedRelease.Has(view, Feature.KeptDeployments)))
        {
            return;
        }
        string id = _result.Deployment.Id;
        List<string> warnings = [];
        if (_request.RollbackTo == 0)
        {
            _result.Keeping = DeploymentKeeping.OfRequest(id, _request, _stack.Services);
        }
        else
        {
            KeptDeployment earlier =
                FindKept(_request.RollbackTo) ?? throw Refusal.NotFound(StackRollback.NotKept(_objects.Stack, _request.RollbackTo));
            _result.Keeping = DeploymentKeeping.Of(new(earlier) { DeploymentId = id });
            warnings.AddRange(StackRollback.WarningsFor(earlier.Stack));
        }
        _result.Plan.Warnings.Add(
            warnings.Append(_result.Keeping.Warning).OfType<string>().Select(static text => new SpecProblem { Message = text }));
    }

    private ServiceSpec? SpecAfter(Service service) => _stack.Services.FirstOrDefault(s => s.Stored?.Id == service.Id)?.Spec
        ?? (_request.Prune && _stack.UndeclaredServices.Any(s => s.Id == service.Id) ? null : service.Spec);

    // Replicas on other nodes would start empty.
    private void KeepReplicasWithData()
    {
        HashSet<string> onOneNode =
            _store.Read(view => new DirectoryPlan(view, _request.Stack, _scope).VolumesOnOneNode(_objects.Members.OfType<Service>()));
        foreach (ResolvedService service in _stack.Services)
        {
            // A single replica may be scaled later. If it has the volume already, the label alone is not worth an update.
            List<string> settled = service.Stored is { } stored && NamedVolumes.HasOneTask(service.Spec)
                ? VolumeGroups.MountedBy(stored.Spec)
                : [];
            VolumeGroups.Add(service.Spec, VolumeGroups.MountedBy(service.Spec).Where(onOneNode.Contains).Except(settled));
        }
    }

    private void PlanNodes()
    {
        var errors = new SpecErrors();
        _placement.AddNodeTo(_result.Plan, _stack.NodeId, errors);
        string? nodeOfCopies = _placement.ChooseForCopies(_request.Stack.Directories, _stack.Services, errors);
        _result.Directories = _store.Read(view =>
        {
            var directories = new DirectoryPlan(view, _request.Stack, _scope);
            directories.Check(errors);
            _result.Plan.Directories.Add(directories.Describe(nodeOfCopies));
            return directories.Record();
        });
        _result.Plan.Errors.Add(errors.All);
    }

    // Returns whether the name is the stack's to use.
    private bool CheckIdentity(string kind, Annotations? annotations, IStoreObject? foreign, SpecErrors errors)
    {
        const string Field = "annotations.name";
        string name = UserText.Short(annotations?.Name ?? "");
        errors.AddIf(
            StackLabels.StackOf(annotations) != _objects.Stack,
            "annotations.labels",
            $"the {kind} must have the label {StackLabels.Namespace}={UserText.Short(_objects.Stack)}");
        if (!_names.Add((kind, (annotations?.Name ?? "").ToUpperInvariant())))
        {
            errors.Add(Field, $"the stack has more than one {kind} named {name}: rename one");
            return false;
        }
        if (foreign is null)
        {
            return true;
        }
        string owner = !_scope.Allows(StackObjects.AnnotationsOf(foreign)) ? "does not belong to this stack"
            : StoredDeployments.StackOf(foreign) is { } other ? $"belongs to stack {UserText.Short(other)}"
            : "belongs to no stack";
        string fix = foreign is Service ? "remove it, or use another name" : "declare it as external, or use another name";
        errors.Add(Field, $"{kind} {name} already exists and {owner}: {fix}", StatusCode.AlreadyExists);
        return false;
    }

    private void PlanObjects()
    {
        foreach (ResolvedObject resolved in _stack.Objects)
        {
            (string kind, string name) = (StackObjects.KindOf(resolved.Declared), StackObjects.NameOf(resolved.Declared));
            SpecErrors errors = DeploymentWriter.Check(resolved.Declared);
            bool isOwn = CheckIdentity(kind, StackObjects.AnnotationsOf(resolved.Declared), resolved.Foreign, errors);

            // The fingerprint leaves out networks, so this one may be newer than the caller's authorization.
            errors.AddIf(
                resolved is { IsNew: false, Used: Network used } && !_scope.Allows(used.Spec.Annotations),
                "annotations.name",
                $"network {name} already exists, and you may not operate it",
                StatusCode.PermissionDenied);
            SpecPlan plan = resolved.IsNew && isOwn
                ? _run.Add(name, errors, admission => DeploymentWriter.Create(admission, resolved.Used))
                : new() { Name = name, Errors = { errors.All } };
            _hasInvalidObjects |= plan.Errors.Count > 0;
            Action action = !resolved.IsNew ? Action.None : resolved.Versions.Count == 0 ? Action.Create : Action.Update;
            if (resolved.IsNew)
            {
                _result.Created.Add(resolved.Used);
                _newNames[resolved.Used.Id] = name;
            }
            if (action == Action.Update)
            {
                (string from, string to) = (StackObjects.NameOf(resolved.Versions[^1]), StackObjects.NameOf(resolved.Used));
                plan.Changes.Add(new FieldChange { Field = "annotations.name", From = from, To = to });
            }
            else if (resolved is { IsNew: false, Used: Network stored, Declared: Network declared } && plan.Errors.Count == 0
                && NetworkDifferences.Between(stored.Spec, declared.Spec) is [_, ..] differences)
            {
                string fields = string.Join(", ", differences.Take(5).Select(static d => d.Field));
                plan.Warnings.Add(new SpecProblem
                {
                    Message = $"network {name} exists with other settings ({fields}) and stays as it is: to change it, give it another "
                        + "name, or remove the stack and deploy it again",
                });
            }
            _result.Plan.Objects.Add(new PlannedObject { Kind = kind, Action = action, Plan = plan });
        }
    }

    private void PlanServices()
    {
        IReadOnlyList<ResolvedService> services = _stack.Services;
        var graph = new DependencyGraph(services, _request.Stack.InactiveServices);
        HashSet<string> owed = [.. (_result.Previous?.Steps ?? []).Where(static s => s.OwesRestart).Select(static s => s.ServiceId)];
        ServiceChange[] changes = [.. services.Select(service => ServiceChange.Of(service, _store, _cluster))];
        HashSet<int> renewed = graph.Spread(
            Enumerable.Range(0, services.Count).Where(i => changes[i].HasNewTasks || owed.Contains(services[i].Stored?.Id ?? "-")),
            i => !changes[i].IsRunningJob && !SkepLabels.Requested(services[i].Spec).IsScheduled);
        var writers = new VolumeTakeovers(_stack.UndeclaredServices, _objects.All.OfType<Service>(), _cluster);
        var takeovers = new TakeoverSteps(writers, services, graph, _request.Prune);
        HashSet<string> requiredNodes = [.. _request.Stack.Directories.Select(static d => d.NodeId).Append(_stack.NodeId).OfType<string>()];
        List<ResolvedService> valid = [];
        foreach (int index in graph.Order)
        {
            (ResolvedService service, ServiceChange change) = (services[index], changes[index]);
            Action action = change.Action == Action.None && renewed.Contains(index)
                ? (service.Spec.IsJob() ? Action.Run : Action.Update)
                : change.Action;
            if (change.IsForced || (renewed.Contains(index) && !change.HasNewTasks && !service.Spec.IsJob()))
            {
                service.Spec.Task?.ForceUpdate += 1;
            }
            List<string> dataWarnings = _inherited.Check(service, graph.Errors[index]);
            _placement.Check(service, requiredNodes, graph.Errors[index]);
            CheckMembers(service, graph.Errors[index]);
            SpecPlan plan = PlanService(service, action, graph.Errors[index], isLast: index == graph.Order[^1]);
            plan.Warnings.Add(_aliases.WarningsFor(service).Take(PlanLimits.MaxProblems));
            plan.Warnings.Add(dataWarnings.Select(static text => new SpecProblem { Field = "task.container.mounts", Message = text }));
            plan.ReplacesTasks |= action == Action.Run;
            _result.Plan.Objects.Add(new PlannedObject { Kind = "service", Action = action, Plan = plan });
            if (plan.Errors.Count == 0)
            {
                valid.Add(service);
            }
            if (action != Action.None)
            {
                _result.Specs[takeovers.StepOf(index)] = service.Spec;
            }
            StoredDependency[] dependencies =
            [
                .. graph.DependenciesOf(index).Select(d => new StoredDependency
                {
                    Step = (uint)takeovers.StepOf(d.On),
                    Condition = d.Declared.Condition,
                    Optional = d.Declared.Optional,
                    Restart = d.Declared.Restart,
                }),
            ];
            foreach (VolumeTakeover takeover in takeovers.StoppedBefore(index))
            {
                ServiceSpec stopped = VolumeTakeovers.Stopped(takeover.Predecessor, plan.Name, takeovers.CountSuccessors(takeover));
                _result.Specs[_result.Deployment.Steps.Count] = stopped;
                PlanStop(takeover, plan, takeovers.StepOf(index), dependencies);
            }
            StoredStep step = AddStep(service.Name, action, service.Stored);
            (step.ReplacesTasks, step.OwesRestart) = (renewed.Contains(index), service.Stored is { } stored && owed.Contains(stored.Id));
            step.ImageVolumes = _restored?.ImageVolumes.GetValueOrDefault(service.Name) ?? "";
            step.DependsOn.Add(dependencies.Concat(takeovers.StopsAwaitedBy(index)));
        }
        _run.Finish();
        StackVolumes.Plan(_store, _run.Found, valid, _result.Plan);
        _result.Deployment.Labels.Add((valid.FirstOrDefault()?.Spec.Annotations.Labels ?? [])
            .Where(l => l.Key.Length + l.Value.Length <= MaxLabelChars
                && valid.TrueForAll(s => s.Spec.Annotations.Labels.GetValueOrDefault(l.Key) == l.Value))
            .Take(MaxLabels).ToDictionary());
    }

    // A restore replaces the data, so it does not matter which copy was the latest.
    private void CheckMembers(ResolvedService service, SpecErrors errors)
    {
        if (_restored is null && _store.Read(view => MemberRules.WhyNot(view, service.Spec, service.Stored)) is { } why)
        {
            errors.Add(MemberRules.Field, why, StatusCode.FailedPrecondition);
        }
    }

    // The predecessor runs until nothing else keeps its successor from starting.
    private void PlanStop(VolumeTakeover takeover, SpecPlan successor, int successorStep, StoredDependency[] dependencies)
    {
        StoredStep step = AddStep(takeover.PredecessorName, Action.Update, takeover.Predecessor);
        step.Takeover = new() { Volume = takeover.Volume, SuccessorStep = (uint)successorStep };
        step.DependsOn.Add(dependencies.Select(static dependency => new StoredDependency(dependency) { Restart = false }));
        successor.Warnings.Add(new SpecProblem
        {
            Message = $"it takes over {WrittenData.Describe(takeover.Volume)} from {takeover.PredecessorName}, "
                + "which is stopped before it starts",
        });
    }

    private SpecPlan PlanService(ResolvedService service, Action action, SpecErrors errors, bool isLast)
    {
        bool isOwn = CheckIdentity("service", service.Spec.Annotations, service.Foreign, errors);
        int size = service.Spec.CalculateSize();
        errors.AddIf(
            size > StackLimits.MaxServiceBytes,
            "",
            $"the spec has {size} bytes, and the limit in a stack is {StackLimits.MaxServiceBytes}: move large values into configs",
            StatusCode.ResourceExhausted);
        SpecPlan plan = !isOwn ? new() { Name = service.Name, Errors = { ServiceRules.Check(service.Spec).All } }
            : action == Action.None ? new() { Name = service.Name }
            : _run.Plan(new() { Spec = service.Spec, ServiceId = service.Stored?.Id ?? "" }, isLast);

        // An object that is missing or invalid has its own error, with the fix.
        bool hidesReferences = _hasInvalidObjects || service.Missing.Count > 0;
        SpecProblem[] admission = [.. plan.Errors.Where(e => !(hidesReferences && e.IsMissingReference)).Select(e => WithFix(e, service))];
        plan.Errors.Clear();
        plan.Errors.Add(errors.All.Concat(service.Missing).Concat(admission).Take(PlanLimits.MaxProblems));
        plan.Fit = plan.Errors.Count > 0 ? null : plan.Fit;

        // Users know objects by name, and new ones have no lasting ID yet.
        FieldChange[] changes = [.. plan.Changes.Where(static c => c.Field.Split('.')[^1] is not ("secret_id" or "config_id"))];
        foreach (FieldChange change in changes.Where(static c => c.Field.StartsWith("task.networks[", StringComparison.Ordinal)
            && c.Field.EndsWith("].target", StringComparison.Ordinal)))
        {
            (change.From, change.To) = (NetworkName(change.From), NetworkName(change.To));
        }
        foreach (FieldChange change in changes)
        {
            change.FileKey = FileKeys.Find(change.Field);
        }
        plan.Changes.Clear();
        plan.Changes.Add(changes);
        if (_manual.WarningFor(service, changes) is { } undone)
        {
            plan.Warnings.Add(undone);
        }
        return plan;
    }

    private string NetworkName(string id) => _newNames.GetValueOrDefault(id)
        ?? (_objects.Find(typeof(Network), id) is Network network && _scope.Allows(network.Spec?.Annotations)
            ? StackObjects.NameOf(network) : id);

    private SpecProblem WithFix(SpecProblem error, ResolvedService service)
    {
        if (service.Stored is { } stored && stored.Spec.ModeCase != service.Spec.ModeCase
            && error is { Field: "", Code: (uint)StatusCode.Unimplemented })
        {
            error.Field = "mode";
            error.Message = $"the mode cannot change from {ObjectNames.ModeOf(stored.Spec)} to {ObjectNames.ModeOf(service.Spec)}: remove "
                + $"the service with swarmctl service rm {service.Name} and deploy again, or give it another name";
        }
        else if (error.Field.EndsWith(".published_port", StringComparison.Ordinal)
            && _stack.UndeclaredServices.FirstOrDefault(s => error.Message.Contains(s.Id, StringComparison.Ordinal)) is { } holder)
        {
            error.Message += $"; pruning comes last, so remove it first with swarmctl service rm {StackObjects.NameOf(holder)}";
        }
        return error;
    }

    private void PlanRemovals()
    {
        if (_request.Prune && _stack.UndeclaredServices.Count > StackLimits.MaxServices)
        {
            _result.Plan.Errors.Add(new SpecProblem
            {
                Field = "prune",
                Message = $"{_stack.UndeclaredServices.Count} services would be pruned, and the limit is {StackLimits.MaxServices}: remove "
                    + "some with swarmctl service rm",
                Code = (uint)StatusCode.InvalidArgument,
            });
        }
        foreach (Service service in _stack.UndeclaredServices.Where(s => _scope.Allows(s.Spec.Annotations)))
        {
            SpecPlan plan = List(service, _request.Prune ? Action.Remove : Action.Keep);
            if (_request.Prune)
            {
                plan.Warnings.Add(_inherited.LeftBy(service).Select(static text => new SpecProblem { Message = text }));
                AddStep(StackObjects.NameOf(service), Action.Remove, service);
            }
        }
        HashSet<string> wanted = [.. _stack.Objects.Select(static o => o.Used.Id), .. _stack.External.Select(static o => o.Id)];
        List<string> retired =
        [
            .. _stack.Objects.SelectMany(static o => o.Versions).Select(static v => v.Id).Concat(_result.Previous?.RetiredFiles ?? [])
                .Except(wanted).Take(MaxRetiredFiles),
        ];
        _result.Deployment.RetiredFiles.Add(retired);
        HashSet<string> known = [.. retired];
        foreach (IStoreObject file in _stack.PrunedFiles.Where(f => !known.Contains(f.Id) && _scope.Allows(StackObjects.AnnotationsOf(f)))
            .Take(MaxRetiredFiles))
        {
            List(file, Action.Remove);
            _result.Deployment.PrunedFiles.Add(file.Id);
        }

        SpecPlan List(IStoreObject stored, Action action)
        {
            var plan = new SpecPlan { Name = StackObjects.NameOf(stored) };
            _result.Plan.Objects.Add(new PlannedObject { Kind = StackObjects.KindOf(stored), Action = action, Plan = plan });
            return plan;
        }
    }

    private StoredStep AddStep(string name, Action action, Service? stored)
    {
        var step = new StoredStep
        {
            Service = name,
            Action = action,
            ServiceId = stored?.Id ?? "",
            SpecVersion = stored is null ? 0 : StackObjects.SpecVersionOf(stored),
        };
        _result.Deployment.Steps.Add(step);
        return step;
    }
}
