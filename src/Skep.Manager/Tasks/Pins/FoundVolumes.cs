using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Pins;

/// <summary>A volume that a node has reported.</summary>
internal sealed record FoundCopy(Node Node, DiskVolume Disk)
{
    public string NodeName => UserText.Short(ObjectNames.Of(Node));
}

/// <summary>
/// The volumes on the nodes' disks, as they were last reported. The plan and the scheduler look here for the data of a
/// volume that has no record. Pure.
/// </summary>
internal sealed class FoundVolumes
{
    private readonly Dictionary<string, VolumeReport> _byNode = new(StringComparer.Ordinal);

    // By the volume's name, and then by node.
    private readonly Dictionary<string, Dictionary<string, DiskVolume>> _byName = new(StringComparer.Ordinal);

    public static FoundVolumes From(IStoreLists all)
    {
        var found = new FoundVolumes();
        StoredVolumes.Inventories.All(all).ForEach(stored => found.Put(stored.Key, stored.Value));
        return found;
    }

    /// <summary>Whether a stack's file declares the volume as external, so that it must exist already.</summary>
    public static bool IsExternal(ServiceSpec spec, string volume) => StackLabels.StackOf(spec.Annotations) is not null
        && (spec.Task?.Container?.Mounts ?? []).Any(
            mount => mount.Source == volume && mount.VolumeOptions?.Labels.ContainsKey(StackLabels.Namespace) != true);

    /// <summary>Replaces what a node has reported.</summary>
    /// <param name="report">Null if the node was removed.</param>
    public void Put(string nodeId, VolumeReport? report)
    {
        _byNode.Remove(nodeId, out VolumeReport? earlier);
        foreach (string name in (earlier?.Volumes ?? []).Select(static disk => disk.Name).Distinct())
        {
            _byName[name].Remove(nodeId);
            if (_byName[name].Count == 0)
            {
                _byName.Remove(name);
            }
        }
        if (report is null)
        {
            return;
        }
        _byNode[nodeId] = report;
        foreach (DiskVolume disk in report.Volumes)
        {
            _byName.TryAdd(disk.Name, []);
            _byName[disk.Name][nodeId] = disk;
        }
    }

    /// <summary>Whether no node has a volume, and every node with an engine has reported all that it has.</summary>
    public bool IsAbsentEverywhere(IStoreView view, string volume)
    {
        List<Node> engines = [.. view.List<Node>().Where(static n => n.Description?.Engine?.EngineVersion.Length > 0)];
        return engines.Count > 0 && engines.TrueForAll(node => HasReportedAll(node) && On(node.Id, volume) is null);

        bool HasReportedAll(Node node) =>
            node.Supports(Feature.VolumeIdentities) && _byNode.GetValueOrDefault(node.Id) is { IsTruncated: false };
    }

    /// <summary>Whether any node has a volume, even an empty one.</summary>
    public bool Has(string volume) => _byName.ContainsKey(volume);

    /// <summary>Whether any node has files in a volume.</summary>
    public bool HasData(string volume) => _byName.GetValueOrDefault(volume)?.Values.Any(static disk => disk.HasData) == true;

    public bool HasReportOf(string nodeId) => _byNode.ContainsKey(nodeId);

    public DiskVolume? On(string nodeId, string volume) => _byName.GetValueOrDefault(volume)?.GetValueOrDefault(nodeId);

    /// <summary>The anonymous volumes with data that Docker Compose has had, by the name that their service gets in a stack.</summary>
    public ILookup<string, FoundCopy> OfCompose(IEnumerable<Node> nodes)
    {
        IEnumerable<FoundCopy> copies =
            from node in nodes
            from disk in _byNode.GetValueOrDefault(node.Id)?.Volumes ?? []
            where disk is { Compose: not null, HasData: true }
            select new FoundCopy(node, disk);
        return copies.ToLookup(
            static copy => StackServiceNames.Of(copy.Disk.Compose.Project, copy.Disk.Compose.Service), StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>The copies that may be the volume's data. Nodes that share an engine count once.</summary>
    /// <param name="isExternal">Whether somebody has created it on purpose, so that it counts even if empty.</param>
    public List<FoundCopy> CandidatesFor(IStoreView view, string volume, bool isExternal)
    {
        IEnumerable<FoundCopy> reported =
            from onNode in _byName.GetValueOrDefault(volume) ?? []
            let node = view.Get<Node>(onNode.Key)
            where node is not null && !onNode.Value.IsRemote
            select new FoundCopy(node, onNode.Value);
        List<FoundCopy> local =
        [
            .. reported.OrderBy(static copy => copy.NodeName, StringComparer.Ordinal)
                .DistinctBy(static copy => copy.Disk.DirectoryKey.Length > 0 ? copy.Disk.DirectoryKey : copy.Node.Id),
        ];
        List<FoundCopy> used = local.FindAll(static copy => copy.Disk.HasData || copy.Disk.ForeignWriter.Length > 0);
        if (used.Count == 0)
        {
            return isExternal && local.Count == 1 ? local : [];
        }
        List<FoundCopy> current = used.FindAll(static copy => copy.Disk.Identity?.IsSuperseded != true);
        List<FoundCopy> candidates = current.Count > 0 ? current : used;

        // Global services and replicas have a copy on each of their nodes by design, and none is the volume's data.
        return candidates.Count > 1 && candidates.Exists(IsOfUnpinnedTask) ? [] : candidates;

        bool IsOfUnpinnedTask(FoundCopy copy) => view.TasksByNode(copy.Node.Id)
            .Any(task => task.DesiredState < TaskState.Remove && LocalVolumes.MountedBy(task).Contains(volume));
    }

    /// <summary>
    /// A volume's first record: pinned to the one copy, or held until a person chooses among several.
    /// </summary>
    /// <param name="newId">The ID for data that has none.</param>
    /// <returns>Null if no node has data under its name.</returns>
    public StoredVolume? Adopt(IStoreView view, string volume, ServiceSpec spec, string newId, Timestamp now)
    {
        var record = new StoredVolume { Name = volume };
        List<FoundCopy> copies = CandidatesFor(view, volume, IsExternal(spec, volume));
        if (copies.Count == 0)
        {
            return null;
        }
        if (copies is [var only])
        {
            // The identity is expected from now on, also if the node returns without its disk.
            record = record.Tie(spec.Annotations?.Name ?? "", only.Node, now);
            return new CopyReview(only.Node, only.Disk).Apply(record, hasTaskStarted: false, newId, now);
        }
        string nodes = UserText.List(copies.Select(static copy => copy.NodeName));
        record.Hold = StoredVolumes.Blocked($"name {volume} has different data on the nodes {nodes}");
        return copies.Aggregate(record, (all, copy) => all.WithReleasedCopy(copy.Node, now));
    }
}
