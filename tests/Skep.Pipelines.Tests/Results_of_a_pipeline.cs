using System.Text;
using System.Text.Json;
using Skep.Kafka;
using Skep.Pipelines.Counting;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Records;
using Skep.Pipelines.Running;

namespace Skep.Pipelines.Tests;

public sealed class Results_of_a_pipeline
{
    private const long Noon = 1_769_860_800_000;

    [Theory]
    [InlineData("0.1 0.2 \"0.30\"", "'sum':0.6,'min':0.1,'max':0.3,'average':0.2,")]
    [InlineData("9007199254740993 -1e2", "'sum':9007199254740893,'min':-100,'max':9007199254740993,")]
    [InlineData("7e28 7e28", "'sum':null,")]
    [InlineData("true", "'sum':0,'min':null,'max':null,'average':null,")]
    [InlineData("true \"1,5\" \"NaN\" \"\" 1e40 1", "'not_number':5}")]
    public async Task Have_exact_statistics_or_none(string values, string expected) => AssertHas(
        expected, await RunAsync("field = n\nsketch = sum, min, max, avg", [.. values.Split(' ').Select(static v => $"{{'n':{v}}}")]));

    [Theory]
    [InlineData(3, 0.01)]
    [InlineData(24, 0.08)]
    public async Task Have_percentiles_within_the_error_that_they_state(int magnitudes, double error)
    {
        var random = new Random(magnitudes);
        double[] numbers = [.. Enumerable.Range(0, 5000).Select(_ => random.Next(-1, 2) * Math.Pow(10, random.NextDouble() * magnitudes))];
        string[] records = [.. numbers.Select(static n => FormattableString.Invariant($"{{'n':{n}}}"))];

        var result = JsonElement.Parse(Assert.Single(
            await RunAsync("field = n\nsketch = p1, median, p90, p99.9", records[..50], records[50..4900], records[4900..])));

        Array.Sort(numbers);
        Assert.Equal(error, result.GetProperty("relative_error").GetDouble());
        foreach ((string name, int rank) in new[] { ("p1", 50), ("median", 2500), ("p90", 4500), ("p99.9", 4995) })
        {
            Assert.Equal(numbers[rank - 1], result.GetProperty(name).GetDouble(), Math.Abs(numbers[rank - 1]) * error);
        }
    }

    [Fact]
    public async Task Have_a_group_for_each_combination_of_values() => AssertHas(
        "'count':4,'groups':[{'group':{'a':null,'b':'x'},'count':1},{'group':{'a':'','b':'x'},'count':1},"
        + "{'group':{'a':'1','b':'x'},'count':2}],'records':4",
        await RunAsync("sketch = count\nGroup_By = a, b", ["{'a':1.0,'b':'x'}", "{'b':'x'}"], ["{'a':'1','b':'x'}", "{'a':'','b':'x'}"]));

    [Fact]
    public async Task List_only_complete_groups_when_there_are_too_many() => AssertHas(
        "'groups':[{'group':{'g':'1'},'count':2},{'group':{'g':'2'},'count':1}],'other_groups':{'count':5}",
        await RunAsync(
            "sketch = count\ngroup by = g\ngroups = 2",
            ["{'g':10}", "{'g':3}", "{'g':1}", "{'g':10}"],
            ["{'g':1}", "{'g':2}", "{'g':3}", $"{{'g':'{new string('x', 257)}'}}"]));

    [Theory]
    [InlineData("distinct", "{'group':{'g':'a'},'distinct':2,")]
    [InlineData("top 1", "{'group':{'g':'a'},'top':[{'key':'x','at_least':2,")]
    public async Task Have_a_sketch_for_each_group(string sketch, string expected) => AssertHas(expected, await RunAsync(
        $"field = u\nsketch = {sketch}\ngroup by = g", [@"{'g':'\u0061','u':'\u0078'}", "{'g':'a','u':'y'}"], ["{'g':'a','u':'x'}"]));

    [Theory]
    [InlineData("0s", "1/0 2/1 2/1")]
    [InlineData("30s", "2/0 2/1 1/0")]
    [InlineData("2m", "3/0 1/0 1/0")]
    public async Task Count_a_record_in_its_own_window_within_the_tolerated_disorder(string disorder, string countsAndLate)
    {
        int[] seconds = [10, 70, 50, 130, 20];
        string[] results = await RunAsync(
            $"sketch = count\ntime = at\ndisorder = {disorder}", [.. seconds.Select(static s => $"{{'at':{(Noon / 1000) + s}}}")]);

        Assert.Equal(countsAndLate.Split(' '), results.Select(static r => JsonElement.Parse(r)).Select(
            static r => $"{r.GetProperty("count")}/{r.GetProperty("late")}"));
    }

