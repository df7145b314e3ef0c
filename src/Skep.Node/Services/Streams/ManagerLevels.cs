using Skep.Api;
using Skep.Manager;
using Skep.Store;
using Skep.Store.Durability;
using Skep.Store.Members;
using Skep.Streams.Metadata;
using SwarmNode = Docker.Swarmkit.V1.Node;

namespace Skep.Node.Services.Streams;

/// <summary>Reads the managers' feature levels of streams from their nodes' labels.</summary>
internal sealed class ManagerLevels(DurableStore store)
{
    private string[] _nodes = [];
    private bool _isFinalized;

    /// <summary>The lowest level of any manager, or of one that a downgrade could bring back; null while one is unknown.</summary>
    public int? Lowest()
    {
        MembersView members = store.Members.View;
        if (_nodes.Length != members.Members.Count || !_nodes.All(n => members.OfNode(n) is not null))
        {
            _nodes = [.. store.Store.Read(static v => v.List<SwarmNode>().Select(static n => n.Id).ToArray())
                .Where(n => members.OfNode(n) is not null)];
        }

        int?[] levels = store.Store.Read(v => Array.ConvertAll(_nodes, n => LevelOf(v.Get<SwarmNode>(n))));
        _isFinalized = _isFinalized || store.Store.Read(static v => FinalizedRelease.Has(v, Feature.StreamsLevel4));
        int highest = _isFinalized ? StreamsLevel.Supported : StreamsLevel.Third;
        return levels.Length < members.Members.Count || levels.Contains(null) ? null : levels.Append(highest).Min();
    }

    private static int? LevelOf(SwarmNode? node) => node?.Description is not { } description ? null
        : int.TryParse(description.Engine?.Labels.GetValueOrDefault(StreamsLabel.Level), out int level) ? level
        : StreamsLevel.First;
}
