using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Drains;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Store;
using Skep.V1;
using Stage = Skep.V1.VolumeHold.Types.Stage;
using State = Skep.V1.VolumeOperation.Types.State;

namespace Skep.Manager.VolumeOperations;

/// <summary>The transactions of an operation. Each changes the operation and the records of its volumes together.</summary>
internal static class StoredOperations
{
    private const int MaxEnded = 200;

    /// <summary>The latest operations that have ended, by ID.</summary>
    public static StoredKind<VolumeOperation> Ended { get; } = new("skep.ended-volume-operation.v1", VolumeOperation.Parser);

    /// <summary>The operations that have not ended, the oldest first.</summary>
    public static List<StoredVolumeOperation> Active(IStoreLists view) =>
        [.. StoredVolumes.Operations.All(view).Select(static s => s.Value).OrderBy(static s => s.Operation.CreatedAt)];

    public static StoredVolumeOperation? ActiveOn(IStoreView view, string volume) =>
        Active(view).Find(stored => stored.Operation.Volumes.Contains(volume));

    /// <summary>Whether the operation makes a copy on a node that has none.</summary>
    public static bool MakesCopy(this VolumeOperation operation) =>
        operation.TargetNodeId.Length > 0 && operation.TargetNodeId != operation.NodeId;

    public static bool IsOfStack(this VolumeOperation operation) => VolumeBackups.StackOf(operation.Volumes[0]) is not null;

    /// <summary>The restore of a stack that has not ended, or null.</summary>
    public static VolumeOperation? RestoreOf(IStoreView view, string stack) =>
        ActiveOn(view, VolumeBackups.OfStack(stack)) is { Restore: not null, IsCommitted: false } stored ? stored.Operation : null;

    public static void Put(WriteTransaction tx, StoredVolumeOperation stored) =>
        StoredVolumes.Operations.Put(tx, stored.Operation.Id, stored);

    /// <summary>Stores a new operation, locks its volumes, and records the copies that it will make.</summary>
    public static VolumeOperation Add(WriteTransaction tx, StoredVolumeOperation stored)
    {
        VolumeOperation operation = stored.Operation;
        stored.OldCopies.Add(operation.Volumes.Where(
            name => StoredVolumes.Find(tx, name)?.CopyOn(operation.TargetNodeId) is { Released: true, Incomplete: false }));
        Put(tx, stored);
        Change(tx, operation, volume =>
        {
            volume.Hold = new()
            {
                OperationId = operation.Id,
                Description = operation.Description,
                Stage = MinStageOf(stored),
                SuccessorNodeId = stored.Move?.NodeId ?? "",
            };

            // The volume has data, even if its only task is rejected later.
            volume.CopyOn(operation.NodeId)?.OnlyTaskId = "";
            if (operation.MakesCopy())
            {
                // This replaces the copy of a restore that has failed. The tasks of a new volume wait on its node.
                volume.Copies.Remove(volume.CopyOn(operation.TargetNodeId) ?? new());
                volume.Copies.FirstOrDefault(static copy => copy is { Incomplete: true, Released: false })?.Released = true;
                volume.Copies.Add(
                    new StoredVolumeCopy(NewCopy(tx, operation)) { Released = operation.NodeId.Length > 0, Incomplete = true });
            }
        });
        return operation;
    }

    /// <summary>
    /// Gives the backup of a stack volumes that have no other operation, and the services that write to its directories. It releases
    /// those that only an earlier attempt has needed, whose tasks would otherwise be stopped too.
    /// </summary>
    public static void Lock(
        WriteTransaction tx, StoredVolumeOperation stored, IReadOnlyList<string> volumes, IReadOnlyList<string> serviceIds)
    {
        VolumeOperation operation = stored.Operation;

        // The first name stands for the stack.
        List<string> unneeded = [.. operation.Volumes.Skip(1).Except(volumes)];
        Change(tx, new() { Volumes = { unneeded } }, static volume => volume.Hold = null);
        unneeded.ForEach(name => operation.Volumes.Remove(name));
        operation.Volumes.Add([.. volumes.Except(operation.Volumes)]);
        Change(tx, operation, volume =>
        {
            volume.Hold = new() { OperationId = operation.Id, Description = operation.Description };
            volume.CopyFor("")?.OnlyTaskId = "";
        });
        foreach (string id in HeldServices(tx, operation).Except(serviceIds))
        {
            StoredVolumes.ServiceHolds.Remove(tx, id);
        }
        foreach (string id in serviceIds)
        {
            StoredVolumes.ServiceHolds.Put(tx, id, new() { OperationId = operation.Id, Description = operation.Description });
        }
    }

