using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Skep.Kafka;
using Skep.Raft;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Mirrors.Source;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Mirrors;

/// <summary>The result of reading a mirror's source: a snapshot, or why there is none.</summary>
/// <param name="StartedAt">The timestamp at which the read began.</param>
internal sealed record SourceReading(long StartedAt, SourceSnapshot? Source, string? Failure);

/// <summary>Keeps the topics, settings and group offsets of mirrors equal to those of their sources, on the leading manager.</summary>
internal sealed partial class MirrorSync(StreamsService streams, SourceDialer dial, TimeProvider time, ILogger logger)
{
    private const int MaxConcurrentImports = 64;
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CheckpointPeriod = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<MirrorSpec, MirrorView> _views = [];
    private Task _lastTurn = Task.CompletedTask;

    /// <summary>The mirrors; none at a manager that does not lead.</summary>
    public IEnumerable<MirrorInfo> Mirrors => streams.IsLeading ? streams.Metadata.Mirrors.ByName.Values : [];

    /// <summary>The simulation derives ids from its seed.</summary>
    public Func<Guid> NewTopicId { get; init; } = Guid.NewGuid;

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    public static bool IsNotCommitted(Exception e) =>
        e is NotLeaderException or ProposalLostException or LogFullException or ObjectDisposedException;

    public MirrorView ViewOf(MirrorInfo mirror) => _views.GetValueOrDefault(mirror.Spec, MirrorView.Empty);

    public LocalCopies Copies() => new(streams.Metadata, streams.Reports);

    public OffsetPlan PlanOffsets(MirrorInfo mirror, LocalCopies copies) => new(mirror.Spec.Name, copies, streams.Groups.Stored, NowMs);

    public SourceClient Connect(MirrorSpec spec) => new(spec.Source, dial, time);

    /// <summary>Follows a source until it is canceled.</summary>
    public async Task RunAsync(MirrorSpec spec, CancellationToken ct)
    {
        using SourceClient client = Connect(spec);
        try
        {
            while (true)
            {
                SourceReading reading = await ReadAsync(client, spec, requiresStable: false, ct);
                await InTurnAsync(() => ApplyAsync(spec, reading, ct));
                await Task.Delay(Period, time, ct);
            }
        }
        catch (Exception e) when (IsNotCommitted(e))
        {
            LogInterrupted(logger, spec.Name, e.Message);
        }
        finally
        {
            Forget(spec);
        }
    }

    public void Forget(MirrorSpec spec) => _views.TryRemove(spec, out _);

    public async Task<SourceReading> ReadAsync(SourceClient client, MirrorSpec spec, bool requiresStable, CancellationToken ct)
    {
        long started = time.GetTimestamp();
        HashSet<string> copied = [.. streams.Metadata.TopicsOf(spec.Name).Select(static t => t.Topic.Name)];
        try
        {
            var reader = new SourceReader(client, t => copied.Contains(t) || MirrorSpecs.Selects(spec, t), requiresStable);
            return new SourceReading(started, await reader.ReadAsync(ct), null);
        }
        catch (IOException e)
        {
            return new SourceReading(started, null, e.Message);
        }
    }

