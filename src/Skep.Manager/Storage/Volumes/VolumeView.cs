using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Pins;
using Skep.Scheduling;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Volumes;

/// <summary>Shows volumes as clients see them. It reads the store's lists once. Pure.</summary>
internal sealed class VolumeView(IStoreLists all)
{
    private readonly VolumeUses _uses = new(all);
    private readonly FoundVolumes _found = FoundVolumes.From(all);
    private readonly Dictionary<string, Node> _nodes = all.List<Node>().ToDictionary(static node => node.Id);
    private readonly bool _doManagersCheck = all.List<Node>().FindManagerWithout(Feature.VolumeIdentities) is null;

    public LocalVolume Show(StoredVolume volume) => new()
    {
        Name = volume.Name,
        Operation = volume.Hold?.Description ?? "",
        Copies = { volume.Copies.OrderBy(static copy => copy.Released).Select(copy => Show(volume, copy)) },
    };

    private LocalVolumeCopy Show(StoredVolume volume, StoredVolumeCopy copy)
    {
        Node? node = _nodes.GetValueOrDefault(copy.NodeId);
        DiskVolume? disk = _found.On(copy.NodeId, volume.Name);
        var shown = new LocalVolumeCopy
        {
            NodeId = copy.NodeId,
            NodeName = node is null ? copy.NodeName : UserText.Short(ObjectNames.Of(node)),
            NodeState = VolumeWait.StateOf(node),
            Released = copy.Released,
            Incomplete = copy.Incomplete,
            Services = { _uses.ServicesOf(volume, copy) },
            Since = copy.Since,
            Fault = VolumeFaults.NameOf(copy, node),
            Unchecked = !_doManagersCheck || node?.Supports(Feature.VolumeIdentities) == false
                || disk is { Error.Length: > 0 } or { IsUnwritable: true },
        };
        if (disk is { HasSizeBytes: true })
        {
            shown.SizeBytes = disk.SizeBytes;
        }
        return shown;
    }
}
