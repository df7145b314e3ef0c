using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Store.Members;
using Skep.Store.Transactions;
using RaftMember = Skep.Raft.RaftMember;

namespace Skep.Store.Groups;

/// <summary>
/// The store's record that a service's group has started, with its initial members. They all start with the same list, so they form one
/// group whenever each reads the record. Release 0.1.0 stores and replicates this kind of object too.
/// </summary>
internal static class GroupBootstrap
{
    private const string Kind = "skep.group";

    public static bool IsRecord(StoreChange change) => change.Object is Resource { Kind: Kind };

    /// <summary>The initial members; null if the group has not started.</summary>
    public static IReadOnlyList<RaftMember>? Of(ulong groupId, IStoreView view) =>
        view.Get<Resource>(Id(groupId))?.Annotations.Labels.OrderBy(static l => l.Key, StringComparer.Ordinal)
            .Select(static l => new RaftMember(ulong.Parse(l.Key, NumberStyles.HexNumber, CultureInfo.InvariantCulture), l.Value)).ToList();

    /// <summary>Records the initial members, unless they are already recorded.</summary>
    public static void Note(ulong groupId, IEnumerable<ClusterMember> founders, WriteTransaction tx)
    {
        if (tx.Get<Resource>(Id(groupId)) is not null)
        {
            return;
        }
        var note = new Resource { Id = Id(groupId), Kind = Kind, Annotations = new() { Name = Id(groupId) } };
        foreach (ClusterMember founder in founders)
        {
            note.Annotations.Labels.Add(founder.Id.ToString("x16", CultureInfo.InvariantCulture), founder.Address);
        }
        tx.Create(note);
    }

    private static string Id(ulong groupId) => string.Create(CultureInfo.InvariantCulture, $"{Kind}.{groupId}");
}
