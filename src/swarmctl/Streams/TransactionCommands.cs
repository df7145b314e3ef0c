using System.CommandLine;
using System.Text.Json;
using Skep.Kafka;
using Skep.Kafka.Client;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Streams;

/// <summary><c>streams transaction ls|describe|abort</c>.</summary>
internal static class TransactionCommands
{
    private const int MaxDescribedAtOnce = 1_000;
    private const string Ongoing = "Ongoing";
    private static readonly Argument<string[]> Id = CommandFactory.Words("TRANSACTIONAL_ID");
    private static readonly Option<bool> IncludeIdle = new("--all") { Description = "Include ids without a transaction in progress" };

    public static Command All() => CommandFactory.Group(
        "transaction", "List, describe and abort transactions",
        StreamsRun.Command("abort", "Abort an open transaction, and fence its producer", AbortAsync, Id),
        StreamsRun.Command("describe", "Show a transaction's state, producer and partitions", DescribeAsync, Id),
        StreamsRun.Command("ls", "List the transactions in progress", ListAsync, IncludeIdle));

    private static async Task ListAsync(StreamsRun run, CancellationToken ct)
    {
        var request = new ListTransactionsRequest
        {
            StateFilters = run.Flags.GetValue(IncludeIdle) ? [] : [Ongoing, "PrepareCommit", "PrepareAbort"],
        };
        var found = new SortedDictionary<string, DescribedTransaction>(StringComparer.Ordinal);
        foreach (MetadataBroker broker in (await run.Kafka.MetadataAsync([], ct)).Brokers)
        {
            ListTransactionsResponse listed = await run.Kafka.SendAsync<ListTransactionsResponse>(broker.NodeId, request, version: 0, ct);
            Check(listed.ErrorCode, $"broker {broker.NodeId}");
            foreach (string[] ids in listed.Transactions.Select(static t => t.TransactionalId).Chunk(MaxDescribedAtOnce))
            {
                DescribedTransaction[] described = await ReadAsync(run, broker.NodeId, ids, ct);
                foreach (DescribedTransaction one in described.Where(static t => t.ErrorCode != KafkaError.TransactionalIdNotFound))
                {
                    Check(one.ErrorCode, one.TransactionalId);
                    found[one.TransactionalId] = one;
                }
            }
        }
        if (run.Json)
        {
            run.WriteJsonList(found.Values, Write);
            return;
        }
        TabText table = TabText.ForList().Header("ID", "State", "Age", "Timeout", "Partitions");
        foreach (DescribedTransaction t in found.Values)
        {
            table.Line($"{t.TransactionalId}\t{t.State}\t{Age(run, t)}\t{Seconds(t.TimeoutMs)}\t{Partitions(t).Count()}");
        }
        run.Output.Write(table);
    }

    private static async Task DescribeAsync(StreamsRun run, CancellationToken ct)
    {
        (_, DescribedTransaction t) = await FindAsync(run, ct);
        if (run.Json)
        {
            run.WriteJsonObject(w => Write(w, t));
            return;
        }
        run.Output.WriteLine($"""
            ID:          {t.TransactionalId}
            State:       {t.State}
            Producer:    {t.ProducerId}, epoch {t.ProducerEpoch}
            Age:         {Age(run, t)}
            Timeout:     {Seconds(t.TimeoutMs)}
            Partitions:  {string.Join(", ", Partitions(t).Select(static p => $"{p.Topic}-{p.Index}").DefaultIfEmpty("-"))}
            """);
    }

