using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.V1;
using Kind = Skep.V1.Reason.Types.Kind;

namespace Skep.Manager.Why;

/// <summary>Explains what a task is waiting for, or how it ended.</summary>
internal sealed class TaskExplainer(WhySnapshot cluster)
{
    private (SwarmTask Task, Reason Reason)? _lastUnplaced;

    public TaskExplanation Explain(SwarmTask task)
    {
        Node? node = cluster.NodeOf(task);
        Service? service = cluster.Service(task.ServiceId);
        var explanation = new TaskExplanation
        {
            TaskId = task.Id,
            Name = ObjectNames.ServiceAndSlot(task),
            ServiceId = task.ServiceId,
            ServiceName = NameOf(task),
            Slot = task.Slot,
            NodeId = task.NodeId,
            NodeName = node is null ? "" : ObjectNames.Of(node),
            DesiredState = task.DesiredState,
            State = task.Observed(),
            Since = Timestamp.FromDateTimeOffset(task.ReportedAt()),
            Message = task.Status?.Message ?? "",
            Err = task.Status?.Err ?? "",
            AsDesired = IsAsDesired(task) && !IsDisconnected(task, node),
            Lost = LostTasks.IsLost(task, node),
        };
        if (explanation.Lost)
        {
            // Nothing changes a node that is down, so that is when it was marked.
            explanation.Since = node?.Meta?.UpdatedAt ?? explanation.Since;
        }
        explanation.Reasons.Add(Reasons(task, node, service));
        Redundancy.CorrectAdvice(explanation, task, cluster);
        return explanation;
    }

    /// <summary>Whether a task is in its desired state.</summary>
    public static bool IsAsDesired(SwarmTask task) => task.IsWanted()
        ? task.DesiredState is TaskState.Running or TaskState.Complete && task.Observed() == task.DesiredState && !IsImpaired(task)
            && !task.IsStoppingWithMachine()
        : task.HasEnded();

    /// <summary>
    /// Whether the node reports a problem with a task that has not ended: its engine does not respond, a port cannot be opened, its
    /// health check is failing, or its container differs from its spec.
    /// </summary>
    public static bool IsImpaired(SwarmTask task) =>
        task.IsWanted() && task.Status is { State: TaskState.Starting or TaskState.Running, Err.Length: > 0 };

    /// <summary>The reason to show if only one can be shown. A task that has no node gains nothing when its delay ends.</summary>
    public static Reason? MainReason(TaskExplanation task) =>
        task.Reasons.FirstOrDefault(static r => r.Kind is Kind.NoNode or Kind.NoShare) ?? task.Reasons.FirstOrDefault();

    /// <summary>The name of a task's service.</summary>
    public static string NameOf(SwarmTask task) => task.ServiceAnnotations?.Name ?? "";

    private static bool IsDisconnected(SwarmTask task, Node? node) =>
        task.NodeId.Length > 0 && !task.HasEnded() && TaskFacts.IsUnreachable(node);

