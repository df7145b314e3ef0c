using System.Collections.Immutable;
using Google.Protobuf;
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

    /// <summary>Removes a group's offsets for some partitions from the open transactions, so that no commit applies them.</summary>
    public TransactionTable WithoutPendingOffsets(OffsetCommits later)
    {
        HashSet<(ByteString, int)> partitions = [.. later.Offsets.Select(static o => (o.Topic, o.Index))];
        TransactionTable table = this;
        foreach (TransactionalProducer entry in Active.Values.Where(e => e.Open?.Groups.Any(g => g.Group == later.Group) == true))
        {
            TransactionalProducer changed = entry.Clone();
            OffsetCommits pending = changed.Open.Groups.First(g => g.Group == later.Group);
            CommittedOffset[] kept = [.. pending.Offsets.Where(o => !partitions.Contains((o.Topic, o.Index)))];
            pending.Offsets.Clear();
            pending.Offsets.AddRange(kept);
            table = table.With(changed);
        }

        return table;
    }

    /// <summary>For each write, whether a transaction of its producer includes the partition, so that a marker will follow.</summary>
    public IEnumerable<bool> WillMark(IReadOnlyList<TransactionalWrite> writes)
    {
        HashSet<long> producers = [.. writes.Select(static w => w.Producer.Id)];
        IEnumerable<(long, PartitionKey)> Of(ProducerEpoch? producer, IEnumerable<PartitionKey>? partitions) =>
            partitions is not null && producers.Contains(producer!.Id) ? partitions.Select(p => (producer.Id, p)) : [];
        HashSet<(long, PartitionKey)> marked =
            [.. Active.Values.SelectMany(e => Of(e.Producer, e.Open?.Partitions).Concat(Of(e.Decided?.Producer, e.Decided?.Partitions)))];
        return writes.Select(w => marked.Contains((w.Producer.Id, w.Partition)));
    }
}
