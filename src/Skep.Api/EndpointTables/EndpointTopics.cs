using Google.Protobuf;
using Skep.V1;

namespace Skep.Api;

/// <summary>The parts of the endpoint table that a node keeps from one call to the next. A network's topic is named by its ID.</summary>
public static class EndpointTopics
{
    public const string Nodes = "nodes", Encryption = "encryption", Ports = "ports", Routes = "routes";

    /// <summary>The entries of a node's table that a complete update keeps as they are.</summary>
    /// <param name="whole">All parts of the update, with the entries of their blocks.</param>
    public static List<EndpointEntry> KeptBy(EndpointUpdate whole, IEnumerable<EndpointEntry> table)
    {
        HashSet<string> topics = [.. whole.KeptTopics];
        HashSet<string> changed = [.. whole.Removed, .. whole.Put.Select(static entry => entry.Key)];
        return [.. table.Where(entry => topics.Contains(TopicOf(entry)) && !changed.Contains(entry.Key))];
    }

    /// <summary>Updates the digests of a node's topics with a message.</summary>
    public static void UpdateDigests(IDictionary<string, ByteString> digests, EndpointUpdate message)
    {
        if (message.Complete)
        {
            digests.Clear();
        }
        foreach ((string topic, ByteString digest) in message.Digests)
        {
            digests.Remove(topic);
            if (!digest.IsEmpty)
            {
                digests.Add(topic, digest);
            }
        }
    }

    private static string TopicOf(EndpointEntry entry) => entry switch
    {
        { Node: not null } => Nodes,
        { Encryption: not null } => Encryption,
        { Port: not null } or { PortNode: not null } => Ports,
        { Routes: not null } or { RouteTask: not null } => Routes,
        _ => entry.Task?.NetworkId ?? entry.Service?.NetworkId ?? entry.Network?.NetworkId ?? "",
    };
}