    private IEnumerable<Reason> Reasons(SwarmTask task, Node? node, Service? service)
    {
        if (task.HasEnded())
        {
            return Ended(task, node);
        }
        if (!task.IsWanted())
        {
            return [task.NodeId.Length == 0 ? Discarded(task) : Stopping(task, node)];
        }
        if (IsAsDesired(task))
        {
            return IsDisconnected(task, node) ? [Unavailable(cluster, task, "is not reporting the task's status")] : [];
        }
        if (IsImpaired(task) && !TaskFacts.IsUnreachable(node))
        {
            return [NodeTraits.IsShuttingDown(node!.Description) ? ImpairedInShutdown(task, node) : Impaired(task, node)];
        }
        if (task.ServiceId.Length > 0 && service is null)
        {
            return [new() { Kind = Kind.Removed, Summary = "its service was removed; the task will be removed, too" }];
        }
        StartBlocker? blocker = cluster.BlockerOf(task);
        if (blocker is StartBlocker.Held(var hold))
        {
            return [OnHold(hold)];
        }
        if (!TaskFacts.IsUnreachable(node) && cluster.VolumeFaultOf(task) is { } fault)
        {
            return [new() { Kind = Kind.NoNode, Summary = fault.Summary, Mend = fault.Advice, NodeId = task.NodeId }];
        }
        Reason[] reasons = blocker switch
        {
            StartBlocker.Stopping(var stopping) => [AfterStop(stopping), .. UnlessReady()],
            StartBlocker.Delay => [RestartDelay(task), .. UnlessReady()],
            _ => [Starting(task, node)],
        };
        return task.DesiredState < TaskState.Running && Predecessor(task) is { } old && !cluster.IsLost(old)
            ? [.. reasons, Overlap(old)]
            : reasons;

        Reason[] UnlessReady() => task.Observed() == TaskState.Ready ? [] : [Starting(task, node)];
    }

    private IEnumerable<Reason> Ended(SwarmTask task, Node? node)
    {
        if (EndingExplainer.Explain(task, node, NameOf(task)) is { } ending)
        {
            yield return ending;
        }
        if (task.ServiceId.Length == 0)
        {
            yield break;
        }
        Slot slot = cluster.SlotOf(task);
        int at = slot.Tasks.FindIndex(t => t.Id == task.Id);
        if (at + 1 < slot.Tasks.Count)
        {
            yield break; // another task has replaced it
        }
        if (Predecessor(task) is { } old)
        {
            if (!cluster.IsLost(old))
            {
                yield return Overlap(old);
            }
            yield break;
        }
        if (task.IsWanted())
        {
            if (new ServiceMemory().HistoryOf(slot).MayRestart(task))
            {
                yield return RestartDelay(task);
            }
            else if (task.Observed() != TaskState.Complete)
            {
                yield return GivenUp(task);
            }
        }
        else if (task.DesiredState < TaskState.Remove && (ServiceFailures.IsFailure(task) || HasExitedTooEarly(task)))
        {
            yield return GivenUp(task);
        }
    }

    private bool HasExitedTooEarly(SwarmTask task) => cluster.Service(task.ServiceId) is { } service
        && cluster.HealthOf(service).View.Slots.Any(slot => slot.IsAbandoned && slot.Task.Id == task.Id);

    // The task that keeps the slot while this one is prepared: in an update, in a drain, or until a lost task's successor has a node.
    private SwarmTask? Predecessor(SwarmTask task) => cluster.SlotOf(task).Tasks
        .TakeWhile(t => t.Id != task.Id)
        .LastOrDefault(static t => t is { IsWanted: true, HasEnded: false })?.Task;

    private Reason Overlap(SwarmTask old) => new()
    {
        Kind = Kind.WaitsForOld,
        Summary = cluster.DrainOf(old.NodeId)?.Deadline.ToDateTimeOffset() is { } deadline && cluster.NodeOf(old) is { } node
            ? $"{ObjectNames.Of(node)} is drained: the previous task keeps running until a replacement is ready, or until the deadline in "
                + GoDuration.Format(TimeSpan.FromSeconds(Math.Max(0, Math.Ceiling((deadline - cluster.Now).TotalSeconds))))
            : "the previous task keeps running until a replacement is ready",
        TaskId = old.Id,
    };

    private static Reason OnHold(VolumeHold hold) => new()
    {
        Kind = hold.OperationId.Length > 0 ? Kind.VolumeOperation : Kind.NoNode,
        Summary = $"{(hold.OperationId.Length > 0 ? "it starts after" : "it waits, because")} the {hold.Description}",
        Mend = hold.OperationId.Length > 0 ? "swarmctl volume operations shows its progress, and swarmctl volume cancel ends it."
            : "Restore the volume, or release it: with --to NODE for the copy that has the data, or without to start empty.",
    };

