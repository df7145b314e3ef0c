using Skep.Pipelines.Counting;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Measures;
using Skep.Pipelines.Records;

namespace Skep.Pipelines.Tests;

public sealed class Fields_of_records
{
    private const string Record = """
        {"tags":["a",{"id":7},["x","y"]],"user":{"id":"ann","0":"zero"},"a/b":1,"service.name":"shop","flat[0]":"name","flat":["element"],
         "ids[]":5,"$":{"own":"dollar"}}
        """;

    [Theory]
    [InlineData("tags[0]", "a")]
    [InlineData("tags.0", "a")]
    [InlineData(".tags[1].id", "7")]
    [InlineData("$.tags[2][1]", "y")]
    [InlineData("$.user.id", "ann")]
    [InlineData("$['user']['id']", "ann")]
    [InlineData("user[\"id\"]", "ann")]
    [InlineData(".[\"service.name\"]", "shop")]
    [InlineData("[\"ids[]\"]", "5")]
    [InlineData("/user/id", "ann")]
    [InlineData("/a~1b", "1")]
    [InlineData("user.0", "zero")]
    [InlineData("flat[0]", "name")]
    [InlineData("$.own", "dollar")]
    public void Are_found_by_the_usual_ways_to_write_a_path(string path, string expected)
    {
        var field = new JsonPath(path);
        Assert.Null(field.Problem);
        Assert.Equal(JsonSearch.Found, field.Find(Text.Bytes(Record), out ReadOnlySpan<byte> value));
        Assert.Equal(Text.Bytes(expected), value);
    }

    [Theory]
    [InlineData("tags[3]")]
    [InlineData("tags[1]")]
    [InlineData("tags[0].id")]
    [InlineData("tags[id]")]
    [InlineData("$.user.name")]
    public void Are_missing_where_the_path_leads_to_no_single_value(string path) =>
        Assert.Equal(JsonSearch.Missing, new JsonPath(path).Find(Text.Bytes(Record), out _));

    [Theory]
    [InlineData("field = tags[*]", "brackets select one element")]
    [InlineData("field = tags[]", "brackets select one element")]
    [InlineData("field = tags[-1]", "brackets select one element")]
    [InlineData("field = tags[0:2]", "brackets select one element")]
    [InlineData("field = tags[0", "never closed")]
    [InlineData("field = tags[", "never closed")]
    [InlineData("field = tags['0]", "never closed")]
    [InlineData("field = user.*", "no wildcards")]
    [InlineData("field = user->id", "dots between")]
    [InlineData("field = $", "whole record")]
    [InlineData("field = $[0].id", "not an array")]
    [InlineData("filter = tags[*] = a", "brackets select one element")]
    [InlineData("filter = status = 500,502", "write a list as")]
    [InlineData("filter = status = [500, 502]", "write a list as")]
    [InlineData("filter = status = 500|502", "write a list as")]
    [InlineData("filter = status = 5xx", "no ranges or wildcards")]
    [InlineData("filter = status = 500..599", "no ranges or wildcards")]
    [InlineData("filter = status = 500 and status = 502", "exclude each other")]
    [InlineData("filter = ms < 5 and ms >= 5", "exclude each other")]
    [InlineData("filter = (status = 500 and ms > 5", "never closed")]
    [InlineData("filter = status in (404, 5xx)", "no ranges or wildcards")]
    [InlineData("filter = status = 500 or", "a condition is missing")]
    public void That_cannot_match_have_a_problem_and_their_stored_definitions_still_open(string line, string problem) =>
        Assert.Contains(problem, Definition(line).Problem, StringComparison.Ordinal);

    [Theory]
    [InlineData("field = user.id", false)]
    [InlineData("field = $type", false)]
    [InlineData("filter = ms >= 5 and ms <= 5 and ok = true", false)]
    [InlineData("filter = agent = Mozilla (KHTML, like Gecko)", false)]
    [InlineData("filter = city = \"Paris, Texas\" and accept = */*", false)]
    [InlineData("filter = city = Paris, Texas and path = /shop/* and list contains 1, 2", false)]
    [InlineData("field = tags[0]", true)]
    [InlineData("filter = $.user.id = ann", true)]
    [InlineData("filter = user.id != null", true)]
    [InlineData("filter = ok = True", true)]
    [InlineData("filter = status = 500, 502 and status > 501", true)]
    [InlineData("filter = status = 500 or status = 502", true)]
    [InlineData("filter = status in (500)", true)]
    [InlineData("disorder = 0s", true)]
    public void That_can_match_have_none_and_tell_whether_the_last_release_reads_them(string line, bool isNew)
    {
        PipelineDefinition definition = Definition(line);
        Assert.Equal((null, isNew), (definition.Problem, definition.IsNewSyntax));
    }

    [Theory]
    [InlineData("\uFEFF{\"id\":\"a\"}", "a")]
    [InlineData("\0\0\0\0{{\"id\":\"a\"}", "a")]
    [InlineData(" {\"id\":\"a\"}\r\n\0", "a")]
    [InlineData("""{"id":"a","text":"}\"{\\","rate":NaN}""", "a")]
    [InlineData("""{"id":1}""", "1")]
    [InlineData("""{"id":"1"}""", "1")]
    [InlineData("""{"id":1.0}""", "1")]
    [InlineData("""{"id":100}""", "100")]
    [InlineData("""{"id":10.50}""", "10.5")]
    [InlineData("""{"id":1.5e10}""", "1.5e10")]
    [InlineData("""{"id":"1.10"}""", "1.10")]
    public void Are_counted_under_the_key_that_the_producer_means(string record, string key)
    {
        var measure = new TopMeasure(1);
        new RecordCounter(null, new JsonPath("id"), measure).Add(Text.Bytes(record));
        Assert.Equal(Text.Bytes(key), Assert.Single(measure.Sketch.Top(1)).Key.ToArray());
    }

    [Theory]
    [InlineData("""{"id":"a","path":"/sh""")]
    [InlineData("""{"id":"a","path":"\""")]
    [InlineData("""{"id":"a","user":{"name":"b"}""")]
    [InlineData("""{"id":"a"}{"id":"b"}""")]
    [InlineData("{\"id\":\"a\"}\n{\"id\":\"b\"}")]
    [InlineData("")]
    public void Are_skipped_in_a_record_that_is_not_exactly_one_object(string record)
    {
        RecordCounter[] counters =
        [
            new(null, new JsonPath("id"), new TopMeasure(1)),
            new(RecordFilter.Parse("id = a"), null, new TopMeasure(1)),
            new(RecordFilter.Parse("other = null"), null, new TopMeasure(1)),
        ];
        Assert.All(counters, counter =>
        {
            counter.Add(Text.Bytes(record));
            Assert.Equal(1, counter.Tally[RecordFate.NotJson]);
        });
    }

    private static PipelineDefinition Definition(string line) =>
        Text.Definition($"source = a\ntarget = b\nsketch = count\nwindow = 1s\n{line}");
}