    /// <summary>
    /// Runs changes one after another, so that nothing from a source is written after its mirror's promotion. They must not wait for a
    /// source.
    /// </summary>
    public async Task<T> InTurnAsync<T>(Func<Task<T>> change)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _lastTurn, turn.Task);
        try
        {
            return await change();
        }
        finally
        {
            turn.SetResult();
        }
    }

    /// <summary>Applies a reading, unless a later one was applied or the mirror has changed. Call it in a turn.</summary>
    public async Task<MirrorView> ApplyAsync(MirrorSpec spec, SourceReading reading, CancellationToken ct)
    {
        MirrorView before = _views.GetValueOrDefault(spec, MirrorView.Empty);
        if (Mirrors.FirstOrDefault(m => m.Spec.Equals(spec)) is not { } mirror || reading.StartedAt < before.ReadAt)
        {
            return before;
        }

        List<MirrorProblem> problems = await StopTruncatedAsync(spec.Name, ct);
        MirrorView view = before;
        if (reading.Source is { } source && source.ClusterId == mirror.SourceClusterId)
        {
            problems.AddRange(await FollowTopicsAsync(spec, source, ct));
            await StoreProgressAsync(spec.Name, source, ct);
            if ((await ImportAsync(PlanOffsets(mirror, Copies()).Follow(source)) ?? source.GroupsFailure) is { } failure)
            {
                problems.Add(new MirrorProblem(MirrorProblem.Groups, null, $"not all offsets of consumer groups are copied: {failure}"));
            }

            view = before.With(streams.Metadata, spec.Name, source, NowMs);
        }
        else
        {
            string cause = reading.Failure ?? $"its address now leads to cluster {reading.Source!.ClusterId}, not {mirror.SourceClusterId}";
            problems.AddRange(before.Problems.Where(
                static p => p.Kind is not (MirrorProblem.Unreachable or MirrorProblem.Truncated or MirrorProblem.Tombstones)));
            problems.Add(new MirrorProblem(MirrorProblem.Unreachable, null, $"the source is unreachable: {cause}"));
        }

        problems.AddRange(streams.Metadata.TopicsOf(spec.Name).Where(static t => t.Mirrored.Progress is { IsOverdue: true })
            .Select(static t => MirrorProblem.MissedTombstones(t.Topic.Name)));
        _views[spec] = view = view with { ReadAt = reading.StartedAt, Problems = problems };
        LogChanges(spec.Name, before.Problems, problems);
        if (view.Checkpoint(streams.Metadata, mirror, CheckpointPeriod) is { } checkpoint)
        {
            await ProposeAsync(new MirrorCommand { Name = spec.Name, Checkpoint = checkpoint }, ct);
        }

        return view;
    }

    /// <returns>Why a group's offsets were not committed; null if all were.</returns>
    public async Task<string?> ImportAsync(ILookup<string, CommittedOffset> offsets)
    {
        string? failure = null;
        foreach (IGrouping<string, CommittedOffset>[] some in offsets.Chunk(MaxConcurrentImports))
        {
            foreach ((string group, Task<short> import) in some.Select(g => (g.Key, streams.Groups.ImportAsync(g.Key, g))).ToArray())
            {
                short error = await import;
                failure ??= error == 0 ? null
                    : error == KafkaError.NonEmptyGroup ? $"group {group} has members in this cluster, and other offsets in the source"
                    : "this cluster's group coordinator is not available";
            }
        }

        return failure;
    }

    private async Task<List<MirrorProblem>> FollowTopicsAsync(MirrorSpec spec, SourceSnapshot source, CancellationToken ct)
    {
        var problems = new List<MirrorProblem>();
        foreach (SourceTopic topic in source.Topics.Values)
        {
            bool isWanted = streams.Metadata.Find(topic.Name) is not null || MirrorSpecs.Selects(spec, topic.Name);
            foreach (StreamsCommand command in isWanted ? TopicPlan.Commands(streams.Metadata, spec.Name, topic, NewTopicId()) : [])
            {
                if (await streams.ProposeAsync(command, ct) is { Error: not 0 } refusal)
                {
                    problems.Add(TopicPlan.NotCopied(topic, refusal.Message));
                }
            }
        }

        return [.. problems, .. TopicPlan.Problems(streams.Metadata, spec, source)];
    }

    private async Task StoreProgressAsync(string mirror, SourceSnapshot source, CancellationToken ct)
    {
        (LocalCopies copies, long nowMs) = (Copies(), NowMs);
        foreach (SourceTopic topic in source.Topics.Values.Where(static t => t.StableEnds.Length > 0))
        {
            if (TopicPlan.CopyOf(copies.Metadata, mirror, topic) is not { } copy)
            {
                continue;
            }

            MirroredTopic known = copies.Metadata.Mirrors.Topics[copy.Id];
            long? retentionMs = copy.Settings.Log.Compaction?.DeleteRetentionMs;
            MirrorProgress? next = TombstoneCheck.Next(
                known.Progress, retentionMs, topic.StableEnds, i => copies.RangeOf(new PartitionId(copy.Id, i))?.End, nowMs);
            if (!Equals(next, known.Progress))
            {
                await ProposeAsync(new MirrorCommand { Name = mirror, Progress = new() { Topic = known.Topic, Progress = next } }, ct);
            }
        }
    }

    // A truncation is stored, because the evidence for it does not last.
    private async Task<List<MirrorProblem>> StopTruncatedAsync(string mirror, CancellationToken ct)
    {
        LocalCopies copies = Copies();
        foreach ((Topic topic, MirroredTopic mirrored) in copies.Metadata.TopicsOf(mirror))
        {
            if (mirrored.Truncation.Length == 0 && copies.FaultOf(topic, BrokerFault.Types.Kind.MirrorSourceTruncated) is { } fault)
            {
                string what = $"offsets {fault.FirstOffset} to {fault.LastOffset} of {topic.Name}-{fault.Partition.Index}";
                await ProposeAsync(new MirrorCommand { Name = mirror, Stop = new() { Topic = mirrored.Topic, Truncation = what } }, ct);
            }
        }

        return [.. streams.Metadata.TopicsOf(mirror).Where(static t => t.Mirrored.Truncation.Length > 0).Select(
            static t => MirrorProblem.Stopped(MirrorProblem.Truncated, t.Topic.Name, $"the source has truncated {t.Mirrored.Truncation}"))];
    }

    private Task<Outcome> ProposeAsync(MirrorCommand command, CancellationToken ct) =>
        streams.ProposeAsync(new StreamsCommand { Mirror = command }, ct);

    private void LogChanges(string mirror, IReadOnlyList<MirrorProblem> before, IReadOnlyList<MirrorProblem> after)
    {
        static (string, string?) Key(MirrorProblem problem) => (problem.Kind, problem.Topic);
        foreach (MirrorProblem problem in after.ExceptBy(before.Select(Key), Key))
        {
            LogProblem(logger, mirror, problem.Text);
        }

        foreach (MirrorProblem problem in before.ExceptBy(after.Select(Key), Key))
        {
            LogResolved(logger, mirror, problem.Text);
        }
    }

    [LoggerMessage(EventId = 9700, Level = LogLevel.Warning, Message = "Mirror {Mirror}: {Problem}")]
    private static partial void LogProblem(ILogger logger, string mirror, string problem);

    [LoggerMessage(EventId = 9701, Level = LogLevel.Information, Message = "Resolved: mirror {Mirror}: {Problem}")]
    private static partial void LogResolved(ILogger logger, string mirror, string problem);

    [LoggerMessage(EventId = 9702, Level = LogLevel.Information, Message = "Mirror {Mirror}: the leader will repeat a change: {Reason}")]
    private static partial void LogInterrupted(ILogger logger, string mirror, string reason);
}