    // As Kafka's own tool does: a new producer with the same id aborts its predecessor's transaction.
    private static async Task AbortAsync(StreamsRun run, CancellationToken ct)
    {
        (int coordinator, DescribedTransaction t) = await FindAsync(run, ct);
        if (t.State != Ongoing)
        {
            throw new UserException($"{t.TransactionalId} has no open transaction: its state is {t.State}");
        }
        var fence = new InitProducerIdRequest { TransactionalId = t.TransactionalId, TransactionTimeoutMs = t.TimeoutMs };
        InitProducerIdResponse response = await run.Kafka.SendAsync<InitProducerIdResponse>(coordinator, fence, version: 4, ct);
        Check(response.ErrorCode, t.TransactionalId);
        if (run.Json)
        {
            run.WriteJsonObject(w => w.WriteString("id", t.TransactionalId));
            return;
        }
        run.Output.WriteLine(t.TransactionalId);
    }

    private static async Task<(int Coordinator, DescribedTransaction Transaction)> FindAsync(StreamsRun run, CancellationToken ct)
    {
        const sbyte OfTransaction = 1;
        string id = run.Words(Id, 1, 1, "TRANSACTIONAL_ID")[0];
        await run.Kafka.MetadataAsync([], ct);
        FindCoordinatorResponse found = await run.Kafka.SendAsync<FindCoordinatorResponse>(
            new FindCoordinatorRequest { Key = id, KeyType = OfTransaction }, version: 2, ct);
        Check(found.ErrorCode, id, found.ErrorMessage);
        DescribedTransaction transaction = (await ReadAsync(run, found.NodeId, [id], ct))[0];
        Check(transaction.ErrorCode, id);
        return (found.NodeId, transaction);
    }

    private static async Task<DescribedTransaction[]> ReadAsync(StreamsRun run, int coordinator, string[] ids, CancellationToken ct) =>
        (await run.Kafka.SendAsync<DescribeTransactionsResponse>(
            coordinator, new DescribeTransactionsRequest { TransactionalIds = ids }, version: 0, ct)).Transactions;

    private static void Check(short error, string subject, string? message = null) => KafkaErrors.ThrowIfError(
        error,
        error switch
        {
            KafkaError.TransactionalIdNotFound => "there is no such transactional id: see swarmctl streams transaction ls --all",
            KafkaError.TransactionalIdAuthorizationFailed =>
                "not authorized to access this id: log in with --user, or grant access with swarmctl streams allow … --transactional-id",
            KafkaError.ConcurrentTransactions =>
                "a partition has not stored the transaction's marker yet: see swarmctl streams transaction describe",
            KafkaError.CoordinatorLoadInProgress or KafkaError.CoordinatorNotAvailable or KafkaError.NotCoordinator =>
                message ?? "the transaction coordinator is not available: see swarmctl cluster status",
            _ => message,
        },
        subject);

    private static void Write(Utf8JsonWriter w, DescribedTransaction t)
    {
        w.WriteString("id", t.TransactionalId);
        w.WriteString("state", t.State);
        w.WriteNumber("producer_id", t.ProducerId);
        w.WriteNumber("producer_epoch", t.ProducerEpoch);
        w.WriteNumber("timeout_ms", t.TimeoutMs);
        if (t.StartTimeMs >= 0)
        {
            w.WriteString("started_at", DateTimeOffset.FromUnixTimeMilliseconds(t.StartTimeMs).UtcDateTime);
        }
        w.WriteStartArray("partitions");
        foreach ((string topic, int index) in Partitions(t))
        {
            w.WriteStartObject();
            w.WriteString("topic", topic);
            w.WriteNumber("partition", index);
            w.WriteEndObject();
        }
        w.WriteEndArray();
    }

    private static IEnumerable<(string Topic, int Index)> Partitions(DescribedTransaction transaction) =>
        transaction.Topics.SelectMany(static t => t.Partitions.Select(i => (t.Name, i)));

    private static string Age(StreamsRun run, DescribedTransaction t) =>
        t.StartTimeMs < 0 ? "-" : Seconds(Math.Max(0, run.Around.Time.GetUtcNow().ToUnixTimeMilliseconds() - t.StartTimeMs));

    private static string Seconds(long ms) => $"{ms / 1000}s";
}