    /// <summary>The IDs of the services that an operation holds for their directories.</summary>
    public static List<string> HeldServices(IStoreLists view, VolumeOperation operation) => !operation.IsOfStack() ? []
        : [.. StoredVolumes.ServiceHolds.All(view).Where(held => held.Value.OperationId == operation.Id).Select(static held => held.Key)];

    /// <summary>Has the leader end the operation on a volume.</summary>
    public static VolumeOperation Cancel(WriteTransaction tx, string volume)
    {
        StoredVolumeOperation stored = ActiveOn(tx, volume)
            ?? throw Refusal.Precondition($"{VolumeBackups.Subject(volume)} has no operation in progress");
        if (!CanCancel(stored))
        {
            throw Refusal.Precondition($"the {stored.Operation.Description} has taken effect, and cannot be canceled");
        }
        if (stored.Operation.Error.Length == 0)
        {
            (stored.IsCanceled, stored.Operation.Error) = (true, "it was canceled");
            Put(tx, stored);
        }
        return stored.Operation;
    }

    public static bool CanCancel(StoredVolumeOperation stored) =>
        stored is { IsCommitted: false, IsActivating: false, Operation.ReplacedVolume: "" };

    public static void SetStage(WriteTransaction tx, StoredVolumeOperation stored, Stage stage)
    {
        VolumeOperation operation = stored.Operation;
        Change(tx, operation, volume => volume.Hold?.Stage = stage > MinStageOf(stored) ? stage : MinStageOf(stored));
        foreach (string id in HeldServices(tx, operation))
        {
            StoredVolumes.ServiceHolds.Put(
                tx, id, new() { OperationId = operation.Id, Description = operation.Description, Stage = stage });
        }
    }

    /// <summary>Records the volume that is about to get the data from before a restore.</summary>
    public static void AddReplacedVolume(WriteTransaction tx, VolumeOperation operation, string name)
    {
        operation.ReplacedVolume = name;
        RestoredReplicas.NoteChange(tx, operation, isComplete: false);
        StoredVolumes.Put(tx, new() { Name = name, Copies = { NewCopy(tx, operation) } });
    }

    /// <summary>Records the volume that has got the target's old copy. Nothing uses or moves a released copy.</summary>
    public static void SetAside(WriteTransaction tx, StoredVolumeOperation stored, string volume, string name)
    {
        VolumeOperation operation = stored.Operation;
        stored.OldCopies.Remove(volume);
        StoredVolumes.Put(tx, new() { Name = name, Copies = { new StoredVolumeCopy(NewCopy(tx, operation)) { Released = true } } });
        operation.Warnings.Add(
            $"the old copy on {VolumeChecks.NameOf(tx, operation.TargetNodeId)} is kept as volume {name}; to delete it: swarmctl volume "
            + $"rm {name}");
    }

    /// <summary>Makes the target's copies the ones in use.</summary>
    public static void Commit(WriteTransaction tx, StoredVolumeOperation stored, Timestamp now)
    {
        VolumeOperation operation = stored.Operation;
        if (stored.Move is not null && tx.Get<Node>(operation.TargetNodeId) is var node && TaskFacts.IsLost(node))
        {
            throw Refusal.Precondition($"node {VolumeChecks.NameOf(tx, operation.TargetNodeId)} is {VolumeWait.StateOf(node)}");
        }
        stored.IsCommitted = true;
        if (stored.Restore is { Command: "" })
        {
            RestoredReplicas.NoteChange(tx, operation, isComplete: true);
        }
        Change(tx, operation, volume =>
        {
            // A move's tasks wait until its source has been marked. A restored cluster could start on it otherwise.
            volume.Hold?.Stage = stored.Move is null ? Stage.Locked : Stage.Stopped;

            // A backup has no target, and a command restores into the data that is there.
            if (volume.CopyOn(operation.TargetNodeId) is not { } target || stored.Restore?.Command.Length > 0)
            {
                return;
            }
            StoredVolumeCopy? source = volume.CopyOn(operation.NodeId);
            volume.Renew(target, source?.Identity?.Id ?? operation.Id, now);
            if (!operation.MakesCopy())
            {
                return;
            }
            (target.Released, target.Incomplete, target.Since) = (false, false, now);
            if (source is not null)
            {
                target.Services.Add(source.Services);
                source.Services.Clear();
                (source.Released, source.Since) = (true, now);
                source.Identity ??= new() { Id = target.Identity.Id };
            }
        });
    }