    private static Reason Impaired(SwarmTask task, Node node) => new()
    {
        Kind = Kind.NoAgentReport,
        Summary = $"its last known state is {WireNames.Of(task.Observed())}, and {ObjectNames.Of(node)} reports: {task.Status.Err}",
        Mend = HasOwnAdvice(task.Status.Err) ? "" : AdviceForNode(task, ObjectNames.Of(node)),
        NodeId = task.NodeId,
        EngineMessage = task.Status.Err,
    };

    private static Reason ImpairedInShutdown(SwarmTask task, Node node) => new(Impaired(task, node))
    {
        Summary = $"{ObjectNames.Of(node)} is shutting down, and reports: {task.Status.Err}",
        Mend = "Wait until it has booted.",
    };

    private static string AdviceForNode(SwarmTask task, string node)
    {
        if (TaskErrors.HasFullVolume(task.Status))
        {
            return $"Free disk space on {node}";
        }
        bool mayHaveToStay = task.Spec?.Placement?.Constraints.Count > 0 || WrittenData.Of(task).Any()
            || LocalVolumes.MountsAny(task.Spec);
        return mayHaveToStay ? $"Fix that on {node}" : $"Fix that on {node}, or move its tasks: swarmctl node drain {node}";
    }

    // A drain would not help against a conflict with Skep's own port, because other nodes reserve the same one.
    private static bool HasOwnAdvice(string error) =>
        OwnPortConflict.IsIn(error) || TaskReplacement.IsAdvisedIn(error) || error is TaskErrors.NotHealthyYet or TaskErrors.CheckFailing;

    private Reason GivenUp(SwarmTask task)
    {
        RestartPolicy policy = task.Spec?.Restart ?? new();
        string why = policy.MaxAttempts > 0
            ? $"its restart policy allows {policy.MaxAttempts} "
            + $"attempt{(policy.MaxAttempts == 1 ? "" : "s")}"
            + $"{(GoDuration.ToNanoseconds(policy.Window) > 0 ? $" within {GoDuration.Format(policy.Window)}" : "")}"
            : $"its restart condition is "
            + $"{WireNames.Of(ServiceDefaults.RestartConditionAfter(task)).ToLowerInvariant().Replace('_', '-')}";
        return new() { Kind = Kind.GivenUp, Summary = $"it will not be restarted: {why}", Mend = AdviceAfterGivingUp(task) };
    }

    private string AdviceAfterGivingUp(SwarmTask task)
    {
        // After a rollback, the job is the migration to the version that was rolled back.
        if (cluster.Service(task.ServiceId) is { } job && StackRollback.IsLeftAlone(job.Spec) && cluster.IsLeftOutOfDeployment(job))
        {
            return "Its stack's latest deployment has left this job as it was. Deploy corrected files, or remove the job: "
                + $"swarmctl service rm {NameOf(task)}";
        }
        string retry = SkepLabels.Of(task).IsScheduled ? $"run {NameOf(task)}" : $"update {NameOf(task)} --force";
        string advice = $"Fix the cause, then run swarmctl service {retry}; or change --restart-condition or --restart-max-attempts.";
        bool isStepOfStack = cluster.Service(task.ServiceId)?.Spec is { } spec
            && StackRollback.IsLeftAlone(spec) && StackLabels.StackOf(spec.Annotations) is not null;
        return isStepOfStack ? $"{advice} If services wait for this job, deploy the stack again instead." : advice;
    }

    private static Reason Discarded(SwarmTask task) => new()
    {
        Kind = Kind.Stopping,
        Summary = $"its desired state is {WireNames.Of(task.DesiredState)}; it never had a node, so there is nothing to stop",
    };

