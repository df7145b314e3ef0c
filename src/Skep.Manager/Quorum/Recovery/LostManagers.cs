using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Manager.Certificates;
using Skep.Store;
using Skep.Store.Members;

namespace Skep.Manager.Recovery;

/// <summary>
/// Removes the nodes of managers that a recovery dropped. Their certificates are revoked; they are not just demoted, because one that
/// returned with its old log would act for the old group.
/// </summary>
public static class LostManagers
{
    /// <summary>The nodes that were managers and no longer are.</summary>
    /// <param name="isMember">Whether a node is currently a member of the managers' group.</param>
    /// <param name="ownNodeId">The surviving manager.</param>
    public static IEnumerable<Node> Among(IEnumerable<Node> nodes, Func<string, bool> isMember, string ownNodeId) =>
        nodes.Where(n => n.Id != ownNodeId && (n.Role == NodeRole.Manager || n.ManagerStatus is not null) && !isMember(n.Id));

    /// <summary>Removes the nodes of the dropped members, and resets the volumes' records as a restore does. Idempotent.</summary>
    /// <param name="store">The surviving manager's store; it must be the leader.</param>
    /// <param name="view">The group as that manager sees it.</param>
    /// <param name="givenUp">The members that were dropped.</param>
    /// <returns>The removed nodes; none if a dropped member is still in the group, because then the recovery did not happen.</returns>
    public static async Task<IReadOnlyList<Node>> DropAsync(
        ClusterStore store, MembersView view, string ownNodeId, IReadOnlyCollection<ulong> givenUp, TimeProvider time, CancellationToken ct)
    {
        if (givenUp.Any(id => view.Find(id) is not null))
        {
            return [];
        }
        List<Node> lost = store.Read(v => Among(v.List<Node>(), id => view.OfNode(id) is not null, ownNodeId)
            .Concat(v.List<Node>().Where(n => n.Id != ownNodeId && view.OfNode(n.Id) is null && givenUp.Any(g => MemberIds.IsOf(g, n.Id))))
            .DistinctBy(static n => n.Id).ToList());
        if (lost.Count > 0)
        {
            await RestoredVolumes.ResetAsync(store, lost, time.GetUtcNow(), ct);
        }
        foreach (Node node in lost)
        {
            // Tasks first: after the node is removed, tasks left behind by a crash in between could not be found.
            await OrphanTasksAsync(store, node.Id, time, ct);
            await store.UpdateAsync(
                tx =>
                {
                    if (tx.Get<Node>(node.Id) is { } stored && ClusterObject.Find(tx)?.Clone() is { } cluster)
                    {
                        NodeBlacklist.Add(cluster, stored, time.GetUtcNow());
                        tx.Update(cluster);
                        tx.Remove<Node>(stored.Id);
                    }
                },
                ct);
        }
        return lost;
    }

    private static Task OrphanTasksAsync(ClusterStore store, string nodeId, TimeProvider time, CancellationToken ct) =>
        store.BatchAsync(
            store.Read(v => v.TasksByNode(nodeId).Where(IsActive).Select(static t => t.Id).ToList()),
            (tx, id) =>
            {
                if (tx.Get<SwarmTask>(id) is { } stored && IsActive(stored))
                {
                    tx.Update(Orphaned(stored, time.GetUtcNow()));
                }
            },
            ct);

    /// <summary>Whether a task may still be running.</summary>
    internal static bool IsActive(SwarmTask task) => (task.Status?.State ?? TaskState.New) < TaskState.Complete;

    /// <summary>The task as orphaned: no node will report on it again.</summary>
    internal static SwarmTask Orphaned(SwarmTask stored, DateTimeOffset now)
    {
        SwarmTask task = stored.Clone();
        task.Status = new()
        {
            State = TaskState.Orphaned,
            Timestamp = Timestamp.FromDateTimeOffset(now),
            Message = "its node was removed when the managers were recovered",
        };
        return task;
    }
}
