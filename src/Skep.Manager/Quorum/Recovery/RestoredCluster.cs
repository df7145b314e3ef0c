using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Identity.Certificates;
using Skep.Identity.Tokens;
using Skep.Manager.Certificates;

namespace Skep.Manager.Recovery;

/// <summary>The cluster state that a new manager restores from a backup.</summary>
/// <param name="Content">All objects; the new manager's log starts with them.</param>
/// <param name="Root">Its root CA, which can sign.</param>
/// <param name="NodeId">The new manager's node.</param>
/// <param name="Dropped">Nodes that are no longer in the cluster.</param>
/// <param name="Kept">How many nodes can rejoin with their certificates.</param>
/// <param name="OrphanedTasks">Tasks that no node will report on again.</param>
public sealed record RestoredCluster(
    Snapshot Content, Cluster Cluster, RootCa Root, string NodeId, IReadOnlyList<Node> Dropped, int Kept, int OrphanedTasks)
{
    /// <summary>The same cluster: its id, CA, tokens and workers; the old managers' nodes are dropped.</summary>
    /// <param name="content">The backup's objects; modified in place.</param>
    /// <param name="index">The store version of the backup.</param>
    /// <param name="nodeId">The new manager's node.</param>
    /// <exception cref="InvalidDataException">The backup lacks what a cluster needs.</exception>
    public static RestoredCluster Same(Snapshot content, ulong index, string nodeId, DateTimeOffset now)
    {
        Cluster cluster = Find(content);
        RootCa root = SigningRoot(cluster);
        StoreSnapshot store = content.Store;
        List<Node> dropped = [.. store.Nodes.Where(
            static n => n.Role == NodeRole.Manager || n.Spec?.DesiredRole == NodeRole.Manager || n.ManagerStatus is not null)];
        foreach (Node node in dropped)
        {
            NodeBlacklist.Add(cluster, node, now);
            store.Nodes.Remove(node);
        }
        HashSet<string> gone = [.. dropped.Select(static n => n.Id)];
        int givenUp = 0;
        for (int i = 0; i < store.Tasks.Count; i++)
        {
            if (gone.Contains(store.Tasks[i].NodeId) && LostManagers.IsActive(store.Tasks[i]))
            {
                store.Tasks[i] = LostManagers.Orphaned(store.Tasks[i], now);
                Stamp(store.Tasks[i].Meta ??= new(), index, now);
                givenUp++;
            }
        }
        RestoredVolumes.Reset(store, isClone: false, dropped, now);
        int kept = store.Nodes.Count;
        AddManager(content, cluster, nodeId, index, now);
        return new RestoredCluster(content, cluster, root, nodeId, dropped, kept, givenUp);
    }

    /// <summary>
    /// A new cluster with the same services, networks, secrets and configs. Its id, CA and tokens are new, and the manager is its only
    /// node.
    /// </summary>
    /// <inheritdoc cref="Same"/>
    /// <param name="content">The backup's objects; modified in place.</param>
    /// <param name="index">The store version of the backup.</param>
    /// <param name="nodeId">The new manager's node.</param>
    /// <param name="time">The current time; the CA is valid from then.</param>
    /// <param name="suspendSideEffects">Keeps the new cluster from acting in the original's name.</param>
    public static RestoredCluster AsNew(
        Snapshot content, ulong index, string nodeId, TimeProvider time, Action<StoreSnapshot> suspendSideEffects)
    {
        Cluster cluster = Find(content);
        var root = RootCa.Create(time);
        StoreSnapshot store = content.Store;
        List<Node> dropped = [.. store.Nodes];
        int givenUp = store.Tasks.Count(LostManagers.IsActive);
        store.Nodes.Clear();
        suspendSideEffects(store);
        RestoredVolumes.Reset(store, isClone: true, formerManagers: [], time.GetUtcNow());
        cluster.Id = Ids.New();
        cluster.BlacklistedCertificates.Clear();
        cluster.RootCa = new RootCA
        {
            CaKey = ByteString.CopyFrom(root.SigningKeyPem),
            CaCert = ByteString.CopyFrom(root.BundlePem),
            CaCertHash = root.DigestText,
            JoinTokens = new JoinTokens
            {
                Worker = JoinToken.Generate(root, cluster.Fips).ToString(),
                Manager = JoinToken.Generate(root, cluster.Fips).ToString(),
            },
            LastForcedRotation = cluster.RootCa?.LastForcedRotation ?? 0,
        };

        // Engines of the old cluster must not be able to decrypt the new cluster's traffic.
        cluster.NetworkBootstrapKeys.Clear();
        NetworkKeys.Fill(cluster);
        AddManager(content, cluster, nodeId, index, time.GetUtcNow());
        return new RestoredCluster(content, cluster, root, nodeId, dropped, 0, givenUp);
    }

    private static Cluster Find(Snapshot content)
    {
        return content.Store?.Clusters.FirstOrDefault(static c => c.Spec?.Annotations?.Name == ClusterObject.Name)
            ?? throw new InvalidDataException("the backup contains no cluster object; take another backup");
    }

    private static RootCa SigningRoot(Cluster cluster)
    {
        RootCa root;
        try
        {
            root = ClusterObject.SigningRoot(cluster.RootCa ?? new());
        }
        catch (CertificateException e)
        {
            throw new InvalidDataException(
                $"the backup's root CA cannot be used: {e.Message}; restore it as a new cluster with --restore-as-new", e);
        }
        return root.CanSign
            ? root
            : throw new InvalidDataException(
                "the backup contains no root CA key, so no manager certificate can be signed; restore it as a new cluster "
                + "with --restore-as-new");
    }

    private static void AddManager(Snapshot content, Cluster cluster, string nodeId, ulong index, DateTimeOffset now)
    {
        Node manager = FirstCluster.CreateManager(nodeId, new() { VxlanUdpPort = cluster.VXLANUDPPort });
        manager.Meta = new() { CreatedAt = Timestamp.FromDateTimeOffset(now) };
        Stamp(manager.Meta, index, now);
        content.Store.Nodes.Add(manager);
        Stamp(cluster.Meta ??= new(), index, now);
    }

    private static void Stamp(Meta meta, ulong index, DateTimeOffset now)
    {
        meta.Version = new Docker.Swarmkit.V1.Version { Index = index };
        meta.UpdatedAt = Timestamp.FromDateTimeOffset(now);
    }
}
