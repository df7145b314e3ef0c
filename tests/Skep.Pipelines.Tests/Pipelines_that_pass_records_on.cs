using System.Text;
using Microsoft.Extensions.Time.Testing;
using Skep.Kafka;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Passing;
using Skep.Pipelines.Running;
using Skep.Sketches;

namespace Skep.Pipelines.Tests;

public sealed class Pipelines_that_pass_records_on
{
    private const string Topics = "source = in\ntarget = out\n";
    private const string Order = """{"user":{"id":7,"tags":["a", "b"]},"path":"/shop","status":500}""";

    public static TheoryData<int> AllSeeds => [.. Seeds.Take(Seeds.For(40, 40, 1000))];

    [Theory]
    [InlineData("select = *", Order)]
    [InlineData("select = user.id AS user, path, nothing", """{"user":7,"path":"/shop","nothing":null}""")]
    [InlineData("select = user.tags, user.tags[1] as last", """{"user.tags":["a", "b"],"last":"b"}""")]
    [InlineData("select = @key as id, @headers.trace-id, status", """{"id":"k1","@headers.trace-id":"new","status":500}""")]
    [InlineData("select = path\nfilter = status >= 500 and @key = k1 and @headers.trace-id = new", """{"path":"/shop"}""")]
    [InlineData("select = *\nfilter = @key starts with x", null)]
    public void Write_the_selected_fields_of_what_the_filter_matches(string settings, string? expected)
    {
        RecordHeader[] headers = [new("trace-id", Text.Bytes("old")), new("empty", null), new("trace-id", Text.Bytes("new"))];
        var batch = new RecordBatchBuilder();
        batch.Add(1_234, Text.Bytes("k1"), Text.Bytes(Order), headers);
        RecordPasser passer = NewPasser(settings);

        PassingPlace place = passer.Take(0, batch.Build(), default);

        Assert.Equal(new(1, expected is null ? new() { Filtered = 1 } : new() { Passed = 1 }), place);
        Assert.All(passer.Output, record =>
        {
            Assert.Equal(
                (1_234, "k1", expected), (record.TimeMs, Encoding.UTF8.GetString(record.Key!), Encoding.UTF8.GetString(record.Value!)));
            Assert.Equal(
                headers.Select(static h => (h.Name, h.Value?.Length)), record.Headers.Select(static h => (h.Name, h.Value?.Length)));
        });
    }

    [Fact]
    public void Keep_tombstones_and_tell_binary_keys_apart_and_skip_what_is_not_json()
    {
        var batch = new RecordBatchBuilder();
        batch.Add(0, new byte[] { 0xff }, null);
        batch.Add(0, new byte[] { 0xfe }, Text.Bytes("{}"));
        batch.Add(0, new byte[] { 0xfe }, Text.Bytes("{}"));
        batch.Add(0, new byte[] { 0xfd }, Text.Bytes("{\"a\":nonsense}"));
        RecordPasser passer = NewPasser("select = a\nunique = @key\nunique error = 0.1%");

        PassingPlace place = passer.Take(0, batch.Build(), default);

        Assert.Equal(new PassingTally { Passed = 2, Repeated = 1, Skipped = 1 }, place.Tally);
        Assert.Equal([null, """{"a":null}"""], passer.Output.Select(static r => r.Value is null ? null : Encoding.UTF8.GetString(r.Value)));
    }

    [Fact]
    public void Report_a_full_filter_and_then_drop_no_more_new_values_than_was_accepted()
    {
        const int Values = 100_000;
        RecordPasser passer = NewPasser("select = *\nunique = n\nunique error = 1%\nunique keys = 10k");
        PassingTally tally = default;
        foreach (int[] values in Enumerable.Range(0, Values).Chunk(1_000))
        {
            var batch = new RecordBatchBuilder();
            Array.ForEach(values, n => batch.Add(0, null, Text.Bytes($"{{\"n\":{n}}}")));
            tally = passer.Take(0, batch.Build(), new(0, tally)).Tally;
            passer.Seen!.Commit();
            passer.ClearOutput();
        }

        Assert.InRange(tally.Repeated, 1, Values * 0.0115);
        Assert.Equal(tally.Passed - 10_000, tally.Unremembered);
    }

