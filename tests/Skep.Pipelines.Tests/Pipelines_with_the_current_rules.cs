using System.Text.Json;
using Skep.Kafka;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Measures;
using Skep.Pipelines.Running;

namespace Skep.Pipelines.Tests;

/// <summary>Each reads a backlog from an hour ago, one record per fetch.</summary>
public sealed class Pipelines_with_the_current_rules
{
    private const long StartMs = 1_800_000_000_000, Minute = 60_000, NowMs = StartMs + (60 * Minute);
    private const string Counting = "source = in\ntarget = out\nsketch = count\nwindow = 1m\ntime = ts\n";

    [Theory]
    [InlineData(0, 30, "30s")]
    [InlineData(10, 30, "30s")]
    [InlineData(10, 1, "0s")]
    [InlineData(599, 30, "0s")]
    [InlineData(1_000, -600, "0s")]
    public async Task Leave_out_one_wrong_time_and_count_the_rest_in_their_windows(int wrong, int minutesAhead, string disorder)
    {
        IEnumerable<long> times = Enumerable.Range(0, 3_000).Select(i => StartMs + (i * 100L) + (i == wrong ? minutesAhead * Minute : 0));

        List<JsonElement> results =
            await RunAsync(Current($"{Counting}disorder = {disorder}"), times.Select(static t => $"{{\"ts\":{t}}}"));

        Assert.Equal(
            Enumerable.Range(0, 5).Select(minute => minute == wrong / 600 ? 599 : 600),
            results.Select(static result => result.GetProperty("count").GetInt32()).Where(static count => count > 0));
        Assert.Equal(1, Sum(results, minutesAhead > 0 ? "early" : "late"));
        Assert.Equal(3_000, Sum(results, "records"));
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("not JSON")]
    [InlineData("{\"ts\":\"2099-01-01T00:00:00Z\"}")]
    public async Task Take_no_record_without_a_usable_time_for_a_confirmation(string unusable)
    {
        List<string> records = [.. Enumerable.Range(0, 300).Select(static second => $"{{\"ts\":{StartMs + (second * 1_000L)}}}")];
        records.InsertRange(100, [$"{{\"ts\":{StartMs + (30 * Minute)}}}", unusable, unusable]);

        List<JsonElement> results = await RunAsync(Current(Counting), records);

        Assert.Equal([60, 60, 60, 60, 60], results.Select(static result => result.GetProperty("count").GetInt32()));
        Assert.Equal(303, Sum(results, "records"));
    }

    [Fact]
    public async Task Believe_a_leap_that_the_next_record_confirms_or_that_none_follows()
    {
        long[] minutes = [0, 20, 20, 40, 50];

        List<JsonElement> results = await RunAsync(Current(Counting), minutes.Select(static m => $"{{\"ts\":{StartMs + (m * Minute)}}}"));

        Assert.Equal([1, 2, 1, 1], results.Select(static result => result.GetProperty("count").GetInt32()));
        Assert.Equal(0, Sum(results, "early") + Sum(results, "late"));
    }

    [Theory]
    [InlineData(true, "", 2)]
    [InlineData(true, "late = include", 3)]
    [InlineData(false, "", 3)]
    public async Task Count_a_late_record_only_on_request_or_as_a_released_pipeline(bool isCurrent, string setting, int count)
    {
        long[] seconds = [0, 1, 61, 62, 5];
        PipelineDefinition definition = isCurrent ? Current(Counting + setting) : Text.Definition(Counting + setting);

        List<JsonElement> results = await RunAsync(definition, seconds.Select(static s => $"{{\"ts\":{StartMs + (s * 1_000)}}}"));

        Assert.Equal((count, 1), (results[1].GetProperty("count").GetInt32(), results[1].GetProperty("late").GetInt32()));
    }

    [Fact]
    public async Task List_the_largest_groups_first()
    {
        IEnumerable<string> routes = Enumerable.Range(0, 600).Select(static i => i % 2 == 0 ? "/api/checkout" : $"/p/{i / 2 % 150}");

        JsonElement result = Assert.Single(
            await RunAsync(Current($"{Counting}group by = route"), routes.Select(static r => $"{{\"ts\":{StartMs},\"route\":\"{r}\"}}")));

        Assert.Equal("""{"group":{"route":"/api/checkout"},"count":300}""", result.GetProperty("groups")[0].GetRawText());
        Assert.Equal(100, result.GetProperty("groups").GetArrayLength());
        Assert.Equal(51 * 2, result.GetProperty("other_groups").GetProperty("count").GetInt32());
        Assert.False(result.TryGetProperty("groups_overflowed", out _));
    }

    [Fact]
    public void Report_an_overflow_and_list_no_group_that_a_task_with_less_memory_has_dropped()
    {
        PipelineDefinition large = Current($"{Counting}group by = n\ngroups = 2"), small = large with { GroupCapacity = 3 };
        GroupedMeasure Count(PipelineDefinition definition, string keys)
        {
            var measure = (GroupedMeasure)definition.CreateMeasure();
            Array.ForEach(keys.ToCharArray(), key => measure.Of($"\u0002{key}").Add([]));
            return measure;
        }

        GroupedMeasure merged = Count(large, "eeeeebb");
        merged.Merge(large.ReadMeasure(Count(small, "eabcd").ToBytes()));

        var result = JsonElement.Parse(new Merging.WindowResult(StartMs, merged, new(), []).ToJson(large));
        Assert.Equal("""[{"group":{"n":"b"},"count":3},{"group":{"n":"a"},"count":1}]""", result.GetProperty("groups").GetRawText());
        Assert.Equal((12, true), (result.GetProperty("count").GetInt32(), result.GetProperty("groups_overflowed").GetBoolean()));
    }

    [Theory]
    [InlineData("count", 1)]
    [InlineData("distinct", 12)]
    [InlineData("p99", 100)]
    public void Count_only_as_many_groups_as_fit_into_memory(string sketch, int partitions)
    {
        PipelineDefinition definition = Text.Definition(
            $"source = in\ntarget = out\nwindow = 1m\nfield = f\nsketch = {sketch}\ngroup by = g\nmemory = 1g").WithCurrentRules(
                partitions);

        Assert.InRange(definition.BytesNeeded(partitions), 0, definition.MemoryBytes);
        Assert.InRange(definition.GroupCapacity, definition.MaxGroups + 1, definition.Sketch.MaxCountedGroups);
    }

    private static PipelineDefinition Current(string text) => Text.Definition(text).WithCurrentRules(partitions: 1);

    private static int Sum(List<JsonElement> results, string name) => results.Sum(result => result.GetProperty(name).GetInt32());

    private static async Task<List<JsonElement>> RunAsync(PipelineDefinition definition, IEnumerable<string> values)
    {
        byte[][] batches = [.. values.Select(BatchOf)];
        var trial = new PipelineTrial(definition, maxWindows: 100, Text.NoDecompressor, NowMs);
        await trial.CountAsync(0, 0, batches.Length, offset => Task.FromResult<ReadOnlyMemory<byte>>(batches[offset]));
        return [.. trial.Finish().Select(result => JsonElement.Parse(result.ToJson(definition)))];
    }

    private static byte[] BatchOf(string value, int offset)
    {
        var builder = new RecordBatchBuilder();
        builder.Add(0, null, Text.Bytes(value));
        byte[] batch = builder.Build();
        RecordBatch.SetPlace(batch, offset, 0);
        return batch;
    }
}
