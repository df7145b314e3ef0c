using System.Text;
using Skep.Pipelines.Definition;

namespace Skep.Pipelines.Tests;

public sealed class Definitions_as_users_write_them
{
    private const string Plain = "source = requests\nfield = user.id\nsketch = distinct\nwindow = 1m\ntarget = visitors\n";

    public static TheoryData<string, byte[]> Files() => new()
    {
        { "plain", Text.Bytes(Plain) },
        { "of Windows", Text.Bytes(Plain.Replace("\n", "\r\n", StringComparison.Ordinal)) },
        { "with a byte-order mark", [.. Encoding.UTF8.Preamble, .. Text.Bytes(Plain)] },
        { "UTF-16", [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(Plain)] },
        { "UTF-16 without a mark", Encoding.Unicode.GetBytes(Plain) },
        { "UTF-16, big-endian", [.. Encoding.BigEndianUnicode.Preamble, .. Encoding.BigEndianUnicode.GetBytes(Plain)] },
        { "with colons", Text.Bytes(Plain.Replace(" =", ":", StringComparison.Ordinal)) },
        { "in capitals", Text.Bytes("SOURCE=requests\nField=user.id\nSketch=DISTINCT\nWindow = 1 m\nTarget=visitors") },
        { "with quotes", Text.Bytes("source = \"requests\"\nfield = 'user.id'\nsketch = “distinct”\nwindow = \"60s\"\ntarget = visitors") },
        { "with comments", Text.Bytes("# visitors\n\n" + Plain.Replace("1m", "1m   # a minute", StringComparison.Ordinal)) },
    };

    [Theory]
    [MemberData(nameof(Files))]
    public void Say_the_same(string how, byte[] file)
    {
        PipelineDefinition read = DefinitionReader.Read(file, "visitors");
        Assert.True(
            (read.Name, read.Source, read.Field?.Text, $"{read.Sketch}", read.Window, read.Target)
                == ("visitors", "requests", "user.id", "distinct", TimeSpan.FromMinutes(1), "visitors"),
            how);
    }

    [Theory]
    [InlineData("window = 1m", "window = soon", "line 4: window = soon: expected a duration from 1s to 24h0m0s, such as 30s, 1m or 1h30m")]
    [InlineData("window = 1m", "window = 0s", "line 4: window = 0s: expected a duration from 1s")]
    [InlineData("window = 1m", "", "window is missing: specify the length of a window, for instance window = 1m")]
    [InlineData("window = 1m", "windw = 1m", "line 4: windw = 1m: there is no such key; did you mean window?")]
    [InlineData("window = 1m", "window = 1m\nwindow = 2m", "line 5: window = 2m: line 4 has this key, too: keep one of them")]
    [InlineData("window = 1m", "[window]", "line 4: \"[window]\" is not a setting: expected key = value")]
    [InlineData("distinct", "mode", "line 3: sketch = mode: \"mode\" is not a sketch: expected distinct, top 10 or count")]
    [InlineData("distinct", "top 5000", "line 3: sketch = top 5000: \"top 5000\": expected a number from 1 to 1000 after top")]
    [InlineData("target = visitors", "target = requests", "line 5: target = requests: is also the source")]
    [InlineData("target = visitors", "target = my visitors", "a topic has at most 249 letters, digits, dots, - and _")]
    [InlineData("field = user.id", "filter = status >= high", "status >= high: expected a number after >=")]
    [InlineData("field = user.id", "tasks = none", "line 2: tasks = none: expected a number from 1 to 1000")]
    [InlineData("field = user.id", "memory = lots", "line 2: memory = lots: invalid size")]
    [InlineData("field = user.id", "name = a b", "line 2: \"a b\" is not a valid pipeline name")]
    [InlineData("distinct", "p999", "percentiles such as p99.9")]
    [InlineData("field = user.id\nsketch = distinct", "sketch = sum", "line 2: sketch = sum: needs a field with numbers")]
    [InlineData("field = user.id", "groups = 5", "line 2: groups = 5: limits the number of groups, but there are none")]
    [InlineData("field = user.id", "group by = a\ngroups = 1001", "line 3: groups = 1001: expected a number from 1 to 1000")]
    [InlineData("field = user.id", "group by = a,", "expected 1 to 4 different fields")]
    [InlineData("field = user.id", "time = times[*]", "brackets select one element")]
    [InlineData("field = user.id", "disorder = 61m", "line 2: disorder = 61m: expected at most 60 windows")]
    public void Say_in_which_line_they_are_wrong_and_how_to_fix_it(string line, string wrong, string error)
    {
        DefinitionException e = Assert.Throws<DefinitionException>(
            () => Text.Definition(Plain.Replace(line, wrong, StringComparison.Ordinal)));
        Assert.StartsWith(error, e.Message[Math.Max(0, e.Message.IndexOf(error, StringComparison.Ordinal))..], StringComparison.Ordinal);
    }

    [Fact]
    public void Are_refused_in_an_encoding_that_is_not_known()
    {
        DefinitionException e = Assert.Throws<DefinitionException>(
            () => DefinitionReader.Read(Encoding.Latin1.GetBytes(Plain + "filter = city = Zürich"), "visitors"));
        Assert.EndsWith("save it as UTF-8", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Need_more_memory_with_more_partitions_and_less_with_more_tasks()
    {
        PipelineDefinition one = Text.Definition(Plain.Replace("distinct", "top 100", StringComparison.Ordinal));
        Assert.True(one.BytesNeeded(100) > one.BytesNeeded(10));
        Assert.True((one with { Tasks = 10 }).BytesNeeded(100) < one.BytesNeeded(100));
        Assert.InRange(Text.Definition(Plain).BytesNeeded(12), 1, Text.Definition(Plain).MemoryBytes);
    }
}