    [Theory]
    [InlineData(Uniqueness.MinErrorRate)]
    [InlineData(0.001)]
    [InlineData(Uniqueness.MaxErrorRate)]
    public void Know_the_memory_of_their_filter(double rate) =>
        Assert.InRange(new BloomFilter(1_000_000, rate).SizeBytes, 1, new Uniqueness(default, rate, 1_000_000).FilterBytes);

    [Theory]
    [InlineData("select = *\nunique = url", "unique error is missing: specify the share of new values")]
    [InlineData("select = *\nunique = url\nunique error = 0.1", "expected a percentage")]
    [InlineData("select = *\nUnique_Error = 1%", "unique is missing")]
    [InlineData("select = *\nunique = url\nunique error = 1%\nunique keys = 1.5m", "expected a whole number")]
    [InlineData("select = *\nunique = url\nunique error = 1%\ntasks = 2", "unique needs tasks = 1")]
    [InlineData("unique = url\nunique error = 1%", "select is missing")]
    [InlineData("select = *\nwindow = 1m", "is for aggregations")]
    [InlineData("select = *, path", "expected * alone")]
    [InlineData("select = a as x, b as x", "with different names")]
    public void Refuse_a_definition_that_is_unclear(string settings, string error) => Assert.Contains(
        error, Assert.Throws<DefinitionException>(() => Text.Definition(Topics + settings)).Message, StringComparison.Ordinal);

    /// <summary>Requests fail and freeze, and tasks are replaced while they run.</summary>
    [Theory]
    [MemberData(nameof(AllSeeds))]
    [Slow]
    public void Write_each_value_exactly_once(int seed)
    {
        const int RoughSteps = 200;
        (Random random, FakeStreams topics, FakeTimeProvider clock) = (new(seed), new(), new());
        var brokers = new TransactionalStreams(topics, PlantedFault.None);
        bool isUnique = seed % 2 == 0;
        PipelineDefinition definition =
            Text.Definition($"{Topics}select = *\n{(isUnique ? "unique = n\nunique error = 0.001%\nunique keys = 100k" : "")}");
        (List<string> sent, List<TaskCompletionSource> frozen, List<(PassingTask Task, Task Step)> tasks) = ([], [], []);
        topics.Create("in", 3);
        bool isRough = true;
        for (int step = 0; step < 2 * RoughSteps; isRough = ++step < RoughSteps)
        {
            if (isRough)
            {
                sent.Add($"{{\"n\":{random.Next(120)}}}");
                topics.Write("in", random.Next(3), (0, null, Text.Bytes(sent[^1])));
            }
            if (tasks.Count == 0 || (isRough && random.Next(20) == 0))
            {
                tasks.Add((new(definition, 1, brokers.Connect("id", DisturbAsync), Text.NoDecompressor, clock), Task.CompletedTask));
            }
            frozen.FindAll(_ => !isRough || random.Next(10) == 0).ForEach(static request => request.TrySetResult());
            tasks.RemoveAll(static task => task.Step.Exception?.InnerException is ReplacedException);
            Assert.All(tasks, static task => Assert.True(task.Step.Exception?.InnerException is null or IOException));
            tasks = tasks.ConvertAll(t => t.Step.IsCompleted ? (t.Task, t.Task.StepAsync(TestContext.Current.CancellationToken)) : t);
            clock.Advance(TimeSpan.FromSeconds(1));
            if (random.Next(3) == 0)
            {
                brokers.WriteMarkers();
            }
        }

        Assert.Equal((isUnique ? sent.Distinct() : sent).Order(), topics.Read("out").Select(static record => record.Value).Order());

        Task DisturbAsync()
        {
            int dice = isRough ? random.Next(40) : -1;
            frozen.AddRange(dice == 0 ? [new()] : []);
            return dice switch
            {
                0 => frozen[^1].Task,
                1 => Task.FromException(new IOException("the connection broke")),
                _ => Task.CompletedTask,
            };
        }
    }

    private static RecordPasser NewPasser(string settings) => Text.Definition(Topics + settings).NewPasser(Text.NoDecompressor);
}