    /// <summary>Unlocks the volumes, and moves the operation to the history.</summary>
    /// <param name="remains">After a failure: whether the target still has each volume, as far as it has responded.</param>
    public static void End(WriteTransaction tx, StoredVolumeOperation stored, Dictionary<string, bool> remains, DateTimeOffset now)
    {
        VolumeOperation operation = stored.Operation;
        operation.State = stored.IsCommitted ? State.Succeeded : stored.IsCanceled ? State.Canceled : State.Failed;
        operation.EndedAt = now.ToTimestamp();

        // Services that were waiting for a new volume's data would start without it.
        bool blocks = stored is { Restore: not null, IsCommitted: false }
            && (operation.NodeId.Length == 0 ? new VolumeTasks(tx, operation).Next.Any() : stored.WasBlocked);
        Change(tx, operation, volume =>
        {
            volume.Hold = blocks ? StoredVolumes.Blocked($"{operation.Description} has failed") : null;
            if (!blocks && volume.CopyOn(operation.TargetNodeId) is { Incomplete: true } copy)
            {
                (copy.Released, copy.Incomplete) = (true, !remains.ContainsKey(volume.Name));
                if (!remains.GetValueOrDefault(volume.Name, true))
                {
                    volume.Copies.Remove(copy);
                }
            }
        });
        foreach ((string id, _) in Ended.All(tx).OrderByDescending(static old => old.Value.EndedAt).Skip(MaxEnded - 1))
        {
            Ended.Remove(tx, id);
        }
        HeldServices(tx, operation).ForEach(id => StoredVolumes.ServiceHolds.Remove(tx, id));
        ContinueDrain(tx, stored, now);
        StoredVolumes.Operations.Remove(tx, operation.Id);
        Ended.Put(tx, operation.Id, operation);
        BackupSchedules.RecordResult(tx, stored, now);
    }

    private static void ContinueDrain(WriteTransaction tx, StoredVolumeOperation ended, DateTimeOffset now)
    {
        if (ended.Drain is not { } drain)
        {
            return;
        }
        List<StoredVolumeOperation> others =
            Active(tx).FindAll(s => s.Drain?.NodeId == drain.NodeId && s.Operation.Id != ended.Operation.Id);
        if (!ended.IsCommitted)
        {
            // A drain would stop the task whose volume is still there.
            others.ForEach(other => Put(tx, new(other) { Drain = null }));
            ended.Operation.Warnings.Add("the node is not drained");
        }
        else if (others.Count == 0 && tx.Get<Node>(drain.NodeId) is not null)
        {
            if (MoveRequests.VolumesOn(tx, drain.NodeId) is [var added, ..])
            {
                ended.Operation.Warnings.Add($"the node is not drained, because it got volume {added} meanwhile; drain it again");
                return;
            }
            MovesService.Drain(tx, drain.NodeId, drain.Deadline?.ToTimeSpan(), now);
        }
    }

    // No task may start on a new volume before it has its data, nor while its node may be replacing the data.
    private static Stage MinStageOf(StoredVolumeOperation stored)
    {
        bool lacksData =
            stored is { WasBlocked: true } or { Restore: not null, Operation: { NodeId: "" } or { ReplacedVolume.Length: > 0 } };
        return lacksData && !stored.IsCommitted ? Stage.Stopped : Stage.Locked;
    }

    private static StoredVolumeCopy NewCopy(IStoreView view, VolumeOperation operation) => new()
    {
        NodeId = operation.TargetNodeId,
        NodeName = VolumeChecks.NameOf(view, operation.TargetNodeId),
        Since = operation.CreatedAt,
    };

    // A record without copies is not stored, so a backup of the cluster has none.
    private static void Change(WriteTransaction tx, VolumeOperation operation, Action<StoredVolume> change)
    {
        foreach (string name in operation.Volumes)
        {
            StoredVolume volume = StoredVolumes.Find(tx, name) ?? new() { Name = name };
            change(volume);
            StoredVolumes.Put(tx, volume);
        }
    }
}
