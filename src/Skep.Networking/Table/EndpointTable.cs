using System.Security.Cryptography;
using System.Text;
using Skep.Api;
using Skep.Networking.Model;
using Skep.V1;

namespace Skep.Networking.Table;

/// <summary>This node's copy of the endpoint table. It never returns to an older version. Pure.</summary>
internal sealed class EndpointTable(string nodeId)
{
    /// <summary>The maximum number of entries in a table or an update.</summary>
    public const int MaxEntries = 2_000_000;

    private readonly Dictionary<string, EndpointEntry> _entries = new(StringComparer.Ordinal);
    private readonly HashSet<uint> _numbers = [];
    private EndpointUpdate? _incomplete;

    /// <summary>Null until the first complete table.</summary>
    public EndpointVersion? Version { get; private set; }

    public int Count => _entries.Count;

    public IEnumerable<EndpointEntry> Entries => _entries.Values;

    /// <summary>The whole table as one update.</summary>
    public EndpointUpdate Snapshot() => new() { Version = Version, Complete = true, Put = { _entries.Values } };

    /// <summary>Collects the messages of an update, and returns the whole update with the last one.</summary>
    /// <exception cref="NetworkException">The update is too large.</exception>
    public EndpointUpdate? Assemble(EndpointUpdate message)
    {
        // A call may have ended in the middle of an update.
        EndpointUpdate whole = message.Complete || _incomplete is null ? new() { Complete = message.Complete } : _incomplete;
        _incomplete = null;
        whole.Version = message.Version;
        whole.Put.Add(EndpointBlocks.EntriesOf(message));
        whole.Removed.Add(message.Removed);
        whole.KeptTopics.Add(message.KeptTopics);
        if (!message.More && whole.KeptTopics.Count > 0)
        {
            whole.Put.Add(EndpointTopics.KeptBy(whole, Entries));
        }
        if (whole.Put.Count + whole.Removed.Count + (whole.Complete ? 0 : Count) > MaxEntries)
        {
            throw new NetworkException($"the endpoint table exceeds the limit of {MaxEntries} entries; use fewer or smaller networks");
        }
        _incomplete = message.More ? whole : null;
        return message.More ? null : whole;
    }

    /// <summary>
    /// Applies a whole update, and writes the numbers of peers into it. Returns the entries that differ, removed ones first.
    /// </summary>
    /// <exception cref="NetworkException">The update is older than the table.</exception>
    public List<(EndpointEntry? Old, EndpointEntry? New)> Apply(EndpointUpdate update)
    {
        EndpointVersion version = update.Version ?? new();
        if (Version is null ? !update.Complete : (version.Epoch, version.Index).CompareTo((Version.Epoch, Version.Index)) < 0)
        {
            throw new NetworkException(Version is null
                ? "the managers sent changes of the endpoint table before the table itself"
                : $"the managers sent version {version.Epoch}.{version.Index} of the endpoint table, but this node has the newer version "
                    + $"{Version.Epoch}.{Version.Index} and keeps it; check the managers with `swarmctl cluster status`");
        }
        Version = version;
        var changes = new List<(EndpointEntry?, EndpointEntry?)>();
        foreach (string key in update.Complete ? [.. _entries.Keys.Except(update.Put.Select(static e => e.Key))] : update.Removed.ToArray())
        {
            if (_entries.Remove(key, out EndpointEntry? old))
            {
                _numbers.Remove(old.Node?.Number ?? 0);
                changes.Add((old, null));
            }
        }
        foreach (EndpointEntry entry in update.Put)
        {
            EndpointEntry? old = _entries.GetValueOrDefault(entry.Key);
            if (entry.Node is { } node)
            {
                node.Number = old?.Node?.Number ?? TakeNumber(node);
            }
            if (!entry.Equals(old))
            {
                _entries[entry.Key] = entry;
                changes.Add((old, entry));
            }
        }
        return changes;
    }

    // A peer's number is in its transit address and in the marks of its connections, so it must not change. Nodes number the same peer
    // differently, so that two connections from one client port through two nodes are still distinct at the peer.
    private uint TakeNumber(NodeEntry node)
    {
        const uint count = Reserved.LastPeer - Reserved.FirstPeer + 1;
        uint start = node.Number >= Reserved.FirstPeer ? node.Number - Reserved.FirstPeer // from the saved table
            : BitConverter.ToUInt32(SHA256.HashData(Encoding.UTF8.GetBytes(nodeId + node.NodeId)));
        for (uint i = 0; i < count; i++)
        {
            uint number = Reserved.FirstPeer + (((start % count) + i) % count);
            if (_numbers.Add(number))
            {
                return number;
            }
        }
        return 0;
    }
}
