using System.Collections.Concurrent;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Volumes;

/// <summary>Asks the nodes that have more volumes than they report, before a new volume is created elsewhere.</summary>
internal sealed class UnreportedVolumes(
    ClusterStore store, Func<Node, string, CancellationToken, Task<DiskVolume?>> inspect, TimeProvider time)
{
    // The last name that each such node has reported. Reports are sorted.
    private readonly ConcurrentDictionary<string, string> _lastReported = new(StringComparer.Ordinal);

    public void Note(string nodeId, VolumeReport inventory)
    {
        if (inventory is { IsTruncated: true, Volumes: [.., var last] })
        {
            _lastReported[nodeId] = last.Name;
        }
        else
        {
            _lastReported.TryRemove(nodeId, out _);
        }
    }

    /// <summary>Pins a new volume of a task to another node if that has data under its name.</summary>
    /// <returns>Whether it has done so.</returns>
    public async Task<bool> TryAdoptAsync(Node here, VolumeReport ofTask, CancellationToken ct)
    {
        bool hasAdopted = false;
        foreach (string name in ofTask.Volumes.Where(static disk => !disk.Exists).Select(static disk => disk.Name))
        {
            if (_lastReported.IsEmpty || store.Read(view => FindUnused(view, name)) is null)
            {
                continue;
            }
            if (await FindHolderAsync(here, name, ct) is { } holder)
            {
                await store.UpdateAsync(tx => Pin(tx, name, holder), ct);
                hasAdopted = true;
            }
        }
        return hasAdopted;

        StoredVolumeCopy? FindUnused(IStoreView view, string name) =>
            StoredVolumes.Find(view, name) is { Hold: null, Copies: [{ Identity: null } copy] } && copy.OnlyTaskId == ofTask.TaskId
                ? copy
                : null;

        void Pin(WriteTransaction tx, string name, Node holder)
        {
            if (FindUnused(tx, name) is { } unused)
            {
                // A task does not start on a released copy, and is replaced.
                var now = time.GetUtcNow().ToTimestamp();
                StoredVolumes.Put(tx, StoredVolumes.Find(tx, name)!.Release(unused.NodeId, now).TieAll(unused.Services, holder, now));
            }
        }
    }

    private async Task<Node?> FindHolderAsync(Node here, string volume, CancellationToken ct)
    {
        IEnumerable<string> ids =
            _lastReported.Where(last => string.CompareOrdinal(last.Value, volume) < 0).Select(static last => last.Key);
        foreach (string id in ids.Where(id => id != here.Id).Take(NodeVolumes.MaxNodesAsked))
        {
            Node? node = store.Read(view => view.Get<Node>(id));
            if (!TaskFacts.IsUnreachable(node) && await inspect(node!, volume, ct) is { HasData: true })
            {
                return node;
            }
        }
        return null;
    }
}