    [Fact]
    public async Task Report_records_without_a_time_and_do_not_let_them_move_the_window()
    {
        AssertHas("'no_time':2}", await RunAsync("sketch = count\ntime = at", ["{}", "{'at':'soon'}"]));
        AssertHas("'start':'2020-01-01T00:00:00.000Z'", await RunAsync("sketch = count\ntime = at", ["{}", "{'at':'2020-01-01'}", "{}"]));
    }

    [Fact]
    public async Task Report_truncated_records_and_count_those_with_a_prefix() => AssertHas(
        "'counted':2,'filtered':0,'skipped':{'not_json':2,'no_field':0,'key_too_long':0,'unknown_codec':0,'damaged':0,'deleted':0},"
        + "'truncated':1,",
        await RunAsync(
            "sketch = count\ntime = at\ngroup by = at", ["\uFEFF{'at':1769860800}", "\0\0\0\0\a{'at':1769860800}", "{'at':17", "text"]));

    [Theory]
    [InlineData("2026-01-31T12:00:00Z", 0L)]
    [InlineData("2026-01-31T13:00:00.123456789+01:00", 123L)]
    [InlineData("2026-01-31T07:00:00.5-0500", 500L)]
    [InlineData("2026-01-31 12:00:00,250", 250L)]
    [InlineData("2026-01-31 14:00:00+02", 0L)]
    [InlineData("31/Jan/2026:13:00:00 +0100", 0L)]
    [InlineData("Sat, 31 Jan 2026 12:00:00 GMT", 0L)]
    [InlineData("1769860800.5", 500L)]
    [InlineData("1769860800001", 1L)]
    [InlineData("1769860800001000", 1L)]
    [InlineData("1769860800001000000", 1L)]
    [InlineData("01/02/2026", null)]
    [InlineData("20260131", null)]
    [InlineData("202601311200", null)]
    [InlineData("20260131120000", null)]
    [InlineData("0001-01-01T00:00:00Z", null)]
    [InlineData("0", null)]
    [InlineData("", null)]
    public void Use_times_in_the_unambiguous_formats(string time, long? afterNoon) =>
        Assert.Equal(afterNoon, EventTime.Parse(Text.Bytes(time)) - Noon);

    [Fact]
    public void Come_from_parts_whose_value_the_last_release_can_read()
    {
        var tally = new RecordTally { [RecordFate.NotJson] = 5, [RecordFate.NoTime] = 9, Late = 6, Early = 7, Truncated = 4 };
        var part = new WindowPart(2, 1000, 10, 15, tally, new byte[] { 42 });
        long[] numbers = [1000, 10, 15, 0, 0, 5, 0, 0, 0, 0, 0, 6, 7];

        Assert.Equal([1, 2, 0, 0, 0, .. numbers.SelectMany(BitConverter.GetBytes), 42], part.ToBytes());
        RecordTally read = WindowPart.Read(part.Key, part.ToBytes()).Tally;
        Assert.Equal((14, 6, 7, 4), (read.Records, read.Late, read.Early, read.Truncated));
    }

    private static void AssertHas(string expected, string[] results) =>
        Assert.Contains(expected.Replace('\'', '"'), Assert.Single(results), StringComparison.Ordinal);

    // Records are written with apostrophes for quotes.
    private static async Task<string[]> RunAsync(string settings, params string[][] partitions)
    {
        PipelineDefinition definition = Text.Definition($"source = in\ntarget = out\nwindow = 1m\n{settings}");
        var trial = new PipelineTrial(definition, maxWindows: 5, Text.NoDecompressor, nowMs: Noon + 3_600_000);
        foreach ((int partition, string[] records) in partitions.Index())
        {
            var batch = new RecordBatchBuilder();
            Array.ForEach(records, r => batch.Add(Noon, null, Text.Bytes(r.Replace('\'', '"'))));
            await trial.CountAsync(partition, 0, records.Length, _ => Task.FromResult<ReadOnlyMemory<byte>>(batch.Build()));
        }
        return [.. trial.Finish().Select(r => Encoding.UTF8.GetString(r.ToJson(definition)))];
    }
}
