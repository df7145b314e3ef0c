using System.Diagnostics.CodeAnalysis;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;
using Phase = Skep.V1.StoredCanary.Types.Phase;
using State = Docker.Swarmkit.V1.UpdateStatus.Types.UpdateState;

namespace Skep.Manager.Orchestration.Updates;

/// <summary>
/// The canaries in the store. While they are tested, the service has the new spec and a paused update. The canaries run in slots of their
/// own, and all other slots keep the previous spec, also for restarts.
/// </summary>
internal static class Canaries
{
    /// <summary>By the service's ID.</summary>
    public static StoredKind<StoredCanary> Stored { get; } = new("skep.canary.v1", StoredCanary.Parser);

    /// <summary>The phase that is in effect. A rollback, and the end of a promoted update, do not write the record.</summary>
    public static Phase PhaseOf(StoredCanary? canary, Service? service) =>
        canary is not null && service is { PreviousSpec: not null } && service.SpecVersion?.Index == canary.SpecVersion
        && service.UpdateStatus?.State == (canary.Phase == Phase.Promoted ? State.Updating : State.Paused)
            ? canary.Phase
            : Phase.Ended;

    /// <summary>Whether the service's replicas keep its previous spec.</summary>
    public static bool HoldsBack([NotNullWhen(true)] StoredCanary? canary, Service? service) =>
        PhaseOf(canary, service) is Phase.Testing or Phase.Failed;

    /// <summary>The service with its previous spec.</summary>
    public static Service Stable(Service service) => new()
    {
        Id = service.Id,
        Spec = service.PreviousSpec,

        // Its new tasks get the new ports, so their version must not make a rollback keep them.
        SpecVersion = Equals(service.Spec.Endpoint, service.PreviousSpec.Endpoint) ? service.PreviousSpecVersion : null,
    };

    /// <summary>Starts, continues or ends the canaries for an update that is being admitted.</summary>
    /// <param name="service">The updated service, which gets its status and previous spec.</param>
    /// <param name="isProven">Whether its spec is that of a healthy revision, and needs no test.</param>
    public static void Admit(WriteTransaction tx, Service stored, Service service, bool isProven, Timestamp now)
    {
        StoredCanary? canary = Stored.Find(tx, service.Id);
        bool wasHeldBack = HoldsBack(canary, stored);
        if (wasHeldBack)
        {
            KeepPreviousSpec(stored, service);
        }
        if (isProven || SkepLabels.Of(service).Canaries is not { } policy || !NeedsTest(tx, service, wasHeldBack))
        {
            return;
        }
        if (stored is { UpdateStatus.State: State.Paused or State.Updating, PreviousSpec: not null } && Replaces(service, Stable(stored)))
        {
            KeepPreviousSpec(stored, service);
        }

        canary ??= new();
        bool isRetry = canary.Phase == Phase.Failed && service.Spec.Replicated.Equals(stored.Spec.Replicated);
        if (wasHeldBack && !isRetry && !Replaces(service, stored))
        {
            service.UpdateStatus = stored.UpdateStatus;
        }
        else
        {
            canary.InheritsBaseline = canary.HasBaselineErrorRatio && canary.Phase != Phase.Promoted;
            (canary.Phase, canary.StartedAt) = (Phase.Testing, now);
            service.UpdateStatus = new() { State = State.Paused, StartedAt = now, Message = UpdateMessages.CanariesStarting };
        }
        (canary.SpecVersion, canary.Count) = (service.SpecVersion.Index, service.Spec.Replicated.Replicas > 0 ? (uint)policy.Count : 0);

        // The orchestrator may be about to fill the slots up to the stored number of replicas.
        HashSet<ulong> used = [.. tx.TasksByService(service.Id).Select(static t => t.Slot), .. canary.Slots];
        ulong slot = Math.Max(stored.Spec.Replicated.Replicas, service.Spec.Replicated.Replicas);
        while (canary.Slots.Count < policy.Count)
        {
            canary.Slots.Add(used.Add(++slot) ? [slot] : []);
        }
        Stored.Put(tx, service.Id, canary);
    }

    /// <summary>Lets the update continue.</summary>
    public static Service Promote(WriteTransaction tx, Service service, StoredCanary canary, DateTimeOffset now)
    {
        var status = new UpdateStatus { State = State.Updating, StartedAt = now.ToTimestamp(), Message = UpdateMessages.Started };
        var promoted = new Service(service) { UpdateStatus = status };
        Stored.Put(tx, service.Id, new(canary) { Phase = Phase.Promoted });
        tx.Update(promoted);
        return promoted;
    }

    // Restarts and a rollback must not use the spec of an update that has not completed.
    private static void KeepPreviousSpec(Service stored, Service service)
    {
        var previous = new ServiceSpec(stored.PreviousSpec) { Replicated = service.Spec.Replicated.Clone() };
        service.PreviousSpec = DataLabels.Copy([SkepLabels.Stopped], service.Spec, previous);
        service.PreviousSpecVersion = stored.PreviousSpecVersion;
    }

    // A restart deploys nothing new, and without a running task there is nothing to protect.
    private static bool NeedsTest(IStoreView view, Service service, bool wasHeldBack)
    {
        Service stable = Stable(service).Clone();
        stable.Spec.Task.ForceUpdate = service.Spec.Task.ForceUpdate;
        return Replaces(service, stable) && (wasHeldBack || (service.Spec.Replicated is { Replicas: > 0 }
            && view.TasksByService(service.Id).Any(static t => t.IsWanted() && t.Observed() == TaskState.Running)));
    }

    private static bool Replaces(Service service, Service earlier)
    {
        SwarmTask task = NewTask.Of(earlier, null, SlotKey.Numbered(1), TaskState.Running, "", DateTimeOffset.UnixEpoch);
        task.Status.State = TaskState.Running;
        return new DirtyCheck(service).IsDirty(task, null);
    }
}
