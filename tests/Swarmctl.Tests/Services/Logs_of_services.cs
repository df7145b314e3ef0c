using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Swarmctl.Services;

namespace Swarmctl.Tests.Services;

/// <summary>What <c>service logs</c> makes of the messages of several nodes.</summary>
public sealed class Logs_of_services
{
    private readonly LogLines _lines = new();

    [Fact]
    public void Pieces_of_a_line_become_one_line_with_the_time_of_the_first()
    {
        byte[] text = Encoding.UTF8.GetBytes("long ä line\n");
        Add("t1", 1, text[..6]);
        Add("t2", 2, "between\n"u8.ToArray());
        Add("t1", 3, text[6..]);
        Assert.Equal(["1 t1 long ä line\n", "2 t2 between\n"], Texts(_lines.TakeComplete()));
    }

    [Fact]
    public void Lines_of_several_tasks_come_in_the_order_of_time_and_of_each_task()
    {
        foreach ((string task, long at, string text) in ((string, long, string)[])
        [
            ("t1", 5, "a\n"),
            ("t1", 5, "b\n"),
            ("t1", 9, "c\n"),
            ("t2", 1, "d\n"),
            ("t2", 7, "e\n"),
        ])
        {
            Add(task, at, Encoding.UTF8.GetBytes(text));
        }
        Assert.Equal("dabec", string.Concat(_lines.TakeAll().Select(l => (char)l.Bytes.Span[0])));
    }

    [Fact]
    public void A_line_without_an_end_waits_until_nothing_more_comes()
    {
        Add("t1", 1, "half"u8.ToArray());
        Assert.Empty(_lines.TakeComplete());
        Assert.Equal(["1 t1 half"], Texts(_lines.TakeAll()));
        Assert.Empty(_lines.TakeAll());
    }

    [Fact]
    public void If_too_many_lines_wait_the_oldest_are_printed()
    {
        byte[] line = [.. new byte[1_000_000], (byte)'\n'];
        int taken = 0;
        for (int i = 0; i < 200; i++)
        {
            Add("t1", i, line);
            foreach (LogLine old in _lines.TakeExcess())
            {
                Assert.Equal(taken++, old.Time!.Seconds);
            }
        }
        Assert.InRange(taken, 100, 199);
    }

    [Fact]
    public async Task Lines_of_a_log_that_is_followed_are_written_however_fast_others_come()
    {
        var time = new FakeTimeProvider();
        var written = new List<(double Seconds, int Lines)>();
        await ServiceLogs.ReadAsync(
            new SteadyLog(time, TimeSpan.FromMilliseconds(30), 100),
            _lines,
            time,
            taken =>
            {
                if (taken.Count > 0)
                {
                    written.Add(((time.GetUtcNow() - time.Start).TotalSeconds, taken.Count));
                }
                return Task.CompletedTask;
            },
            TestContext.Current.CancellationToken);
        Assert.InRange(written.Count, 20, 30);
        Assert.InRange(written[0].Seconds, 0.1, 0.2);
        Assert.Equal(100, written.Sum(static w => w.Lines) + _lines.TakeAll().Count);
    }

    [Fact]
    public async Task Bytes_that_are_no_text_are_written_unchanged()
    {
        byte[] bytes = [0xFF, 0x00, 0xC3, (byte)'\n'];
        using var written = new MemoryStream();
        await using (var writer = new StreamWriter(written, new UTF8Encoding(false)))
        {
            await writer.WriteAsync("> ");
            await ServiceLogs.WriteBytesAsync(writer, bytes, TestContext.Current.CancellationToken);
        }
        Assert.Equal([(byte)'>', (byte)' ', .. bytes], written.ToArray());
    }

    [Theory]
    [InlineData("42m", "2026-01-31T11:18:00Z")]
    [InlineData("1h30m", "2026-01-31T10:30:00Z")]
    [InlineData("2026-01-30T01:02:03Z", "2026-01-30T01:02:03Z")]
    [InlineData("1769774523", "2026-01-30T12:02:03Z")]
    public void Since_takes_a_time_or_how_long_ago(string text, string expected) =>
        Assert.Equal(
            DateTimeOffset.Parse(expected), ServiceLogs.SinceOf(text, DateTimeOffset.Parse("2026-01-31T12:00:00Z")).ToDateTimeOffset());

    [Theory]
    [InlineData("yesterday")]
    [InlineData("")]
    [InlineData("12:30")]
    public void Since_refuses_what_is_no_time(string text) =>
        Assert.Contains(
            "expected a timestamp (2026-01-31T12:00:00Z) or a relative time",
            Assert.Throws<UserException>(() => ServiceLogs.SinceOf(text, DateTimeOffset.UnixEpoch)).Message,
            StringComparison.Ordinal);

    private void Add(string task, long seconds, byte[] data) => _lines.Add(Message(task, seconds, data));

    private static LogMessage Message(string task, long seconds, byte[] data) => new()
    {
        Context = new() { TaskId = task },
        Stream = LogStream.Stdout,
        Timestamp = new Timestamp { Seconds = seconds },
        Data = ByteString.CopyFrom(data),
    };

    private static IEnumerable<string> Texts(IEnumerable<LogLine> of) =>
        of.Select(l => $"{l.Time!.Seconds} {l.Context.TaskId} {Encoding.UTF8.GetString(l.Bytes.Span)}");

    /// <summary>A log that always has another line by the time it is asked.</summary>
    private sealed class SteadyLog(FakeTimeProvider time, TimeSpan every, int count) : IAsyncStreamReader<SubscribeLogsMessage>
    {
        private int _read;

        public SubscribeLogsMessage Current => new() { Messages = { Message("t1", _read, "line\n"u8.ToArray()) } };

        public Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            time.Advance(every);
            return Task.FromResult(_read++ < count);
        }
    }
}
