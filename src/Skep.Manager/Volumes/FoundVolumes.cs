using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Volumes;

/// <summary>A volume that a node has reported.</summary>
internal sealed record FoundCopy(Node Node, DiskVolume Disk)
{
    public string NodeName => UserText.Short(ObjectNames.Of(Node));
}

/// <summary>
/// The volumes on the nodes' disks, as they were last reported. The plan and the scheduler look here for the data of a volume that has
/// no record. Pure.
/// </summary>
internal sealed class FoundVolumes
{
    private const int MaxNamesShown = 5;

    private readonly ILookup<string, FoundCopy> _byName;

    public FoundVolumes(IStoreLists all)
    {
        var inventories = StoredVolumes.Inventories.All(all).ToDictionary(static stored => stored.Key, static stored => stored.Value);
        List<Node> engines = [.. all.List<Node>().Where(node => inventories.ContainsKey(node.Id) || HasEngine(node))];
        IsComplete = engines.Count > 0 && engines.TrueForAll(
            node => node.Supports(Feature.VolumeIdentities) && inventories.GetValueOrDefault(node.Id) is { IsTruncated: false });
        _byName = engines
            .SelectMany(node => inventories.GetValueOrDefault(node.Id)?.Volumes ?? [], static (node, disk) => new FoundCopy(node, disk))
            .ToLookup(static copy => copy.Disk.Name, StringComparer.Ordinal);
    }

    /// <summary>Whether every node that has an engine has reported all its volumes.</summary>
    public bool IsComplete { get; }

    /// <summary>Whether a stack's file declares the volume as external, so that it must exist already.</summary>
    public static bool IsExternal(ServiceSpec spec, string volume) => StackLabels.StackOf(spec.Annotations) is not null
        && (spec.Task?.Container?.Mounts ?? []).Any(
            mount => mount.Source == volume && mount.VolumeOptions?.Labels.ContainsKey(StackLabels.Namespace) != true);

    public static string NamesOf(IReadOnlyList<FoundCopy> copies) =>
        string.Join(", ", copies.Take(MaxNamesShown).Select(static copy => copy.NodeName)) + (copies.Count > MaxNamesShown ? ", …" : "");

    public bool Has(string volume) => _byName.Contains(volume);

    public DiskVolume? On(string nodeId, string volume) => _byName[volume].FirstOrDefault(copy => copy.Node.Id == nodeId)?.Disk;

    /// <summary>The copies that may be the volume's data. Nodes that share an engine count once.</summary>
    /// <param name="isExternal">Whether somebody has created the volume on purpose, so that it counts even if it is empty.</param>
    public List<FoundCopy> CandidatesFor(string volume, bool isExternal)
    {
        List<FoundCopy> local =
        [
            .. _byName[volume].Where(static copy => !copy.Disk.IsRemote).OrderBy(static copy => copy.NodeName, StringComparer.Ordinal)
                .DistinctBy(static copy => copy.Disk.DirectoryKey.Length > 0 ? copy.Disk.DirectoryKey : copy.Node.Id),
        ];
        List<FoundCopy> used = local.FindAll(static copy => copy.Disk.HasData || copy.Disk.ForeignWriter.Length > 0);
        List<FoundCopy> current = used.FindAll(static copy => copy.Disk.Identity?.IsSuperseded != true);
        if (used.Count > 0)
        {
            return current.Count > 0 ? current : used;
        }
        return isExternal && local.Count == 1 ? local : [];
    }

    /// <summary>The first record of a service's volume: pinned to the one copy, or held until a person chooses among several.</summary>
    /// <returns>Null if no node has data under its name.</returns>
    public StoredVolume? Adopt(string volume, ServiceSpec spec, Timestamp now)
    {
        var record = new StoredVolume { Name = volume };
        List<FoundCopy> copies = CandidatesFor(volume, IsExternal(spec, volume));
        if (copies.Count <= 1)
        {
            return copies.Count == 0 ? null : record.Tie(spec.Annotations?.Name ?? "", copies[0].Node, now);
        }
        record.Hold = StoredVolumes.Blocked($"name {volume} has different data on the nodes {NamesOf(copies)}");
        return copies.Aggregate(record, (all, copy) => all.WithReleasedCopy(copy.Node, now));
    }

    private static bool HasEngine(Node node) => !string.IsNullOrEmpty(node.Description?.Engine?.EngineVersion);
}
