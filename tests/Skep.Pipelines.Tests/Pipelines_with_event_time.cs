using System.Text.Json;
using Microsoft.Extensions.Time.Testing;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Running;

namespace Skep.Pipelines.Tests;

public sealed class Pipelines_with_event_time
{
    private static readonly PipelineDefinition Orders =
        Text.Definition("source = orders\ntarget = out\nsketch = count\nwindow = 5s\ngrace = 5s\ntime = at");

    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2026, 1, 31, 12, 0, 0, TimeSpan.Zero));
    private readonly FakeStreams _topics = new();
    private readonly TransactionalStreams _brokers;
    private CountingTask _counting;
    private MergingTask _merging;

    public Pipelines_with_event_time()
    {
        _brokers = new TransactionalStreams(_topics, PlantedFault.None);
        (_counting, _merging) = Start(Orders);
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private long Counted => _topics.Read("out").Sum(static r => JsonElement.Parse(r.Value).GetProperty("counted").GetInt64());

    [Fact]
    public async Task Keep_up_although_a_busy_partition_has_no_times()
    {
        _topics.Create("orders", 2);
        for (int second = 0; second < 300; second++)
        {
            Order(partition: 0, secondsAgo: 0);
            _topics.Write("orders", 1, (0, null, Text.Bytes("{}")));
            await RunAsync(seconds: 1);
        }

        Assert.InRange(Counted, 270, 300);
    }

    [Fact]
    public async Task Count_old_records_of_a_partition_that_is_added_while_a_transaction_delays_the_results()
    {
        _topics.Create("orders", 1);
        IPipelineStreams dying = _brokers.Connect(
            "2", () => _topics.EndOf(Orders.PartsTopic, 0) == 0 ? Task.CompletedTask : Task.FromException(new IOException("killed")));
        await dying.FenceAsync(Ct);
        await Assert.ThrowsAsync<IOException>(() => dying.WriteAsync(Orders.PartsTopic, [new([], [])], [], Ct));
        Order(partition: 0, secondsAgo: 60);
        Order(partition: 0, secondsAgo: 30);
        await RunAsync(seconds: 1);

        _topics.Create("orders", 2);
        Order(partition: 1, secondsAgo: 50);
        await RunAsync(seconds: 11);
        await Connect("2").FenceAsync(Ct);
        await RunAsync(seconds: 60);

        Assert.Equal(3, Counted);
    }

    [Fact]
    public async Task Count_all_records_again_after_a_restart_with_another_window()
    {
        _topics.Create("orders", 1);
        Order(partition: 0, secondsAgo: 60);
        Order(partition: 0, secondsAgo: 30);
        await RunAsync(seconds: 20);

        PipelineDefinition next = Orders with { Window = TimeSpan.FromMinutes(1), Revision = 2 };
        await new PipelineUpdate(Orders, next).RunAsync(Connect, Text.NoDecompressor, [new CommittedText("orders", 0, 0, "")], Ct);
        await Assert.ThrowsAsync<ReplacedException>(() => RunAsync(seconds: 1));
        (_counting, _merging) = Start(next);
        await RunAsync(seconds: 20);

        Assert.Equal((3, 4L), (_topics.Read("out").Count, Counted));
    }

    private IPipelineStreams Connect(string id) => _brokers.Connect(id, static () => Task.CompletedTask);

    private (CountingTask, MergingTask) Start(PipelineDefinition definition) => (
        new CountingTask(definition, 1, Connect(definition.CounterId(1)), Text.NoDecompressor, _clock),
        new MergingTask(definition, Connect(definition.MergerId), Text.NoDecompressor));

    private void Order(int partition, int secondsAgo) => _topics.Write(
        "orders", partition, (0, null, Text.Bytes($$"""{"at":{{_clock.GetUtcNow().ToUnixTimeSeconds() - secondsAgo}}}""")));

    private async Task RunAsync(int seconds)
    {
        for (int second = 0; second < seconds; second++)
        {
            await _counting.StepAsync(Ct);
            _brokers.WriteMarkers();
            await _merging.StepAsync(Ct);
            _clock.Advance(TimeSpan.FromSeconds(1));
        }
    }
}
