using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Volumes;

/// <summary>Lists, releases and removes local volumes.</summary>
/// <param name="deleteOnNode">Deletes a volume on a node. Returns the error, or null.</param>
public sealed partial class VolumesService(
    ClusterStore store,
    Func<Node, string, CancellationToken, Task<string?>> deleteOnNode,
    TimeProvider time,
    ILogger<VolumesService> logger) : V1.Volumes.VolumesBase
{
    private const int PageSize = 5_000;
    private const int MaxNamesShown = 5;

    public override Task<ListLocalVolumesResponse> List(ListLocalVolumesRequest request, ServerCallContext context)
    {
        IStoreLists all = store.CaptureLists();
        var uses = new VolumeUses(all);
        List<StoredVolume> page =
        [
            .. StoredVolumes.Kind.All(all).Select(static stored => stored.Value)
                .Where(v => string.CompareOrdinal(v.Name, request.After) > 0)
                .OrderBy(static v => v.Name, StringComparer.Ordinal).Take(PageSize),
        ];
        return Task.FromResult(new ListLocalVolumesResponse
        {
            Volumes = { page.Select(volume => Show(volume, uses)) },
            Next = page.Count == PageSize ? page[^1].Name : "",
        });
    }

    public override Task<LocalVolume> Inspect(InspectLocalVolumeRequest request, ServerCallContext context) =>
        Task.FromResult(Show(store.Read(view => Find(view, request.Name)), new(store.CaptureLists())));

    public override async Task<LocalVolume> Release(ReleaseLocalVolumeRequest request, ServerCallContext context)
    {
        var now = Timestamp.FromDateTimeOffset(time.GetUtcNow());
        StoredVolume volume = null!;
        StoredVolumeCopy? released = null;
        await WriteAsync(tx =>
        {
            volume = FindUnlocked(tx, request.Name);
            if (volume.CopyOn(request.To) is { Incomplete: true } partial)
            {
                throw Refusal.Precondition(
                    $"the copy on node {NameOf(tx, partial)} is incomplete; delete it: swarmctl volume rm {volume.Name} --node "
                    + NameOf(tx, partial));
            }
            Node? target = request.To.Length == 0 ? null
                : tx.Get<Node>(request.To) ?? throw Refusal.NotFound($"node {UserText.Short(request.To)} not found");
            released = request.Node.Length > 0 ? FindCopy(tx, volume, request.Node) : OnlyCopyInUse(tx, volume);
            if (released is { Released: false } && released.NodeId != request.To)
            {
                CheckNoTaskStays(tx, volume.Name, released);
                volume = volume.Release(released.NodeId, now);
            }
            if (target is not null)
            {
                IEnumerable<string> services = released?.Services ?? volume.Copies.SelectMany(static c => c.Services);
                volume = services.DefaultIfEmpty("").Aggregate(volume, (record, service) => record.Tie(service, target, now));
            }
            StoredVolumes.PutAndSuspendIfEmpty(tx, volume = new(volume) { Hold = null }, "the volume was released");
        });
        LogReleased(logger, volume.Name, request.To.Length > 0 ? $"node {volume.CopyOn(request.To)?.NodeName}" : "any other node");
        return Show(volume, new(store.CaptureLists()));
    }

    public override async Task<RemoveLocalVolumeResponse> Remove(RemoveLocalVolumeRequest request, ServerCallContext context)
    {
        StoredVolume volume = store.Read(view => FindUnlocked(view, request.Name));
        StoredVolumeCopy[] copies = request.Node.Length == 0 ? [.. volume.Copies]
            : [store.Read(view => FindCopy(view, volume, request.Node))];
        CheckUnused(volume, copies, isWhole: request.Node.Length == 0);
        string?[] failures = await Task.WhenAll(copies.Select(c => DeleteAsync(volume.Name, c, context.CancellationToken)));
        await WriteAsync(tx =>
        {
            // A task that was assigned in the meantime has created the volume again.
            if (StoredVolumes.Find(tx, volume.Name) is { Hold: null or { OperationId: "" } } current)
            {
                StoredVolume rest = copies
                    .Where((copy, i) => (failures[i] is null || request.Force) && !HasTask(tx, volume.Name, copy.NodeId))
                    .Aggregate(current, static (record, copy) => record.Without(copy.NodeId));
                StoredVolumes.PutAndSuspendIfEmpty(tx, rest, "the volume was removed");
            }
        });
        List<string> left = [.. failures.OfType<string>()];
        return left.Count == 0 || request.Force
            ? new() { Warnings = { left.Select(why => $"{why}. Delete it there with: docker volume rm {volume.Name}") } }
            : throw Refusal.Precondition(
                $"{string.Join("; ", left.Take(MaxNamesShown))}. Try again later, or run 'docker volume rm {volume.Name}' on that node "
                + "and then repeat this command with --force");
    }

    private static StoredVolume Find(IStoreView view, string name) => StoredVolumes.Find(view, name)
        ?? throw Refusal.NotFound($"volume {UserText.Short(name)} not found; swarmctl volume ls lists the volumes that have a node");

    private static StoredVolume FindUnlocked(IStoreView view, string name) => Find(view, name) switch
    {
        { Hold: { OperationId.Length: > 0 } hold } =>
            throw Refusal.Precondition($"the {hold.Description} is in progress; wait for it, or cancel it: swarmctl volume cancel {name}"),
        var volume => volume,
    };

    private static StoredVolumeCopy FindCopy(IStoreView view, StoredVolume volume, string node) =>
        volume.CopyOn(node) ?? volume.Copies.Where(c => NameOf(view, c) == node).ToList() switch
        {
            [var only] => only,
            [] => throw Refusal.NotFound(
                $"volume {volume.Name} has no copy on node {UserText.Short(node)}, only on "
                + Names(volume.Copies.Select(c => NameOf(view, c)))),
            var several => throw Refusal.Invalid(
                $"several nodes are named {UserText.Short(node)}: use one of the ids {Names(several.Select(static c => c.NodeId))}"),
        };

    private static StoredVolumeCopy? OnlyCopyInUse(IStoreView view, StoredVolume volume) =>
        volume.Copies.Where(static c => !c.Released).ToList() switch
        {
            [] => null,
            [var only] => only,
            var several => throw Refusal.Invalid(
                $"services use volume {volume.Name} on several nodes: choose one of {Names(several.Select(c => NameOf(view, c)))} "
                + "with --node"),
        };

    // Such a task would continue to write, and its service would adopt the copy again.
    private static void CheckNoTaskStays(IStoreView view, string volume, StoredVolumeCopy copy)
    {
        if (!VolumeAdoption.IsUnavailable(view.Get<Node>(copy.NodeId)) && view.TasksByNode(copy.NodeId).FirstOrDefault(Stays) is { } task)
        {
            throw Refusal.Precondition(
                $"task {ObjectNames.ServiceAndSlot(task)} is using volume {volume} on node {NameOf(view, copy)}: drain the node or "
                + "scale the service to 0 first");
        }

        bool Stays(SwarmTask t) => VolumeAdoption.IsLive(t) && VolumeHolds.Of(view, t) is null
            && view.Get<Service>(t.ServiceId) is { } service
            && LocalVolumes.TiedTo(service, t).Contains(volume)
            && !VolumeAdoption.HasSuccessor(t, view.TasksBySlot(t.ServiceId, t.Slot).Where(static next => next.NodeId.Length == 0));
    }

    private void CheckUnused(StoredVolume volume, StoredVolumeCopy[] copies, bool isWhole)
    {
        var uses = new VolumeUses(store.CaptureLists());
        List<string> services = [.. isWhole ? uses.ServicesOf(volume.Name) : uses.ServicesOf(volume, copies[0])];
        if (services.Count > 0)
        {
            throw Refusal.Precondition(
                $"volume {volume.Name} is in use by {(services.Count == 1 ? "service" : "services")} {Names(services)}: remove the "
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

    private LocalVolume Show(StoredVolume volume, VolumeUses uses) => new()
    {
        Name = volume.Name,
        Operation = volume.Hold?.Description ?? "",
        Copies =
        {
            volume.Copies.OrderBy(static c => c.Released).Select(copy => new LocalVolumeCopy
            {
                NodeId = copy.NodeId,
                NodeName = store.Read(view => NameOf(view, copy)),
                NodeState = VolumeWait.StateOf(store.Read(view => view.Get<Node>(copy.NodeId))),
                Released = copy.Released,
                Incomplete = copy.Incomplete,
                Services = { uses.ServicesOf(volume, copy) },
                Since = copy.Since,
            }),
        },
    };

    private static string NameOf(IStoreView view, StoredVolumeCopy copy) =>
        view.Get<Node>(copy.NodeId) is { } node ? UserText.Short(ObjectNames.Of(node)) : copy.NodeName;

    private static string Names(IEnumerable<string> names) =>
        string.Join(", ", names.Take(MaxNamesShown)) + (names.Skip(MaxNamesShown).Any() ? ", …" : "");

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
