using Skep.V1;
using Swarmctl.Events;

namespace Swarmctl.Tests.Events;

public sealed class EventCursorTests
{
    private readonly EventCursor _cursor = new();

    [Fact]
    public void Returns_each_row_once_and_the_oldest_first()
    {
        Assert.Equal("a b", Advance(Row("b", 2), Row("a", 1)));
        Assert.Equal("", Advance(Row("b", 2), Row("a", 1)));
        Assert.Equal("c d", Advance(Row("d", 3), Row("c", 2), Row("b", 2), Row("a", 1)));
    }

    [Fact]
    public void Returns_a_row_again_when_it_covers_more_tasks()
    {
        Advance(Row("b", 2), Row("1 failed", 1));

        Assert.Equal("2 failed", Advance(Row("b", 2), new(Row("2 failed", 1)) { LastAt = new() { Seconds = 5 } }));
    }

    [Fact]
    public void Does_not_repeat_the_past_of_another_leader()
    {
        Advance(Row("b", 20), Row("a", 10));

        Assert.Equal("leader", Advance(Row("leader", 30), Row("b", 19), Row("a", 11)));
    }

    private static HistoryRow Row(string summary, long seconds) => new() { Summary = summary, At = new() { Seconds = seconds } };

    private string Advance(params HistoryRow[] rows) =>
        string.Join(' ', _cursor.Advance(new() { Rows = { rows } }).Select(static row => row.Summary));
}
