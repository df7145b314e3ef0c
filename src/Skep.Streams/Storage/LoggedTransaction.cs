using Skep.Kafka;

namespace Skep.Streams.Storage;

/// <summary>A transaction in one partition.</summary>
/// <param name="Timestamp">The time of its first batch.</param>
/// <param name="MarkerOffset">Where it ends; -1 while it is open.</param>
internal readonly record struct LoggedTransaction(long ProducerId, long FirstOffset, long Timestamp, long MarkerOffset = -1)
{
    public static void WriteAll(KafkaWriter writer, IReadOnlyCollection<LoggedTransaction> transactions)
    {
        writer.Int32(transactions.Count);
        foreach (LoggedTransaction transaction in transactions)
        {
            writer.Int64(transaction.ProducerId);
            writer.Int64(transaction.FirstOffset);
            writer.Int64(transaction.Timestamp);
            writer.Int64(transaction.MarkerOffset);
        }
    }

    public static LoggedTransaction[] ReadAll(ref KafkaReader reader)
    {
        var transactions = new LoggedTransaction[reader.Int32()];
        for (int i = 0; i < transactions.Length; i++)
        {
            transactions[i] = new LoggedTransaction(reader.Int64(), reader.Int64(), reader.Int64(), reader.Int64());
        }

        return transactions;
    }
}
