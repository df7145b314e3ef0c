using System.Collections.Immutable;
using Skep.V1;

namespace Skep.Streams.Transactions;

/// <summary>All transactional ids. Neither the table nor the messages in it are ever modified.</summary>
/// <param name="Active">Those with a transaction that is open or awaits its markers.</param>
internal sealed record TransactionTable(
    ImmutableSortedDictionary<string, TransactionalProducer> All, ImmutableSortedDictionary<string, TransactionalProducer> Active)
{
    private static readonly ImmutableSortedDictionary<string, TransactionalProducer> None =
        ImmutableSortedDictionary.Create<string, TransactionalProducer>(StringComparer.Ordinal);

    public static TransactionTable Empty { get; } = new(None, None);

    public TransactionalProducer? Find(string id) => All.GetValueOrDefault(id);

    public TransactionTable With(TransactionalProducer entry) => new(
        All.SetItem(entry.Id, entry), entry is { Open: null, Decided: null } ? Active.Remove(entry.Id) : Active.SetItem(entry.Id, entry));

    public TransactionTable Without(string id) => new(All.Remove(id), Active.Remove(id));

    /// <summary>The offsets of a group that open transactions may still commit.</summary>
    public IEnumerable<CommittedOffset> PendingOffsets(string group) =>
        Active.Values.SelectMany(static e => e.Open?.Groups ?? []).Where(g => g.Group == group).SelectMany(static g => g.Offsets);

    /// <summary>Whether a transaction of the producer includes the partition, so that a marker will follow the write.</summary>
    public bool WillMark(TransactionalWrite write) => Active.Values.Any(e =>
        (e.Producer.Id == write.Producer.Id && e.Open?.Partitions.Contains(write.Partition) == true)
        || (e.Decided?.Producer.Id == write.Producer.Id && e.Decided.Partitions.Contains(write.Partition)));
}
