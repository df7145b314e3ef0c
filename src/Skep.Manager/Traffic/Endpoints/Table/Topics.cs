using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Endpoints.Table;

/// <summary>The topics of the table, and which of them have changed.</summary>
internal sealed class Topics
{
    private readonly Dictionary<string, Topic> _networks = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Topic> _routedOnNode = new(StringComparer.Ordinal);

    /// <summary>The nodes with a data path.</summary>
    public Topic Nodes { get; } = new(EndpointTopics.Nodes);

    /// <summary>The settings for the encryption of traffic, if there are any.</summary>
    public Topic Encryption { get; } = new(EndpointTopics.Encryption);

    /// <summary>The published ports, and the nodes that serve them.</summary>
    public Topic Ports { get; } = new(EndpointTopics.Ports);

    /// <summary>The HTTP routes, and the tasks of their services.</summary>
    public Topic Routes { get; } = new(EndpointTopics.Routes);

    /// <summary>The topics that have changed since the reader last cleared this set.</summary>
    public HashSet<Topic> Changed { get; } = [];

    public int EntryCount => Nodes.Count + Encryption.Count + Ports.Count + Routes.Count + _networks.Values.Sum(static t => t.Count);

    /// <summary>A network's topic; null while it has no entries.</summary>
    public Topic? OfNetwork(string networkId) => _networks.GetValueOrDefault(networkId);

    /// <summary>The part of <see cref="Routes"/> that lists one node's tasks; null while it has none.</summary>
    public Topic? RoutedOn(string nodeId) => _routedOnNode.GetValueOrDefault(nodeId);

    /// <inheritdoc cref="Topic.Set"/>
    public void Set(Topic topic, string key, EndpointEntry? entry)
    {
        if (topic.Set(key, entry))
        {
            Changed.Add(topic);
        }
    }

    /// <summary>Adds, replaces or removes an entry of a network.</summary>
    public void Set(string networkId, string key, EndpointEntry? entry) => Set(_networks, networkId, name: networkId, key, entry);

    /// <summary>Adds, replaces or removes the entry of a routed task, for the routers and for its node.</summary>
    /// <returns>Whether the node has got its first such task, or lost its last.</returns>
    public bool SetRouted(string nodeId, string key, EndpointEntry? entry)
    {
        Topic? before = RoutedOn(nodeId);
        Set(Routes, key, entry);
        Set(_routedOnNode, nodeId, EndpointTopics.Routes, key, entry);
        return RoutedOn(nodeId) != before;
    }

    private void Set(Dictionary<string, Topic> topics, string id, string name, string key, EndpointEntry? entry)
    {
        Topic topic = topics.GetValueOrDefault(id) ?? (topics[id] = new(name));
        Set(topic, key, entry);
        if (topic.Count == 0)
        {
            topics.Remove(id);
        }
    }
}