    private Reason Stopping(SwarmTask task, Node? node) => TaskFacts.IsUnreachable(node)
        ? Unavailable(cluster, task, "cannot be reached to stop the task")
        : new()
        {
            Kind = Kind.Stopping,
            Summary =
                $"its desired state is {WireNames.Of(task.DesiredState)}, but it is still stopping; it is killed after its grace period "
                + $"of {GoDuration.Format(ServiceDefaults.StopGracePeriodOf(task.Spec))}"
                + (task.Status?.Err is { Length: > 0 } error ? $". Its node reports: {error}" : ""),
            NodeId = task.NodeId,
        };

    /// <summary>Explains that a task's node is down or was removed, and what follows from that.</summary>
    public static Reason Unavailable(WhySnapshot cluster, SwarmTask task, string consequence)
    {
        Node? node = cluster.NodeOf(task);
        string name = node is null ? task.NodeId : ObjectNames.Of(node);
        string message = node?.Status?.Message is { Length: > 0 } m ? $" ({m})" : "";

        // A machine that was installed again has joined under the same name.
        string argument = cluster.IsSharedNodeName(name) ? task.NodeId : name;
        string demote = node?.Role == NodeRole.Manager ? $"swarmctl node demote {argument}, and then " : "";
        return new()
        {
            Kind = Kind.NodeDown,
            Summary = node is null
                ? $"its node {name} was removed and {consequence}"
                : $"{name} is {WireNames.Of(node.Status?.State ?? default)}{message} and {consequence}",
            Mend = node is null ? "" : $"Start swarmd on {name}. If the node is permanently lost: {demote}swarmctl node remove {argument}",
            NodeId = task.NodeId,
        };
    }

    private static Reason AfterStop(SwarmTask old) => new()
    {
        Kind = Kind.WaitsForOld,
        Summary = $"it starts when task {old.Id}, which it replaces, has stopped; that task is {WireNames.Of(old.Observed())}",
        TaskId = old.Id,
    };

    // For the task that has ended, and for its successor, which is prepared in advance.
    private Reason RestartDelay(SwarmTask task)
    {
        Slot slot = cluster.SlotOf(task);
        PlannedTask planned = slot.Tasks.First(t => t.Id == task.Id);
        int at = slot.Tasks.IndexOf(planned);
        WaitingTask? waiting = cluster.Waiting.Find(task.ServiceId, task.Id);
        DateTimeOffset until = waiting is { } known ? known.Until
            : task.HasEnded() ? task.ReportedAt() + new ServiceMemory().HistoryOf(slot).DelayOf(task.Spec)
            : new ServiceMemory().HeldUntil(slot, planned);
        PlannedTask before = task.HasEnded() ? planned : at > 0 ? slot.Tasks[at - 1] : planned;
        Reason? ending = EndingExplainer.Explain(before.Task, cluster.NodeOf(before.Task), NameOf(task));
        TimeSpan left = until - cluster.Now;
        string when = left > TimeSpan.Zero ? $"in {GoDuration.Format(TimeSpan.FromSeconds(Math.Ceiling(left.TotalSeconds)))}" : "now";
        if (waiting is { Attempt: > 0 and var attempt })
        {
            when += $" (attempt {attempt} of {task.Spec.Restart.MaxAttempts})";
        }
        var reason = new Reason
        {
            Kind = Kind.Backoff,
            Summary = ending is null
                ? $"it will be restarted {when}"
                : $"it will be restarted {when}, because the previous task ended: {ending.Summary}",
            Mend = ending?.Mend ?? "",
            NextTryAt = Timestamp.FromDateTimeOffset(until),
            EngineMessage = ending?.EngineMessage ?? "",
            FailedTaskId = ending?.FailedTaskId ?? "",
        };
        if (before.Id != task.Id)
        {
            reason.TaskId = before.Id;
        }
        return reason;
    }

