using Skep.Kafka;
using Skep.V1;
using Command = Skep.V1.TransactionCommand.CommandOneofCase;

namespace Skep.Streams.Transactions;

/// <summary>The result of a command.</summary>
/// <param name="Table">The table after it.</param>
/// <param name="Error">Kafka's error code. A command that fails changes nothing.</param>
internal sealed record TransactionOutcome(TransactionTable Table, short Error = 0)
{
    /// <summary>The offsets that the command commits.</summary>
    public IReadOnlyList<OffsetCommits> Offsets { get; init; } = [];
}

/// <summary>How commands change transactions. It is pure: every manager applies the same commands.</summary>
/// <remarks>
/// Kafka's requests do not say which of a producer's transactions they belong to, so a delayed EndTxn could end the next one. Each command
/// therefore has the log index of the last response on the client's connection, which proves that the request was sent after that entry.
/// A request that may predate the state it would change gets a retriable error. A live client repeats it, with the index of that
/// response; on an abandoned connection nobody does. In version 2 (KIP-890), each end raises the epoch, so a late request has an old one.
/// </remarks>
internal static class TransactionRules
{
    /// <summary>No client gets this epoch, so the one before it can always be fenced.</summary>
    public const int FinalEpoch = short.MaxValue;

    /// <summary>Clients retry after this error without changing the connection.</summary>
    public const short MayBeLate = KafkaError.CoordinatorLoadInProgress;

    public static TransactionOutcome Apply(TransactionTable table, TransactionCommand command, long index)
    {
        TransactionalProducer? entry = table.Find(command.Id)?.Clone();
        if (entry is null && (command.Init is null || table.All.Count >= TransactionLimits.MaxIds))
        {
            return new(table, command.Init is null ? KafkaError.InvalidProducerIdMapping : KafkaError.PolicyViolation);
        }

        entry ??= new TransactionalProducer { Id = command.Id };
        if (command.HasExpire)
        {
            return new(entry is { Open: null, Decided: null } && entry.UpdatedMs == command.Expire ? table.Without(entry.Id) : table);
        }

        if (entry.Decided?.Number == command.Delivered)
        {
            // The next transaction could not write until now, so the wait does not count toward its timeout.
            entry.Decided = null;
            entry.Open?.StartMs = command.TimeMs;
        }

        OpenTransaction? open = entry.Open;
        entry.UpdatedMs = command.TimeMs;
        short error = command.CommandCase switch
        {
            Command.Init => Init(entry, command),
            Command.TimedOut => open?.Number == command.TimedOut ? TimeOut(entry) : KafkaError.InvalidTxnState,
            Command.End when command.IsVersion2 => EndAndRaiseEpoch(entry, command),
            Command.Add or Command.Offsets or Command.End when CheckProducer(entry, command.Producer) is not 0 and var wrong => wrong,
            Command.Add or Command.Offsets
                when table.Active.Count >= TransactionLimits.MaxActive && !table.Active.ContainsKey(entry.Id) =>
                KafkaError.ConcurrentTransactions,
            Command.Add => Add(entry, command, index),
            Command.Offsets => AddOffsets(entry, command, index),
            Command.End => End(entry, command, index),
            _ => 0,
        };
        bool hasCommitted = command.End && open is not null && entry.Open is null;
        return error != 0 ? new(table, error) : new(table.With(entry)) { Offsets = hasCommitted ? open!.Groups : [] };
    }

    /// <summary>Whether a command that raises the epoch needs an unused producer id.</summary>
    public static bool NeedsProducerId(TransactionalProducer? entry) => entry?.Producer is null or { Epoch: >= FinalEpoch - 1 };

    /// <summary>The error for a producer's first batch in a partition; 0 if it belongs to the open transaction.</summary>
    public static short Verify(TransactionalProducer? entry, TransactionalWrite write) =>
        entry is null ? KafkaError.InvalidProducerIdMapping
        : CheckProducer(entry, write.Producer) is not 0 and var error ? error
        : entry.Open?.Partitions.Contains(write.Partition) == true ? (short)0
        : KafkaError.InvalidTxnState;

    private static short CheckProducer(TransactionalProducer entry, ProducerEpoch stated) =>
        stated.Id != entry.Producer.Id ? KafkaError.InvalidProducerIdMapping
        : stated.Epoch != entry.Producer.Epoch || stated.Epoch == FinalEpoch ? KafkaError.ProducerFenced
        : (short)0;

    private static short Init(TransactionalProducer entry, TransactionCommand command)
    {
        if (entry.Producer is not null && command.Producer is { } stated && !stated.Equals(entry.Producer))
        {
            return stated.Equals(entry.Previous) ? (short)0 : KafkaError.ProducerFenced;
        }

        bool needsId = NeedsProducerId(entry);
        if ((needsId && !command.Init.HasUnusedProducerId) || (entry.Producer is not null && Fence(entry) != 0))
        {
            return KafkaError.ConcurrentTransactions;
        }

        if (needsId)
        {
            entry.Producer = new ProducerEpoch { Id = command.Init.UnusedProducerId };
        }

        (entry.Previous, entry.TimeoutMs, entry.EndIndex, entry.OffsetsIndex) = (command.Producer, command.Init.TimeoutMs, 0, 0);
        entry.ClearWasCommitted();
        return 0;
    }

