using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Identity.Authorization;
using Skep.Manager.Orchestration;
using Skep.Manager.Pins;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;
using static Skep.Manager.Volumes.VolumeLookup;

namespace Skep.Manager.Volumes;

/// <summary>Lists, releases and removes local volumes, and receives the nodes' reports about them.</summary>
/// <param name="deleteOnNode">Deletes a volume on a node. Returns the error, or null.</param>
public sealed partial class VolumesService(
    ClusterStore store,
    Func<Node, string, CancellationToken, Task<string?>> deleteOnNode,
    TimeProvider time,
    ILogger<VolumesService> logger) : V1.Volumes.VolumesBase
{
    private const int PageSize = 5_000;
    private const int MaxFailuresShown = 5;

    private VolumeChecker Checker =>
        LazyInitializer.EnsureInitialized(ref field, () => new(store, FindDirectories, new(store, InspectOnNode, time), time, logger));

    /// <summary>Finds nothing if there are no agents to ask.</summary>
    internal FindDirectories FindDirectories { get; init; } = static (_, _, _) => Task.FromResult(BindSearch.None);

    /// <summary>Asks a node what it has under a volume's name. Returns null if there are no agents to ask.</summary>
    internal Func<Node, string, CancellationToken, Task<DiskVolume?>> InspectOnNode { get; init; } =
        static (_, _, _) => Task.FromResult<DiskVolume?>(null);

    public override Task<ListLocalVolumesResponse> List(ListLocalVolumesRequest request, ServerCallContext context)
    {
        IStoreLists all = store.CaptureLists();
        var view = new VolumeView(all);
        var search = new Paging(request.Search, 0, 0);
        List<StoredVolume> page =
        [
            .. StoredVolumes.Kind.All(all).Select(static stored => stored.Value)
                .Where(v => string.CompareOrdinal(v.Name, request.After) > 0 && search.Matches(v.Name))
                .OrderBy(static v => v.Name, StringComparer.Ordinal).Take(PageSize),
        ];
        return Task.FromResult(new ListLocalVolumesResponse
        {
            Volumes = { page.Select(view.Show) },
            Next = page.Count == PageSize ? page[^1].Name : "",
        });
    }

    public override Task<LocalVolume> Inspect(InspectLocalVolumeRequest request, ServerCallContext context) =>
        Task.FromResult(new VolumeView(store.CaptureLists()).Show(store.Read(view => Find(view, request.Name))));

    public override async Task<LocalVolume> Release(ReleaseLocalVolumeRequest request, ServerCallContext context)
    {
        DiskVolume? found = await InspectAsync(request.To, request.Name);
        StoredVolume volume = null!;
        await WriteAsync(tx => volume = VolumeRelease.Write(tx, request, found, time.GetUtcNow().ToTimestamp()));
        LogReleased(logger, volume.Name, request.To.Length > 0 ? $"node {volume.CopyOn(request.To)?.NodeName}" : "any other node");
        return new VolumeView(store.CaptureLists()).Show(volume);
    }

    public override async Task<VolumeInstructions> Report(VolumeReport request, ServerCallContext context)
    {
        try
        {
            return await Checker.ReportAsync(context.Caller().NodeId, request, context.CancellationToken);
        }
        catch (StoreException e)
        {
            throw Refusal.From(e);
        }
    }

    public override async Task<RemoveLocalVolumeResponse> Remove(RemoveLocalVolumeRequest request, ServerCallContext context)
    {
        StoredVolume volume = store.Read(view => FindUnlocked(view, request.Name));
        StoredVolumeCopy[] copies = request.Node.Length == 0 ? [.. volume.Copies]
            : [store.Read(view => FindCopy(view, volume, request.Node))];
        CheckUnused(volume, copies, isWhole: request.Node.Length == 0);
        if (request is { Node.Length: > 0, Force: false })
        {
            await CheckPinnedCopyAsync(volume, copies[0]);
        }
        foreach (StoredVolumeCopy copy in request.Owner.Length > 0 ? copies : [])
        {
            await CheckOwnerAsync(volume.Name, copy, request.Owner);
        }
        string?[] failures = await Task.WhenAll(copies.Select(c => DeleteAsync(volume.Name, c, context.CancellationToken)));
        await WriteAsync(tx =>
        {
            // A task that was assigned in the meantime has created the volume again.
            if (StoredVolumes.Find(tx, volume.Name) is { Hold: null or { OperationId: "" } } current)
            {
                StoredVolume rest = copies
                    .Where((copy, i) => (failures[i] is null || request.Force) && !HasTask(tx, volume.Name, copy.NodeId))
                    .Aggregate(current, static (record, copy) => record.Without(copy.NodeId));
                StoredVolumes.PutAndSuspendIfEmpty(tx, rest, "the volume was removed", VolumeReplicas.HasHealthyReplica(tx, volume.Name));
                if (rest.Copies.Count == 0)
                {
                    Disown(tx, volume.Name);
                }
            }
        });
        await ForgetOnNodesAsync(volume.Name, copies.Where((_, i) => failures[i] is null || request.Force));
        List<string> left = [.. failures.OfType<string>()];
        bool hasRemovedNode = store.Read(view => copies.Any(copy => view.Get<Node>(copy.NodeId) is null));
        return left.Count == 0 || request.Force
            ? new() { Warnings = { left.Select(why => $"{why}. Delete it there with: docker volume rm {volume.Name}") } }
            : throw Refusal.Precondition(
                $"{string.Join("; ", left.Take(MaxFailuresShown))}. Try again later, or run 'docker volume rm {volume.Name}' on that node "
                + $"and then repeat this command with --force{(hasRemovedNode ? ". For a machine that is lost, --force is enough" : "")}");
    }

    // Whoever uses the name next must not find a stack's operators in the volume.
    private static void Disown(WriteTransaction tx, string volume)
    {
        foreach (StackAccess stack in OwnedVolumes.PossibleOwnersOf(volume).Select(name => SharedKinds.AccessOf(tx, name)))
        {
            if (stack.Owns(volume))
            {
                stack.CheckedVolumes.Remove(volume);
                stack.TrustedVolumes.Remove(volume);
                SharedKinds.StackAccess.Put(tx, SharedKinds.KeyOfStack(stack.Name), stack);
            }
        }
    }

    // Otherwise the next service with this name would adopt the copy, until the node reports again.
    private async Task ForgetOnNodesAsync(string volume, IEnumerable<StoredVolumeCopy> copies)
    {
        foreach (StoredVolumeCopy copy in copies)
        {
            await WriteAsync(tx =>
            {
                if (StoredVolumes.Inventories.Find(tx, copy.NodeId) is { } inventory
                    && inventory.Volumes.FirstOrDefault(disk => disk.Name == volume) is { } removed)
                {
                    inventory.Volumes.Remove(removed);
                    StoredVolumes.Inventories.Put(tx, copy.NodeId, inventory);
                }
            });
        }
    }

    // Null if the node cannot be asked.
    private async Task<DiskVolume?> InspectAsync(string nodeId, string volume)
    {
        Node? node = store.Read(view => view.Get<Node>(nodeId));
        bool canRespond = !TaskFacts.IsUnreachable(node) && node!.Supports(Feature.VolumeIdentities) && NamedVolumes.IsValid(volume);
        return canRespond ? await InspectOnNode(node!, volume, CancellationToken.None) : null;
    }

    // A machine that has joined later may have other data under a team's name.
    private async Task CheckOwnerAsync(string volume, StoredVolumeCopy copy, string owner)
    {
        DiskVolume? found = await InspectAsync(copy.NodeId, volume);
        if (found is null || (found.Exists && found.Owner != owner))
        {
            throw Refusal.Precondition(
                $"node {store.Read(view => NameOf(view, copy))} has not confirmed that its volume {volume} was created for "
                + $"{UserText.Short(owner)}: ask an operator of the whole cluster to delete it");
        }
    }

    // Users delete an old copy because they believe that a newer one exists.
    private async Task CheckPinnedCopyAsync(StoredVolume volume, StoredVolumeCopy old)
    {
        if (old is not { Released: true, Incomplete: false } || volume.CopyFor("") is not { } pinned)
        {
            return;
        }
        Node? node = store.Read(view => view.Get<Node>(pinned.NodeId));
        if (await InspectAsync(pinned.NodeId, volume.Name) is { } found)
        {
            var review = new CopyReview(node!, found);
            pinned = review.Apply(volume, hasTaskStarted: true, Ids.New(), time.GetUtcNow().ToTimestamp()).CopyOn(node!.Id)!;
        }
        string? doubt = TaskFacts.IsUnreachable(node)
            ? $"node {pinned.NodeName}, to which the volume is pinned, is {VolumeWait.StateOf(node)}"
            : store.Read(view => VolumeFaults.Explain(view, volume, pinned))?.Summary;
        if (doubt is not null)
        {
            string name = store.Read(view => NameOf(view, old));
            throw Refusal.Precondition(
                $"node {name} may have the last copy, because {doubt}. To continue with it: swarmctl volume release "
                + $"{volume.Name} --to {name}. To delete it nevertheless, add --force");
        }
    }

    private void CheckUnused(StoredVolume volume, StoredVolumeCopy[] copies, bool isWhole)
    {
        var uses = new VolumeUses(store.CaptureLists());
        List<string> services = [.. isWhole ? uses.ServicesOf(volume.Name) : uses.ServicesOf(volume, copies[0])];
        if (services.Count > 0)
        {
            throw Refusal.Precondition(
                $"volume {volume.Name} is in use by {(services.Count == 1 ? "service" : "services")} {UserText.List(services)}: remove the "
                + "service or its mount first");
        }
        if (uses.TasksOf(volume.Name).FirstOrDefault(t => copies.Any(c => c.NodeId == t.NodeId)
            && !TaskFacts.IsUnreachable(store.Read(view => view.Get<Node>(t.NodeId)))) is { } task)
        {
            throw Refusal.Precondition(
                $"volume {volume.Name} is in use by task {ObjectNames.ServiceAndSlot(task)}, which has not stopped yet: try again after "
                + "it stops");
        }
    }

    private static bool HasTask(IStoreView view, string volume, string nodeId) =>
        view.TasksByNode(nodeId).Any(t => VolumeAdoption.IsLive(t) && LocalVolumes.MountedBy(t).Contains(volume));

    private async Task<string?> DeleteAsync(string volume, StoredVolumeCopy copy, CancellationToken ct)
    {
        (Node? node, string name) = store.Read(view => (view.Get<Node>(copy.NodeId), NameOf(view, copy)));
        string? why = node is null ? "the node was removed from the cluster"
            : TaskFacts.IsUnreachable(node) ? "the node is down"
            : await deleteOnNode(node, volume, ct);
        if (why is not null)
        {
            return $"volume {volume} was not deleted on node {name}: {why}";
        }
        LogDeleted(logger, volume, name);
        return null;
    }

    private async Task WriteAsync(Action<WriteTransaction> change)
    {
        try
        {
            await store.UpdateAsync(change);
        }
        catch (StoreException e)
        {
            throw Refusal.From(e);
        }
    }

    [LoggerMessage(EventId = 1123, Level = LogLevel.Warning, Message = "Volume {Volume} was released; its tasks may start on {Where}")]
    private static partial void LogReleased(ILogger logger, string volume, string where);

    [LoggerMessage(EventId = 1124, Level = LogLevel.Information, Message = "Volume {Volume} was deleted on node {Node}")]
    private static partial void LogDeleted(ILogger logger, string volume, string node);
}
