using Skep.Kafka;
using Skep.Streams.Backups;
using Skep.Streams.Metadata;
using Skep.Streams.Tests.Brokers;
using Skep.V1;

namespace Skep.Streams.Tests.Cluster.Backups;

/// <summary>Backups and restores on the leading manager of a simulated cluster.</summary>
internal static class SimulatedBackups
{
    public static byte[] BackUp(this SimulatedCluster cluster, params string[] topics)
    {
        using var output = new MemoryStream();
        cluster.Finish(cluster.StartBackup(output, topics));
        return output.ToArray();
    }

    public static Task<List<string>> StartBackup(this SimulatedCluster cluster, Stream output, params string[] topics) =>
        Start(cluster, async backups => [.. (await backups.BackUpAsync(new() { Topics = { topics } }, output, default)).Warnings]);

    /// <summary>The topics of which a backup has records.</summary>
    public static List<string> BackedUpTopics(this SimulatedCluster cluster) =>
        cluster.Finish(Start(
            cluster, static async backups => [.. (await backups.BackUpAsync(new(), Stream.Null, default)).TopicsWithRecords]));

    /// <returns>Warnings.</returns>
    public static List<string> Restore(this SimulatedCluster cluster, byte[] backup, StreamsSelection? selection = null) =>
        cluster.Finish(cluster.StartRestore(backup, selection));

    public static Task<List<string>> StartRestore(this SimulatedCluster cluster, byte[] backup, StreamsSelection? selection = null) =>
        Start(cluster, async backups =>
        {
            // The simulation's segments are smaller than a client may ask for.
            selection = new(selection ?? new()) { Settings = { ["segment.bytes"] = "1048576" } };
            using var input = new MemoryStream(backup);
            Func<CancellationToken, Task<List<string>>> activate = await backups.StageAsync(selection, input, default);
            return await activate(default);
        });

    public static List<string> Finish(this SimulatedCluster cluster, Task<List<string>> operation)
    {
        cluster.Until("the operation ends", () => operation.IsCompleted, seconds: 200);
        return operation.GetAwaiter().GetResult();
    }

    public static SimulatedClient ClientOf(this SimulatedCluster cluster, string topic) =>
        cluster.ClientOf(cluster.Managers.Metadata.Find(topic)!.Partitions[0].Leader);

    /// <summary>All batches of a topic, as a read_uncommitted consumer gets them.</summary>
    public static List<(long Offset, byte[] Batch)> BatchesOf(this SimulatedCluster cluster, string topic, long start = 0)
    {
        cluster.Scheduler.Run(1);
        List<(long, byte[])> batches = [];
        SimulatedClient client = cluster.ClientOf(topic);
        for ((long position, long end) = (start, long.MaxValue); position < end;)
        {
            FetchedPartition fetched = client.Fetch(topic, position).Result();
            Assert.Equal(0, fetched.ErrorCode);
            end = fetched.HighWatermark;
            for (ReadOnlySpan<byte> left = fetched.Records.GetValueOrDefault().Span; RecordBatch.TryRead(left, out RecordBatch batch);)
            {
                batches.AddRange(batch.IsControl ? [] : [(batch.BaseOffset, batch.Bytes.ToArray())]);
                position = batch.LastOffset + 1;
                left = left[batch.Bytes.Length..];
            }
        }

        return batches;
    }

    /// <summary>The same as texts with the offset and the values.</summary>
    public static List<string> RecordsOf(this SimulatedCluster cluster, string topic, long start = 0) =>
        cluster.BatchesOf(topic, start).ConvertAll(static found => $"{found.Offset}: {string.Join(',', Batches.Values(found.Batch))}");

    public static void Delete(this SimulatedCluster cluster, string topic)
    {
        cluster.Managers.Propose(new() { Delete = new() { Topic = Wire.Bytes(cluster.Managers.Metadata.Find(topic)!.Id) } });
        cluster.Until("the topic is deleted", () => cluster.Managers.Metadata.Find(topic) is null);
    }

    private static Task<List<string>> Start(SimulatedCluster cluster, Func<RecordBackups, Task<List<string>>> operation)
    {
        SimulatedManagers.Manager leader = cluster.Managers.Leader;
        var backups = new RecordBackups(leader.Service, leader.Process.Time)
        {
            NewTopicId = () => new Guid(cluster.Random.Next(), 9, 9, new byte[8]),
        };
        Task<List<string>> running = null!;
        leader.Process.Run(() => running = operation(backups));
        return running;
    }
}
