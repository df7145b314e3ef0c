using Microsoft.Extensions.Time.Testing;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Running;

namespace Skep.Pipelines.Tests;

public sealed class Pipelines_with_a_backlog
{
    private const int Windows = 200;
    private static readonly DateTimeOffset Noon = new(2026, 1, 31, 12, 0, 0, TimeSpan.Zero);
    private readonly FakeTimeProvider _clock = new(Noon);
    private readonly FakeStreams _streams = new();

    [Fact]
    public async Task Stay_near_the_results_while_other_partitions_are_idle()
    {
        PipelineDefinition definition = Text.Definition("source = log\ntarget = out\nsketch = count\nwindow = 1s\ngrace = 2s");
        definition = definition with { MemoryBytes = definition.BytesNeeded(2) };
        _streams.Create("log", 2);
        long begin = Noon.AddDays(-1).ToUnixTimeMilliseconds();
        _streams.Write("log", 0, [.. Enumerable.Range(0, Windows).Select(i => (begin + (i * 10_000L), (byte[]?)null, Text.Bytes("{}")))]);
        (CountingTask counting, MergingTask merging) = Start(definition);
        while (_streams.Read("out").Count < Windows - 1)
        {
            await counting.StepAsync(TestContext.Current.CancellationToken);
            Assert.InRange(_streams.Read(definition.PartsTopic).Count - _streams.Read("out").Count, 0, 3);
            await merging.StepAsync(TestContext.Current.CancellationToken);
            _clock.Advance(TimeSpan.FromSeconds(1));
            Assert.InRange(_clock.GetUtcNow(), Noon, Noon.AddSeconds(3 * Windows));
        }
    }

    [Fact]
    public async Task Are_not_held_back_by_a_partition_that_gets_only_aborted_records()
    {
        PipelineDefinition definition = Text.Definition("source = log\ntarget = out\nsketch = count\nwindow = 1s\ngrace = 2s");
        _streams.Create("log", 2);
        (CountingTask counting, MergingTask merging) = Start(definition);
        for (int second = 0; second < 20; second++)
        {
            _streams.Write("log", 0, (_clock.GetUtcNow().ToUnixTimeMilliseconds(), null, Text.Bytes("{}")));
            _streams.Write("log", 1, (_clock.GetUtcNow().ToUnixTimeMilliseconds(), null, Text.Bytes("{}")));
            _streams.Abort("log", 1, second);
            await counting.StepAsync(TestContext.Current.CancellationToken);
            await merging.StepAsync(TestContext.Current.CancellationToken);
            _clock.Advance(TimeSpan.FromSeconds(1));
        }
        Assert.InRange(_streams.Read("out").Count, 15, 19);
    }

    [Fact]
    public async Task Continue_at_the_end_of_a_log_that_has_lost_its_last_records()
    {
        PipelineDefinition definition = Text.Definition("source = log\ntarget = out\nsketch = count\nwindow = 1s\ngrace = 2s");
        _streams.Create("log", 1);
        (CountingTask counting, MergingTask merging) = Start(definition);
        for (int second = 0; second < 40; second++)
        {
            if (second == 20)
            {
                _streams.Cut("log", 0, 10);
            }
            if (second < 30 && second != 20)
            {
                _streams.Write("log", 0, (_clock.GetUtcNow().ToUnixTimeMilliseconds(), null, Text.Bytes("{}")));
            }
            await counting.StepAsync(TestContext.Current.CancellationToken);
            await merging.StepAsync(TestContext.Current.CancellationToken);
            _clock.Advance(TimeSpan.FromSeconds(1));
        }
        Assert.Equal(
            [.. Enumerable.Range(0, 19).Concat(Enumerable.Range(10, 9)).Select(static o => (0, (long)o))],
            _streams.Read("out").SelectMany(static r => Text.Offsets(r.Value)));
    }

    [Fact]
    public async Task Close_no_window_by_a_fetch_from_before_they_were_frozen()
    {
        PipelineDefinition definition = Text.Definition("source = log\ntarget = out\nsketch = count\nwindow = 1m");
        _streams.Create("log", 1);
        _streams.Write("log", 0, (Noon.ToUnixTimeMilliseconds(), null, [1]));
        TimeSpan frozen = TimeSpan.Zero;
        Task PauseAsync()
        {
            _clock.Advance(frozen);
            return Task.CompletedTask;
        }
        var counting = new CountingTask(definition, 1, _streams.Connect(static () => false, PauseAsync), Text.NoDecompressor, _clock);
        await counting.StepAsync(TestContext.Current.CancellationToken);

        frozen = TimeSpan.FromHours(1);
        await counting.StepAsync(TestContext.Current.CancellationToken);

        Assert.Empty(_streams.Read(definition.PartsTopic));
    }

    private (CountingTask Counting, MergingTask Merging) Start(PipelineDefinition definition)
    {
        IPipelineStreams streams = _streams.Connect(static () => false, static () => Task.CompletedTask);
        return (new CountingTask(definition, 1, streams, Text.NoDecompressor, _clock),
            new MergingTask(definition, streams, Text.NoDecompressor));
    }
}