    // The task is starting.
    private Reason Starting(SwarmTask task, Node? node)
    {
        TaskState state = task.Observed();
        if (state > TaskState.Pending && TaskFacts.IsUnreachable(node))
        {
            return Unavailable(cluster, task, "is not reporting the task's status");
        }
        string name = node is null ? "its node" : ObjectNames.Of(node);
        string err = task.Status?.Err ?? "";
        string age = Age(task);
        Reason reason = state switch
        {
            TaskState.New => new()
            {
                Kind = Kind.NotAllocated,
                Summary = $"its ports and addresses are not allocated yet{(err.Length > 0 ? $": {err}" : "")}",
            },
            TaskState.Pending => Unplaced(task),
            TaskState.Assigned => new()
            {
                Kind = Kind.NoAgentReport,
                Summary = $"it was assigned to {name} {age} ago; the node has not reported its status yet",
                Mend = $"If this persists, check the swarmd log on {name}.",
            },
            TaskState.Starting when task.Spec?.Container?.Healthcheck is not null => new()
            {
                Kind = Kind.Preparing,
                Summary = $"{name} has been starting it for {age}; it runs once its health check passes",
            },
            _ when task.IsStoppingWithMachine() => new() { Kind = Kind.Preparing, Summary = $"{name} is shutting down, and stops it" },
            TaskState.Starting => new() { Kind = Kind.Preparing, Summary = $"{name} has been starting it for {age}" },
            TaskState.Running => new() { Kind = Kind.Preparing, Summary = $"it has been running on {name} for {age}" },
            TaskState.Ready when err.Length > 0 => new() { Kind = Kind.WaitsForOld, Summary = $"{name} is {err}" },
            TaskState.Ready => new() { Kind = Kind.Preparing, Summary = $"it has been ready on {name} for {age}" },
            _ => new()
            {
                Kind = err.Length > 0 ? Kind.Image : Kind.Preparing,
                Summary = $"{name} has been preparing it for {age} (images, files){(err.Length > 0 ? $": {err}" : "")}",
                EngineMessage = err,
            },
        };
        reason.NodeId = task.NodeId;
        reason.Since = Timestamp.FromDateTimeOffset(task.ReportedAt());
        return reason;
    }

    // Computing the reason visits every node, and the tasks of a service usually have the same requirements.
    private Reason Unplaced(SwarmTask task)
    {
        if (ShareExplainer.OfClaim(task) is { } claim)
        {
            return claim;
        }
        if (task.NodeId.Length > 0)
        {
            return Unplaced(task, [.. cluster.States.Where(s => s.Node.Id == task.NodeId)]);
        }
        if (!cluster.VolumesOf(task).IsEmpty)
        {
            return Unplaced(task, cluster.States);
        }
        if (_lastUnplaced is not { Task: var last }
            || last.ServiceId != task.ServiceId || !Equals(last.Spec, task.Spec) || !Equals(last.Endpoint, task.Endpoint))
        {
            _lastUnplaced = (task, Unplaced(task, cluster.States));
        }
        return _lastUnplaced.Value.Reason.Clone();
    }

    private Reason Unplaced(SwarmTask task, IReadOnlyList<NodeState> nodes)
    {
        TaskRequirements requested = cluster.Tie(TaskRequirements.Of(task).With(cluster.VolumesOf(task)));
        if (cluster.ShortageOf(requested) is { } shortage)
        {
            return PlacementExplainer.Explain(shortage);
        }
        Reason reason = PlacementExplainer.Explain(requested, nodes);
        if (reason.Filters.Any(static f => f.Filter == "resources") && cluster.Reservations.Count > 0)
        {
            IEnumerable<string> roles = cluster.Reservations.Select(static r => r.Role).Distinct().Order(StringComparer.Ordinal).Take(3);
            reason.Summary += $"; nodes hold reservations for frameworks in {string.Join(", ", roles)}";
        }
        return reason;
    }

    private string Age(SwarmTask task)
    {
        TimeSpan age = cluster.Now - task.ReportedAt();
        return age < TimeSpan.FromSeconds(1) ? "a moment" : GoDuration.Format(TimeSpan.FromSeconds(Math.Floor(age.TotalSeconds)));
    }
}
