using Skep.Api;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Mirrors;
using Skep.V1;

namespace Skep.Streams.Backups;

/// <inheritdoc cref="IStreamsRecords"/>
public sealed class RecordBackups(StreamsService streams, TimeProvider time) : IStreamsRecords
{
    private const int ReadBufferBytes = 64 * 1024;

    // The leadership of streams follows that of the store.
    private static readonly TimeSpan LeadershipTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <inheritdoc cref="RecordsRestore.NewTopicId"/>
    internal Func<Guid> NewTopicId { get; init; } = Guid.NewGuid;

    public Task CheckAsync(StreamsSelection selection, CancellationToken ct) =>
        AsLeaderAsync(() => Task.FromResult(TopicSelection.Among(streams.Metadata.Names.Keys, selection, "the cluster")), ct);

    public Task<VolumeStepResult> BackUpAsync(StreamsSelection selection, Stream output, CancellationToken ct) =>
        AsLeaderAsync(() => new RecordsBackup(streams, time, output).WriteAsync(selection, ct), ct);

    public async Task<Func<CancellationToken, Task<List<string>>>> StageAsync(
        StreamsSelection selection, Stream input, CancellationToken ct)
    {
        await DiscardAsync(ct);
        await using var buffered = new BufferedStream(input, ReadBufferBytes);
        var restore = new RecordsRestore(streams, time, selection, buffered) { NewTopicId = NewTopicId };
        TopicActivation activation = await AsLeaderAsync(() => restore.StageAsync(ct), ct);
        return async token =>
        {
            List<string> warnings = await AsLeaderAsync(() => activation.RunAsync(token), token);

            // Topics that were deleted during the backup remain.
            await DiscardAsync(token);
            return warnings;
        };
    }

    public Task DiscardAsync(CancellationToken ct) => AsLeaderAsync(
        async () =>
        {
            List<Topic> staged = [.. streams.Metadata.Topics.Values.Where(static topic => RestoreRules.IsStaged(topic.Name))];
            foreach (Topic topic in staged)
            {
                await streams.ProposeAsync(new StreamsCommand { Delete = new() { Topic = Wire.Bytes(topic.Id) } }, ct);
                await streams.Groups.ForgetAsync(topic.Id);
            }

            return staged;
        },
        ct);

    private async Task<T> AsLeaderAsync<T>(Func<Task<T>> work, CancellationToken ct)
    {
        for (long started = time.GetTimestamp(); WhyNotReady() is { } reason; await Task.Delay(PollInterval, time, ct))
        {
            if (time.GetElapsedTime(started) > LeadershipTimeout)
            {
                throw new IOException(reason);
            }
        }

        try
        {
            return await work();
        }
        catch (Exception e) when (MirrorSync.IsNotCommitted(e))
        {
            throw new IOException($"a change could not be committed: {e.Message}", e);
        }
    }

    private string? WhyNotReady()
    {
        if (!streams.IsLeading || !streams.Transactions.Leads)
        {
            return "this manager is not the leader for streams; try again";
        }

        return streams.Metadata.Brokers.IsEmpty
            ? "the cluster has no broker; start a node with --streams"
            : StreamsLevel.WhyBelowFourth(streams.Metadata, "a backup of topics");
    }
}
