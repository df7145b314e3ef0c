using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Pins;
using Skep.Scheduling;
using Skep.Store;
using Skep.V1;
using Fault = Skep.V1.StoredVolumeCopy.Types.Fault;

namespace Skep.Manager.Volumes;

/// <summary>
/// Changes a volume's record for <c>volume release</c>: to start empty, or to continue with the data of a given node.
/// </summary>
internal static class VolumeRelease
{
    /// <param name="found">What the target has on its disk; null if there is no target, or if it cannot be asked.</param>
    /// <returns>The new record.</returns>
    public static StoredVolume Write(WriteTransaction tx, ReleaseLocalVolumeRequest request, DiskVolume? found, Timestamp now)
    {
        // A volume from before Skep has no record yet.
        bool isNew = found is not null && StoredVolumes.Find(tx, request.Name) is null;
        StoredVolume volume = isNew ? new() { Name = request.Name } : VolumeLookup.FindUnlocked(tx, request.Name);
        Node? target = request.To.Length == 0 ? null : CheckTarget(tx, volume, request.To, found);
        StoredVolumeCopy? pinned = request.Node.Length > 0 ? VolumeLookup.FindCopy(tx, volume, request.Node) : OnlyCopyInUse(tx, volume);
        if (pinned is { Released: false } && pinned.NodeId != request.To)
        {
            CheckNoTaskStays(tx, volume.Name, pinned);

            // There is no old data to avoid on that node, and it may be the only one.
            bool isGone = target is null && pinned.Fault == Fault.Missing
                && !VolumeAdoption.IsUnavailable(tx.Get<Node>(pinned.NodeId));
            volume = isGone ? volume.Without(pinned.NodeId) : volume.Release(pinned.NodeId, now);
        }
        if (target is not null)
        {
            volume = PinTo(target, volume, pinned, found, now);
        }
        volume = new(volume) { Hold = null };
        StoredVolumes.PutAndSuspendIfEmpty(tx, volume, "the volume was released", VolumeReplicas.HasHealthyReplica(tx, volume.Name));
        return volume;
    }

    private static StoredVolume PinTo(Node target, StoredVolume before, StoredVolumeCopy? pinned, DiskVolume? found, Timestamp now)
    {
        StoredVolume volume = before.TieAll(pinned?.Services ?? before.Copies.SelectMany(static c => c.Services), target, now).Clone();
        StoredVolumeCopy copy = volume.CopyOn(target.Id)
            ?? throw Refusal.Precondition($"volume {volume.Name} is in use on too many nodes; release one of its copies first");

        // A machine has rejoined, and nothing has told the user that its copy is outdated. A second request accepts it.
        if (found?.Identity is { IsSuperseded: true } && before.CopyOn(target.Id) is null)
        {
            copy.IsRestored = true;
            return new CopyReview(target, found).Apply(volume, hasTaskStarted: false, found.Identity.Id, now);
        }
        volume.Renew(copy, pinned?.Identity?.Id ?? found?.Identity?.Id ?? Ids.New(), now, after: found?.Identity?.Generation ?? 0);
        return volume;
    }

    private static Node CheckTarget(IStoreView view, StoredVolume volume, string nodeId, DiskVolume? found)
    {
        if (volume.CopyOn(nodeId) is { Incomplete: true } partial)
        {
            string holder = VolumeLookup.NameOf(view, partial);
            throw Refusal.Precondition(
                $"the copy on node {holder} is incomplete; delete it: swarmctl volume rm {volume.Name} --node {holder}");
        }
        Node target = view.Get<Node>(nodeId) ?? throw Refusal.NotFound($"node {UserText.Short(nodeId)} not found");
        if (found is { HasData: false, IsRemote: false, Identity: null })
        {
            string name = UserText.Short(ObjectNames.Of(target));
            throw Refusal.Precondition(
                $"node {name} has no data in volume {UserText.Short(volume.Name)}, and this command copies none. To take the data there, "
                + "use swarmctl volume move or restore; to start with an empty volume, leave out --to");
        }
        return target;
    }

    private static StoredVolumeCopy? OnlyCopyInUse(IStoreView view, StoredVolume volume) =>
        volume.Copies.Where(static c => !c.Released).ToList() switch
        {
            [] => null,
            [var only] => only,
            var several => throw Refusal.Invalid(
                $"services use volume {volume.Name} on several nodes: choose one of "
                + $"{UserText.List(several.Select(c => VolumeLookup.NameOf(view, c)))} with --node"),
        };

    // Such a task would continue to write, and its service would adopt the copy again.
    private static void CheckNoTaskStays(IStoreView view, string volume, StoredVolumeCopy copy)
    {
        if (!VolumeAdoption.IsUnavailable(view.Get<Node>(copy.NodeId))
            && view.TasksByNode(copy.NodeId).FirstOrDefault(Stays) is { } task)
        {
            throw Refusal.Precondition(
                $"task {ObjectNames.ServiceAndSlot(task)} is using volume {volume} on node {VolumeLookup.NameOf(view, copy)}: drain the "
                + "node or scale the service to 0 first");
        }

        bool Stays(SwarmTask t) => VolumeAdoption.IsLive(t) && VolumeHolds.Of(view, t) is null && !WaitsForData(t)
            && view.Get<Service>(t.ServiceId) is { } service
            && LocalVolumes.TiedTo(service, t).Contains(volume)
            && !VolumeAdoption.HasSuccessor(t, view.TasksBySlot(t.ServiceId, t.Slot).Where(static next => next.NodeId.Length == 0));

        bool WaitsForData(SwarmTask t) => copy.Fault != Fault.None && t.Observed() <= TaskState.Ready;
    }
}
