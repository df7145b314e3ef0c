using Google.Protobuf;
using Skep.Kafka;
using Skep.Streams.Groups;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Transactions;
using Skep.V1;

namespace Skep.Streams.Tests.Transactions;

public sealed class Transactions_by_the_coordinators_rules
{
    private static readonly PartitionKey Partition = new() { Topic = Wire.Bytes(new Guid(1, 0, 0, new byte[8])) };

    private TransactionTable _table = TransactionTable.Empty;
    private long _index;

    public Transactions_by_the_coordinators_rules() => Init(stated: null);

    private TransactionalProducer Entry => _table.Find("a")!;

    [Fact]
    public void A_producer_may_repeat_the_request_that_raised_its_epoch_until_another_one_starts()
    {
        ProducerEpoch first = Entry.Producer;

        Assert.Equal([0, 0], (short[])[Init(first), Init(first)]);
        Assert.Equal(new ProducerEpoch { Id = first.Id, Epoch = 1 }, Entry.Producer);

        ProducerEpoch second = Entry.Producer;
        Init(stated: null);
        Assert.Equal([KafkaError.ProducerFenced, KafkaError.ProducerFenced], (short[])[Init(first), Init(second)]);
    }

    [Fact]
    public void Exhausted_epochs_give_a_new_producer_id_and_the_markers_fence_the_old_one()
    {
        var last = new ProducerEpoch { Id = 7, Epoch = short.MaxValue - 1 };
        _table = _table.With(new TransactionalProducer(Entry) { Producer = last });
        Add();

        Assert.Equal([0, 0], (short[])[Init(last), Init(last)]);

        Assert.Equal(new ProducerEpoch { Id = 102 }, Entry.Producer);
        Assert.Equal(new ProducerEpoch { Id = 7, Epoch = short.MaxValue }, Entry.Decided.Producer);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_decision_may_be_repeated_but_not_reversed(bool commit)
    {
        Assert.Equal(KafkaError.InvalidTxnState, End(commit));
        Add();

        Assert.Equal([0, 0, KafkaError.InvalidTxnState], (short[])[End(commit), End(commit), End(!commit)]);
        Assert.Equal(commit, Entry.Decided.IsCommit);
    }

    [Fact]
    public void The_next_transaction_ends_only_after_the_markers_of_the_previous_one()
    {
        Add();
        End(commit: true);
        Add();
        TransactionalProducer before = Entry.Clone();

        short[] errors = [End(commit: false), Init(stated: null), Do(new() { TimedOut = Entry.Open.Number })];

        Assert.All(errors, static e => Assert.Equal(KafkaError.ConcurrentTransactions, e));
        Assert.Equal(before, Entry);
        Do(new() { Delivered = Entry.Decided.Number });
        Assert.Equal(0, End(commit: false));
    }

    [Fact]
    public void A_timeout_or_an_expiry_that_the_producer_has_overtaken_changes_nothing()
    {
        long idleSince = Entry.UpdatedMs;
        Add();
        long first = Entry.Open.Number;
        End(commit: true);
        Do(new() { Delivered = first });

        Do(new() { Expire = idleSince });
        Add();
        Do(new() { TimedOut = first });

        Assert.Equal(0, End(commit: true));
    }

    [Fact]
    public void An_id_expires_after_seven_idle_days()
    {
        Assert.Empty(TransactionExpiry.Of(_table, 6 * TimeSpan.MillisecondsPerDay));

        Do(new() { Expire = Assert.Single(TransactionExpiry.Of(_table, 8 * TimeSpan.MillisecondsPerDay)).UpdatedMs });

        Assert.Equal(KafkaError.InvalidProducerIdMapping, Do(new() { Producer = new(), End = true }));
    }

    [Fact]
    public void A_full_table_rejects_new_ids_and_expires_the_oldest_after_an_hour()
    {
        IEnumerable<TransactionalProducer> others =
            Enumerable.Range(1, TransactionLimits.MaxIds).Select(static i => new TransactionalProducer { Id = $"{i}", UpdatedMs = -i });
        _table = _table with { All = _table.All.Clear().AddRange(others.ToDictionary(static e => e.Id)) };

        Assert.Equal(KafkaError.PolicyViolation, Init(stated: null));
        Assert.Empty(TransactionExpiry.Of(_table, TimeSpan.MillisecondsPerMinute));
        Assert.Equal($"{TransactionLimits.MaxIds}", TransactionExpiry.Of(_table, TimeSpan.MillisecondsPerHour).First().Id);
    }

    [Fact]
    public void A_transaction_holds_ten_thousand_partitions_but_not_many_more()
    {
        Assert.Equal([0, KafkaError.PolicyViolation], (short[])[Add(10_000), Add(12_000)]);
        Assert.Equal(10_000, Entry.Open.Partitions.Count);
    }

    [Fact]
    public async Task A_snapshot_has_open_and_decided_transactions()
    {
        Add();
        End(commit: true);
        Add();
        GroupTable original = await RestoreAsync((stream, _) =>
        {
            new GroupCommand { Producer = Entry }.WriteDelimitedTo(stream);
            return Task.CompletedTask;
        });

        Assert.Equal(Entry, (await RestoreAsync(original.CaptureSnapshot())).Current.Transactions.Active["a"]);
    }

    [Fact]
    public async Task A_restore_from_a_backup_keeps_decisions_and_replaces_every_producer_id()
    {
        Add();
        End(commit: true);
        Add();
        TransactionalProducer before = Entry;
        (_, _, Func<Stream, CancellationToken, Task> write) = RestoredStreams.Groups(new StreamsBackup
        {
            Records = { new StreamsRecord { Partition = new PartitionInfo { Topic = Partition.Topic } } },
            Groups = { new GroupCommand { Producer = before } },
        })[1];

        _table = (await RestoreAsync(write)).Current.Transactions;

        Assert.Equal((before.Decided, null), (Entry.Decided, Entry.Open));
        Assert.Equal(KafkaError.ProducerFenced, Do(new() { Producer = before.Producer, End = true }));
        Assert.Equal(0, Init(stated: null));
        Assert.NotEqual(before.Producer.Id, Entry.Producer.Id);
    }

    private static async Task<GroupTable> RestoreAsync(Func<Stream, CancellationToken, Task> write)
    {
        using var snapshot = new MemoryStream();
        await write(snapshot, default);
        snapshot.Position = 0;
        var table = new GroupTable();
        await table.RestoreSnapshotAsync(index: 10, snapshot, default);
        return table;
    }

    private short Init(ProducerEpoch? stated) =>
        Do(new() { Producer = stated, Init = new() { TimeoutMs = 1_000, UnusedProducerId = 100 + _index } });

    private short Add(int partitions = 1) => Do(new()
    {
        Producer = Entry.Producer,
        Add = new() { Partitions = { Enumerable.Range(0, partitions).Select(static i => new PartitionKey(Partition) { Index = i }) } },
    });

    private short End(bool commit) => Do(new() { Producer = Entry.Producer, End = commit });

    private short Do(TransactionCommand command)
    {
        (command.Id, command.SeenIndex, command.TimeMs) = ("a", _index, _index);
        (_table, short error) = TransactionRules.Apply(_table, command, ++_index);
        return error;
    }
}