    // The abort markers have the new epoch, so the partitions reject the old one too.
    private static short Fence(TransactionalProducer entry)
    {
        entry.Producer.Epoch = Math.Min(entry.Producer.Epoch + 1, FinalEpoch);
        (entry.Previous, entry.Ended) = (null, null);
        return entry.Open is null ? (short)0 : Decide(entry, isCommit: false);
    }

    // A producer of version 2 learns its next epoch when it aborts, and continues.
    private static short TimeOut(TransactionalProducer entry)
    {
        ProducerEpoch? ended = entry.Open.IsVersion2 ? entry.Producer.Clone() : null;
        short error = Fence(entry);
        entry.Ended = ended;
        return error;
    }

    private static short EndAndRaiseEpoch(TransactionalProducer entry, TransactionCommand command)
    {
        short error = command.Producer.Equals(entry.Ended) ? RepeatEnd(entry, command) : EndOnce(entry, command);
        if (error != 0 || entry.Producer.Epoch < FinalEpoch)
        {
            return error;
        }

        // The markers have the final epoch of the old id.
        entry.Producer = new ProducerEpoch { Id = command.UnusedProducerId };
        return command.HasUnusedProducerId ? (short)0 : KafkaError.ConcurrentTransactions;
    }

    private static short RepeatEnd(TransactionalProducer entry, TransactionCommand command)
    {
        if (entry.WasCommitted == command.End)
        {
            return 0;
        }

        return command.End ? KafkaError.TransactionAbortable : KafkaError.InvalidTxnState;
    }

    private static short EndOnce(TransactionalProducer entry, TransactionCommand command)
    {
        if (CheckProducer(entry, command.Producer) is not 0 and var wrong)
        {
            return wrong;
        }

        // A producer whose first batch has failed cannot know whether it has begun a transaction, so it may always abort.
        if (entry.Open is null && command.End)
        {
            return KafkaError.InvalidTxnState;
        }

        entry.Producer.Epoch++;
        (entry.Ended, entry.Previous, entry.WasCommitted, entry.EndIndex, entry.OffsetsIndex) = (command.Producer, null, false, 0, 0);
        return entry.Open is null ? (short)0 : Decide(entry, command.End);
    }

    private static OpenTransaction Open(TransactionalProducer entry, TransactionCommand command, long index) =>
        entry.Open ??= new OpenTransaction { Number = index, StartMs = command.TimeMs, IsVersion2 = command.IsVersion2 };

    private static short Add(TransactionalProducer entry, TransactionCommand command, long index)
    {
        if (command.SeenIndex < entry.EndIndex && !command.IsVersion2)
        {
            return MayBeLate;
        }

        OpenTransaction open = Open(entry, command, index);
        open.Partitions.AddRange([.. command.Add.Partitions.Except(open.Partitions)]);
        open.Groups.AddRange(
            [.. command.Add.Groups.Except(open.Groups.Select(static g => g.Group)).Select(static g => new OffsetCommits { Group = g })]);
        return open.CalculateSize() > TransactionLimits.MaxStateBytes ? KafkaError.PolicyViolation : (short)0;
    }

    private static short AddOffsets(TransactionalProducer entry, TransactionCommand command, long index)
    {
        if (command.IsVersion2 && !Open(entry, command, index).Groups.Any(g => g.Group == command.Offsets.Group))
        {
            entry.Open.Groups.Add(new OffsetCommits { Group = command.Offsets.Group });
        }

        if (entry.Open?.Groups.FirstOrDefault(g => g.Group == command.Offsets.Group) is not { } group)
        {
            return KafkaError.InvalidTxnState;
        }

        // These requests have a connection of their own, which has not seen the transaction begin.
        if (command.SeenIndex < entry.OffsetsIndex)
        {
            return MayBeLate;
        }

        CommittedOffset[] latest = [.. group.Offsets.Concat(command.Offsets.Offsets).Reverse().DistinctBy(static o => (o.Topic, o.Index))];
        group.Offsets.Clear();
        group.Offsets.AddRange(latest);
        entry.OffsetsIndex = index;
        return entry.Open.CalculateSize() > TransactionLimits.MaxStateBytes ? KafkaError.InvalidCommitOffsetSize : (short)0;
    }

    private static short End(TransactionalProducer entry, TransactionCommand command, long index)
    {
        if (entry.Open is not { } open)
        {
            bool isRepeated = entry.HasWasCommitted && entry.WasCommitted == command.End;
            return isRepeated ? (short)0 : KafkaError.InvalidTxnState;
        }

        if (command.SeenIndex < open.Number)
        {
            return MayBeLate;
        }

        if (!command.End && open.Groups.Count > 0)
        {
            // The producer may be aborting because a TxnOffsetCommit is still in flight.
            entry.OffsetsIndex = index;
        }

        entry.EndIndex = index;
        return Decide(entry, command.End);
    }

    private static short Decide(TransactionalProducer entry, bool isCommit)
    {
        // A partition must get the markers of one producer in order.
        if (entry.Decided is not null)
        {
            return KafkaError.ConcurrentTransactions;
        }

        entry.Decided = entry.Open.Partitions.Count == 0 ? null : new DecidedTransaction
        {
            Number = entry.Open.Number,
            StartMs = entry.Open.StartMs,
            Partitions = { entry.Open.Partitions },
            Producer = entry.Producer.Clone(),
            IsCommit = isCommit,
            DecidedMs = entry.UpdatedMs,
        };
        (entry.Open, entry.WasCommitted) = (null, isCommit);
        return 0;
    }
}
