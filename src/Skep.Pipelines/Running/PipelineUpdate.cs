using Skep.Pipelines.Counting;
using Skep.Pipelines.Definition;

namespace Skep.Pipelines.Running;

/// <summary>Hands a pipeline's progress over from one definition to the next. It can be repeated after a failure at any step.</summary>
public sealed class PipelineUpdate(PipelineDefinition old, PipelineDefinition next)
{
    /// <summary>The change that prevents continuing after the last result; null if there is none.</summary>
    public string? Obstacle => old.Source != next.Source ? "source"
        : old.Passing?.Unique is { } unique && unique.Field.Text != next.Passing?.Unique?.Field.Text ? "unique"
        : old.Window != next.Window ? "window"
        : old.Time?.Text != next.Time?.Text ? "time"
        : old.Disorder != next.Disorder ? "disorder"
        : !CanRewind && !KeepsMeasure ? "the sketch, field or groups of a pipeline with disorder"
        : null;

    // With disorder, no offset separates the records in written results from the others.
    private bool CanRewind => old.Disorder == TimeSpan.Zero;

    private bool KeepsMeasure => ($"{old.Sketch}", old.Field?.Text, old.GroupBy?.Text, old.MaxGroups)
        == ($"{next.Sketch}", next.Field?.Text, next.GroupBy?.Text, next.MaxGroups);

    /// <summary>Locks the old tasks out, and commits where the new ones begin. Without transactions, the old must have stopped.</summary>
    /// <param name="connect">Returns a client that writes with a transactional ID.</param>
    /// <param name="restart">The offsets to start again from; null to continue after the last result.</param>
    /// <exception cref="IOException">A broker is unreachable. Retry shortly.</exception>
    /// <exception cref="ReplacedException">An old task has just started, and has fenced the update. Retry.</exception>
    public async Task RunAsync(
        Func<string, IPipelineStreams> connect, BatchDecompressor decompress, IEnumerable<CommittedText>? restart, CancellationToken ct)
    {
        // An old task that starts after this commit finds the new revision, and exits. One that started before it is fenced next.
        IPipelineStreams streams = connect(old.MergerId);
        await streams.FenceAsync(ct);
        var places = new PipelinePlaces(old, await streams.CommittedAsync(ct));
        await streams.CommitAsync([Merged(places.NextPart, places.Written)], ct);
        for (int slot = 1; slot <= old.Tasks; slot++)
        {
            await connect(old.CounterId(slot)).FenceAsync(ct);
        }

        if (old.Passing is not null)
        {
            await (restart is null ? Task.CompletedTask : RestartPassingAsync(streams, restart, places.NextPart, ct));
            return;
        }

        if (restart is null && (!CanRewind || (KeepsMeasure && old.Filter?.Text == next.Filter?.Text)))
        {
            return;
        }

        // The parts that are in no result yet are dropped, and their records are counted again.
        var firsts = (await streams.CommittedAsync(ct)).Where(c => c.Topic == old.Source)
            .ToDictionary(static c => c.Partition, static c => c.Offset);
        var parts = new PartReader(old.PartsTopic, places.NextPart, streams, decompress, (_, part) =>
        {
            if (part.Start >= places.Written)
            {
                firsts[part.Partition] = Math.Min(part.First, firsts.GetValueOrDefault(part.Partition));
            }
        });
        if (!await parts.TryCatchUpAsync(ct))
        {
            throw new IOException($"{old.PartsTopic} has an open transaction; see swarmctl streams why {old.PartsTopic}");
        }

        IEnumerable<CommittedText> starts =
            restart ?? firsts.Select(f => new CommittedText(old.Source, f.Key, f.Value, new Place(f.Value, places.Written).Text));
        await streams.CommitAsync([.. starts, Merged(parts.Next, restart is null ? places.Written : 0)], ct);
    }

    // The values that unique has seen are those after the committed offset of the internal topic.
    private async Task RestartPassingAsync(IPipelineStreams streams, IEnumerable<CommittedText> starts, long from, CancellationToken ct)
    {
        FetchedRecords seen = (await streams.FetchAsync(old.PartsTopic, new Dictionary<int, long> { [0] = from }, ct)).Single();
        await streams.CommitAsync([.. starts, Merged(seen.End, written: 0)], ct);
    }

    private CommittedText Merged(long nextPart, long written) => PipelinePlaces.OfMerger(next, nextPart, written, next.Revision);
}
