using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Pins;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>The preconditions that moves, backups and restores share. Each throws a refusal.</summary>
internal static class VolumeChecks
{
    public const int MaxOperations = 2_000;

    private static readonly TimeSpan DefaultDowntime = TimeSpan.FromHours(1);
    private static readonly TimeSpan MaxDowntime = TimeSpan.FromHours(72);

    public static string NameOf(IStoreView view, string nodeId) =>
        view.Get<Node>(nodeId) is { } node ? UserText.Short(ObjectNames.Of(node)) : UserText.Short(nodeId);

    public static TimeSpan DowntimeOf(Duration? limit) => limit is null ? DefaultDowntime
        : limit.Seconds >= 1 && limit.Seconds <= MaxDowntime.TotalSeconds ? TimeSpan.FromSeconds(limit.Seconds)
        : throw Refusal.Invalid($"the maximum downtime is out of range: expected 1s to {MaxDowntime.TotalHours}h");

    public static void CheckName(string volume)
    {
        if (volume.Length < 2 || !NamedVolumes.IsValid(volume))
        {
            throw Refusal.Invalid(
                $"invalid volume name {UserText.Quote(UserText.Short(volume))}: expected 2 to 255 letters, digits, '_', '.' and '-', "
                + "starting with a letter or digit");
        }
    }

    /// <summary>An operation with the fields that all kinds have.</summary>
    /// <param name="replacesData">Whether it may run although nobody knows which copy is the current one.</param>
    public static VolumeOperation NewOperation(
        IStoreView view, IReadOnlyList<string> volumes, DateTimeOffset now, bool replacesData = false)
    {
        // Such a leader would ignore holds, and start a successor on an empty volume.
        if (view.List<Node>().FindManagerWithout(Feature.VolumeOperations) is { } old)
        {
            throw Refusal.Precondition(
                $"manager {NameOf(view, old.Id)} runs an earlier release; upgrade it first: swarmctl cluster upgrade");
        }
        List<StoredVolumeOperation> active = StoredOperations.Active(view);
        if (active.Find(s => s.Operation.Volumes.Any(volumes.Contains))?.Operation is { } other)
        {
            throw Refusal.Precondition(
                $"the {other.Description} is in progress; wait for it, or cancel it: {VolumeBackups.CancelCommandFor(other.Volumes[0])}");
        }
        if (!replacesData && volumes.Select(name => StoredVolumes.Find(view, name))
            .FirstOrDefault(v => v?.Hold is not null && FindNode(view, v.Name) is not null) is { } unsure)
        {
            throw Refusal.Precondition($"the {unsure.Hold.Description}; choose its copy: swarmctl volume release {unsure.Name} --to NODE");
        }
        return active.Count < MaxOperations
            ? new() { Id = Ids.New(), Volumes = { volumes }, CreatedAt = now.ToTimestamp() }
            : throw Refusal.Precondition($"{MaxOperations} operations on volumes are in progress; wait for some to end");
    }

    /// <summary>The node of the copy that is in use; null if there is none.</summary>
    public static string? FindNode(IStoreView view, string volume) =>
        StoredVolumes.Find(view, volume)?.Copies.Where(static c => !c.Released && !c.Incomplete).ToList() switch
        {
            null or [] => null,
            [var only] => only.NodeId,
            _ => throw Refusal.Precondition(
                $"services use different data under the name {volume} on several nodes; see swarmctl volume inspect {volume}"),
        };

    /// <summary>The node of the copy that is in use, which must be able to take part, and have the data.</summary>
    public static Node NodeOf(IStoreView view, string volume)
    {
        Node node = Usable(view, FindNode(view, volume)
            ?? throw Refusal.NotFound($"volume {UserText.Short(volume)} not found, or released; see swarmctl volume ls"));

        // A backup of the wrong data would let retention delete the good ones.
        return VolumeFaults.Of(view, StoredVolumes.Find(view, volume)) is { } fault
            ? throw Refusal.Precondition($"{fault.Summary}. {fault.Advice}")
            : node;
    }

    public static Node Usable(IStoreView view, string nodeId) => view.Get<Node>(nodeId) switch
    {
        null => throw Refusal.NotFound(
            $"node {UserText.Short(nodeId)} not found; if its machine has a new ID: swarmctl volume release VOLUME --to NODE"),
        var node when TaskFacts.IsUnreachable(node) => throw Refusal.Precondition($"node {NameOf(view, nodeId)} is down; start its swarmd"),
        var node when !CanOperate(node) => throw Refusal.Precondition(
            $"node {NameOf(view, nodeId)} is a Docker Engine or runs an earlier release; this needs swarmd 0.3.0 or later"),
        var node => node,
    };

    /// <summary>Why a node cannot get a copy of the volumes; null if it can.</summary>
    public static string? WhyNotTarget(IStoreView view, Node node, IEnumerable<string> volumes) =>
        !Feasibility.IsReady(node) ? $"it is {VolumeWait.StateOf(node)}"
        : !CanOperate(node) ? "it is a Docker Engine or runs an earlier release"
        : string.IsNullOrEmpty(node.Description.Engine.EngineVersion) ? "it has no container engine"
        : WhyOldCopyBlocks(view, node, volumes);

    // A complete copy is set aside by a node that can do so.
    private static string? WhyOldCopyBlocks(IStoreView view, Node node, IEnumerable<string> volumes)
    {
        string? old = volumes.FirstOrDefault(name => StoredVolumes.Find(view, name)?.CopyOn(node.Id) is { Released: true } copy
            && (copy.Incomplete || !node.Supports(Feature.ExtendedVolumeSteps)));
        return old is null ? null : $"it has an old copy; delete that first: swarmctl volume rm {old} --node {NameOf(view, node.Id)}";
    }

    private static bool CanOperate(Node node) => node.Supports(Feature.VolumeOperations);
}
