using System.CommandLine;
using Skep.Kafka;
using Skep.Kafka.Client.Tests;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Running;
using Swarmctl.Connection;
using Swarmctl.Pipelines;
using Swarmctl.Streams;

namespace Swarmctl.Tests.Streams;

public sealed class Topics_whose_leader_changes
{
    private const string NewLeader =
        "orders, partition 0: the leader is new, and its high watermark is unknown until enough replicas are in sync; "
        + "see swarmctl streams why orders\n";

    [Fact]
    public async Task Are_read_whole_when_the_new_leader_learns_the_high_watermark_a_moment_later()
    {
        var partition = new ScriptedPartition("a", "b") { OldWatermark = 0 };
        using var broker = new ScriptedBroker(partition);
        int lookups = 0;
        broker.OnRequest = key => partition.OldWatermark = key == ApiKeys.ListOffsets && ++lookups == 5 ? null : partition.OldWatermark;

        Assert.Equal((0, "a\nb\n", ""), await RunAsync(broker, "consume", "orders"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(6)]
    public async Task Are_read_whole_when_they_have_no_leader_for_a_moment(int fromRequest)
    {
        var partition = new ScriptedPartition("a", "b");
        using var broker = new ScriptedBroker(partition);
        int requests = 0;
        broker.OnRequest = _ => partition.HasLeader = ++requests < fromRequest || requests > fromRequest + 3;

        Assert.Equal((0, "a\nb\n", ""), await RunAsync(broker, "consume", "orders"));
    }

    [Fact]
    public async Task Are_read_as_far_as_possible_and_then_fail_when_the_leader_never_learns_it()
    {
        using var broker = new ScriptedBroker(new ScriptedPartition("a", "b") { OldWatermark = 1 });

        Assert.Equal((255, "a\n", "Error: records may be missing: " + NewLeader), await RunAsync(broker, "consume", "orders"));
    }

    [Fact]
    public async Task Fail_a_read_whose_end_the_next_leader_never_reaches()
    {
        var partition = new ScriptedPartition("a", "b");
        using var broker = new ScriptedBroker(partition);
        broker.OnRequest = key => partition.OldWatermark = key == ApiKeys.Fetch ? 1 : null;

        Assert.Equal((255, "a\n", "Error: " + NewLeader), await RunAsync(broker, "consume", "orders"));
    }

    [Fact]
    public async Task Are_read_whole_when_the_connections_for_records_and_for_metadata_both_break()
    {
        using var broker = new ScriptedBroker(new ScriptedPartition("a", "b"));
        var breaking = new Queue<short>([ApiKeys.Fetch, ApiKeys.Metadata]);
        broker.OnRequest = key =>
        {
            if (breaking.TryPeek(out short next) && next == key)
            {
                throw new IOException($"the connection closes at API {breaking.Dequeue()}");
            }
        };

        Assert.Equal((0, "a\nb\n", ""), await RunAsync(broker, "consume", "orders"));
        Assert.Empty(breaking);
    }

    [Fact]
    public async Task Are_read_but_for_a_partition_without_a_leader_which_fails_the_command_unless_another_is_chosen()
    {
        using var broker = new ScriptedBroker(new ScriptedPartition("a"), new ScriptedPartition("b") { HasLeader = false });

        (int exitCode, string output, string error) = await RunAsync(broker, "consume", "orders");
        Assert.Equal((255, "a\n"), (exitCode, output));
        Assert.Contains("orders, partition 1: the partition has no leader", error, StringComparison.Ordinal);
        Assert.Equal((0, "a\n", ""), await RunAsync(broker, "consume", "orders", "--partition", "0"));
    }

    [Fact]
    public async Task Are_followed_when_a_partition_gets_a_leader_again()
    {
        var partition = new ScriptedPartition("a") { HasLeader = false };
        using var broker = new ScriptedBroker(partition);
        int requests = 0;
        broker.OnRequest = _ => partition.HasLeader = ++requests > 150;

        (int exitCode, string output, string error) = await RunAsync(broker, "consume", "orders", "--follow", "--count", "1");
        Assert.Equal((0, "a\n"), (exitCode, output));
        Assert.StartsWith(
            "Warning: some records may be delayed: orders, partition 0: the partition has no leader", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Are_listed_with_a_warning_when_their_records_cannot_be_counted()
    {
        using var broker = new ScriptedBroker(new ScriptedPartition("a") { OldWatermark = 0 });

        (int exitCode, _, string error) = await RunAsync(broker, "ls");
        Assert.Equal((0, "Warning: not all records are counted: " + NewLeader), (exitCode, error));
    }

    [Fact]
    public async Task Move_no_consumer_group_while_an_end_is_unknown()
    {
        using var broker = new ScriptedBroker(new ScriptedPartition("a") { OldWatermark = 0 }, new ScriptedPartition("b"));

        Assert.Equal((255, "", "Error: " + NewLeader), await RunAsync(broker, "reset", "billing", "--to", "end", "--topic", "orders"));
    }

    [Fact]
    public async Task Show_a_pipeline_no_end_that_is_too_early()
    {
        var partition = new ScriptedPartition("a", "b") { OldWatermark = 1 };
        using var broker = new ScriptedBroker(partition);
        IReadOnlyList<FetchedRecords> fetched = [];
        Command command = StreamsRun.Command("fetch", "", async (run, ct) =>
        {
            var streams = new BrokerStreams(run.Kafka, DefinitionReader.Read(
                "source = orders\nsketch = count\nwindow = 1s\ntarget = counts"u8.ToArray(), "counts"));
            Dictionary<int, long> offsets = new() { [0] = 0 };
            await Assert.ThrowsAsync<IOException>(() => streams.FetchAsync("orders", offsets, ct));
            partition.OldWatermark = null;
            fetched = await streams.FetchAsync("orders", offsets, ct);
        });

        await command.Parse(["--server", broker.Address]).InvokeAsync(
            new CommandEnvironment { Time = new HurriedTime() }, TestContext.Current.CancellationToken);
        Assert.Equal(2, Assert.Single(fetched).End);
    }

    private static async Task<(int ExitCode, string Output, string Error)> RunAsync(ScriptedBroker broker, params string[] args)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        int exitCode = await CommandTree.RunAsync(
            ["streams", .. args, "--server", broker.Address],
            new CommandEnvironment { Output = output, Error = error, Time = new HurriedTime() });
        return (exitCode, output.ToString(), error.ToString());
    }

    // Every pause ends at once, and only pauses take time.
    private sealed class HurriedTime : TimeProvider
    {
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Interlocked.Read(ref _ticks);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Interlocked.Add(ref _ticks, dueTime.Ticks);
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
