using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Manager.Allocation;

/// <summary>
/// The networks that the tasks of each Docker Engine worker use. Docker's agent starts such a task only when its node has an address on
/// each of them; Skep's agent needs none. Pure.
/// </summary>
internal sealed class NodeNetworks
{
    private readonly Dictionary<string, Node> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (string NodeId, string[] Networks)> _byTask = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Dictionary<string, int>> _uses = new(StringComparer.Ordinal);
    private readonly HashSet<string> _changed = new(StringComparer.Ordinal);

    /// <summary>The nodes whose addresses may not match their tasks any more.</summary>
    public IReadOnlyCollection<string> Changed => _changed;

    /// <summary>Processes a new or changed node.</summary>
    public void Put(Node node)
    {
        if (SkepMark.IsOn(node))
        {
            Remove(node.Id);
            return;
        }
        _nodes[node.Id] = node;
        _changed.Add(node.Id);
    }

    /// <summary>Processes the removal of a node.</summary>
    public void Remove(string nodeId)
    {
        _nodes.Remove(nodeId);
        _changed.Remove(nodeId);
    }

    /// <summary>Processes a task that is assigned to a node and has not ended.</summary>
    public void Put(SwarmTask task)
    {
        if (_byTask.ContainsKey(task.Id) || task.NodeId.Length == 0 || task.Networks.Count == 0)
        {
            return;
        }
        string[] networks = [.. task.Networks.Where(a => a.Addresses.Count > 0).Select(a => a.Network.Id).Distinct()];
        _byTask[task.Id] = (task.NodeId, networks);
        Count(task.NodeId, networks, +1);
    }

    /// <summary>Processes the end or removal of a task.</summary>
    public void RemoveTask(string taskId)
    {
        if (_byTask.Remove(taskId, out (string NodeId, string[] Networks) had))
        {
            Count(had.NodeId, had.Networks, -1);
        }
    }

    /// <summary>Returns the nodes whose addresses do not match their tasks, with the networks that they need.</summary>
    public List<(Node Node, HashSet<string> Networks)> TakeChanged()
    {
        var result = new List<(Node, HashSet<string>)>();
        foreach (string nodeId in _changed)
        {
            if (_nodes.TryGetValue(nodeId, out Node? node))
            {
                HashSet<string> wanted = _uses.TryGetValue(nodeId, out Dictionary<string, int>? used) ? [.. used.Keys] : [];
                if (!wanted.SetEquals(node.Attachments.Select(a => a.Network?.Id ?? "")))
                {
                    result.Add((node, wanted));
                }
            }
        }
        _changed.Clear();
        return result;
    }

    private void Count(string nodeId, string[] networks, int by)
    {
        if (!_uses.TryGetValue(nodeId, out Dictionary<string, int>? counts))
        {
            _uses[nodeId] = counts = new(StringComparer.Ordinal);
        }
        foreach (string network in networks)
        {
            int count = counts.GetValueOrDefault(network) + by;
            if (count == 0)
            {
                counts.Remove(network);
            }
            else
            {
                counts[network] = count;
            }
        }
        if (counts.Count == 0)
        {
            _uses.Remove(nodeId);
        }
        if (_nodes.ContainsKey(nodeId))
        {
            _changed.Add(nodeId);
        }
    }
}
