using System.Collections.Concurrent;
using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Store.Tables;

/// <summary>
/// What the authorization of every call needs from the store. It is updated with each commit and read without the store's lock, so that
/// heartbeats do not wait for transactions.
/// </summary>
public sealed class MembershipIndex
{
    private readonly ConcurrentDictionary<string, NodeRole> _roles = new(StringComparer.Ordinal);
    private volatile Cluster? _cluster;

    internal MembershipIndex()
    {
    }

    /// <summary>The cluster object; null before the first manager has written it.</summary>
    public Cluster? Cluster => _cluster;

    /// <summary>The role of a node; null if there is no such node.</summary>
    public NodeRole? RoleOf(string nodeId) => _roles.TryGetValue(nodeId, out NodeRole role) ? role : null;

    /// <summary>
    /// Whether a node's manager certificate has lost its permissions. The blacklist lacks a manager that joined after a restored backup, or
    /// that 0.2.0 removed long ago, and such a manager can renew its certificate itself.
    /// </summary>
    /// <param name="isLeader">Whether this is the leader's store. A follower's may not have a new manager yet.</param>
    public bool IsFormerManager(string nodeId, bool isLeader) =>
        RoleOf(nodeId) is { } role ? role == NodeRole.Worker : isLeader && _cluster is not null;

    internal void Note(IStoreObject changed, bool isRemoved)
    {
        switch (changed)
        {
            case Cluster cluster:
                _cluster = isRemoved ? null : cluster;
                break;
            case Node node when isRemoved:
                _roles.TryRemove(node.Id, out _);
                break;
            case Node node:
                _roles[node.Id] = node.Role;
                break;
            default:
                break;
        }
    }
}
