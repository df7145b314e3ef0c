using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>The last deployments of each stack. The outcome of the latest is in its own record until the next one starts.</summary>
internal static class DeploymentHistory
{
    /// <summary>More than the record of a stack takes.</summary>
    public const int MaxBytes = MaxKept * (MaxChangeBytes + MaxOwnerBytes + 4096);

    private const int MaxKept = KeptDeployments.MaxKept;
    private const int MaxChangeBytes = 16 * 1024;
    private const int MaxOwnerBytes = 16 * 1024;
    private const int MaxFields = 20;

    private static readonly StoredKind<StoredHistory> Stored = new("skep.stack-history.v1", StoredHistory.Parser);

    /// <summary>The stored history, with the outcome and the owner of the latest deployment.</summary>
    public static StoredHistory Of(IStoreView view, StoredDeployment latest)
    {
        StoredHistory history = Stored.Find(view, StoredDeployments.KeyOf(latest.Stack)) ?? new() { Deployments = { new Deployment() } };
        history.Deployments[0].MergeFrom(DeploymentText.Summary(latest));
        history.Owners.Insert(0, new() { Number = latest.Number, Labels = { latest.Labels }, AnyLabel = { latest.AnyLabel } });
        return history;
    }

    /// <summary>The deployments of a stack that a caller with these labels may see. Each is judged by itself.</summary>
    public static StackHistory VisibleTo(IStoreView view, string stack, IReadOnlyCollection<string> anyLabel)
    {
        var visible = new StackHistory();
        if (StoredDeployments.Find(view, stack) is not { } latest)
        {
            return visible;
        }
        var scope = new LabelScope(anyLabel);
        bool seesWholeStack = scope.Allows(new() { Labels = { [StackLabels.Namespace] = stack } });
        StoredHistory history = Of(view, latest);
        foreach (Deployment entry in history.Deployments)
        {
            StoredDeployment? owner = history.Owners.FirstOrDefault(o => o.Number == entry.Number);
            if (seesWholeStack || (owner is not null && StackOwnership.IsWithin(owner, anyLabel)))
            {
                visible.Deployments.Add(entry);
            }
            else if (owner is null && PartWithin(view, entry, scope) is { } part)
            {
                visible.Deployments.Add(part);
            }
        }
        visible.RollbackTarget = StackRollback.TargetOf(visible.Deployments);
        return visible;
    }

    /// <summary>Adds a deployment that is about to replace the stored one.</summary>
    public static void Add(WriteTransaction tx, PlannedDeployment planned)
    {
        (StoredDeployment deployment, StackPlan plan) = (planned.Deployment, planned.Plan);
        StoredHistory earlier = StoredDeployments.Find(tx, deployment.Stack) is { } previous ? Of(tx, previous) : new();
        if (earlier.Deployments is [{ State: Deployment.Types.State.Running } superseded, ..])
        {
            (superseded.State, superseded.EndedAt) = (Deployment.Types.State.Failed, deployment.StartedAt);
            superseded.Message = $"deployment {deployment.Number} replaced it before it had ended";
        }
        List<PlannedObject> changes =
            [.. plan.Objects.Where(static o => o.Action is not (PlannedObject.Types.Action.None or PlannedObject.Types.Action.Keep))];
        int bytes = 0;
        var entry = new Deployment
        {
            Author = deployment.Author,
            RollbackOf = planned.RollbackOf,
            IsKept = planned.Keeping.Compressed is not null,
            HasSource = planned.Keeping.HasSource,
        };
        entry.Changes.Add(changes.Select(InShort).TakeWhile(o => (bytes += o.CalculateSize()) <= MaxChangeBytes));
        entry.MoreChanges = (uint)(changes.Count - entry.Changes.Count);
        var history = new StoredHistory { Deployments = { entry, earlier.Deployments.Take(MaxKept - 1) } };
        history.Owners.Add(earlier.Owners.Where(static owner => owner.CalculateSize() <= MaxOwnerBytes).Take(MaxKept - 1));
        Stored.Put(tx, StoredDeployments.KeyOf(deployment.Stack), history);
    }

    /// <summary>Removes the histories of removed stacks. The caller holds the gate of stacks.</summary>
    public static Task SweepAsync(ClusterStore store, CancellationToken ct) =>
        store.BatchAsync(store.Read(static v => Stored.Keys(v).Except(StoredDeployments.Kind.Keys(v)).ToList()), Stored.Remove, ct);

    // 0.3.0 records no owners. Of such an entry, a caller sees the changes to its own services, and not the message, which may be about
    // another one. Null if there are no such changes.
    private static Deployment? PartWithin(IStoreView view, Deployment entry, LabelScope scope)
    {
        var part = new Deployment
        {
            Number = entry.Number,
            State = entry.State,
            StartedAt = entry.StartedAt,
            EndedAt = entry.EndedAt,
            Author = entry.Author,
            Changes = { entry.Changes.Where(IsToOwnService) },
        };
        return part.Changes.Count > 0 ? part : null;

        bool IsToOwnService(PlannedObject change)
        {
            Service? service = change.Kind == "service" ? view.ByName<Service>(change.Plan.Name) : null;

            // A service that was created later has only the name of the one that was changed.
            Timestamp existedAt = change.Action == PlannedObject.Types.Action.Create ? entry.EndedAt : entry.StartedAt;
            return service is not null && scope.Allows(service.Spec.Annotations) && service.Meta.CreatedAt <= existedAt;
        }
    }

    private static PlannedObject InShort(PlannedObject planned) => new()
    {
        Kind = planned.Kind,
        Action = planned.Action,
        Plan = new()
        {
            Name = planned.Plan.Name,
            Changes = { planned.Plan.Changes.Take(planned.Action == PlannedObject.Types.Action.Update ? MaxFields : 0) },
        },
    };
}
