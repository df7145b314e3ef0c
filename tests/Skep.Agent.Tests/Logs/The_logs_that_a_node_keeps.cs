using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Time.Testing;
using Skep.Agent.Logs;
using Skep.V1;

namespace Skep.Agent.Tests.Logs;

public sealed class The_logs_that_a_node_keeps : IAsyncDisposable
{
    private const long MiB = 1 << 20;

    private readonly string _root = Directory.CreateTempSubdirectory("skep-logs-").FullName;

    // It begins at the real time, which the files have.
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly KeptLog _log = new(Microsoft.Extensions.Logging.LogLevel.Information);
    private readonly List<string> _exported = [];
    private readonly DateTimeOffset _firstWrite = DateTimeOffset.UtcNow.AddMinutes(-1);
    private KeptLogs _logs;
    private volatile string? _failure;

    public The_logs_that_a_node_keeps() => _logs = Open();

    private string LogDirectory => Path.Combine(_root, "logs");

    private DateTimeOffset Now => _time.GetUtcNow();

    public async ValueTask DisposeAsync()
    {
        await _logs.DisposeAsync();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public async Task Outlive_their_tasks_and_the_daemon_and_are_searched_by_time_and_pattern()
    {
        await RunAsync("web", "t1", task => task.Write(Now.AddHours(-3), "start\n", "ERROR one\r\n"));
        await RunAsync("web", "t2", task => task.Write(Now.AddHours(-2), "error two\n", "no end"));
        await RunAsync("db", "t3", task => task.Write(Now, "error of another service\n"));
        await RestartAsync();

        Assert.Equal(["start\n", "ERROR one\r\n", "error two\n", "no end"], await SearchAsync("web"));
        Assert.Equal(
            ["ERROR one\r\n", "error two\n"], await SearchAsync("web", new() { Pattern = "^error (one|two)$", IgnoreCase = true }));
        Assert.Equal(["no end\n"], await SearchAsync("web", new() { Pattern = "end" }));
        Assert.Equal(["error two\n", "no end"], await SearchAsync("web", new() { Since = Now.AddHours(-2).ToTimestamp() }));
        Assert.Equal(["ERROR one\r\n"], await SearchAsync("web", new() { Until = Now.AddHours(-2).ToTimestamp(), Tail = 1 }));
        Assert.Equal(["ERROR one\r\n", "error two\n", "no end"], await SearchAsync("web", new() { Tail = 3 }));
        Assert.Empty(await SearchAsync("web", new() { Tail = 0 }));
    }

    [Fact]
    public async Task Continue_after_a_restart_without_repeating_or_losing_a_line_of_the_same_time()
    {
        LoggingTask task = await FollowAsync(static (t, now) => t.Write(now, "a\n", "a\n"), lines: 2);
        await RestartAsync();
        task.Write(_firstWrite, "a\n", "b\n");

        await EndAsync(task);
        await RestartAsync();
        await EndAsync(task);

        Assert.Equal(["a\n", "a\n", "a\n", "b\n"], await SearchAsync("web"));
        Assert.Equal(["a\n", "a\n", "a\n", "b\n"], _exported);
    }

    [Fact]
    public async Task Are_fetched_again_after_a_torn_write()
    {
        LoggingTask task = await FollowAsync(static (t, now) => t.Write(now, "first\n", "second\n"), lines: 2);
        await _logs.DisposeAsync();
        await using (FileStream file = File.OpenWrite(Directory.GetFiles(LogDirectory, "*", SearchOption.AllDirectories).Single()))
        {
            file.SetLength(file.Length - 3);
        }
        _logs = Open();

        await EndAsync(task);

        Assert.Equal(["first\n", "second\n"], await SearchAsync("web"));
    }

    [Fact]
    public async Task Mark_what_the_engine_has_deleted_and_hold_what_it_no_longer_has()
    {
        LoggingTask task = await FollowAsync(static (t, now) => t.Write(now, "old\n"), lines: 1);
        await RestartAsync();
        task.Write(Now, "lost\n");
        task.Write(Now.AddSeconds(1), "new\n");
        task.Rotate(kept: 1);

        Assert.Equal(["old\n", "new\n"], await SearchAsync("web", live: task));
        await EndAsync(task);

        List<string> found = await SearchAsync("web", new() { Pattern = "lost|new" });
        Assert.Matches("^skep: lines since .* may be missing here, because its runtime had deleted them.*\nnew\n$", string.Concat(found));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Continue_after_a_record_that_the_engine_cannot_read(bool keepsRunning)
    {
        LoggingTask task = await FollowAsync(static (task, at) => task.Write(at, "before\n"), lines: 1);

        task.Tear();
        task.Write(_firstWrite.AddSeconds(1), "after\n");
        await (keepsRunning ? UntilAsync("it is passed", () => _exported.Contains("after\n")) : EndAsync(task));

        Assert.Matches("^before\nskep: .* cannot read them\nafter\n$", string.Concat(await SearchAsync("web")));
        Assert.Equal(await SearchAsync("web"), await SearchAsync("web", live: task));
    }

    [Fact]
    public async Task Have_no_gap_after_a_last_line_that_was_written_slowly()
    {
        await RunAsync("web", "t1", task =>
        {
            task.Write(Now, "copying... ");
            task.Write(Now.AddSeconds(5), "done\n");
        });

        Assert.Equal(["copying... done\n"], await SearchAsync("web"));
    }

    [Fact]
    public async Task Have_the_last_lines_of_a_task_that_logs_too_fast_and_say_that_others_are_missing()
    {
        var line = ByteString.CopyFromUtf8(new string('x', 16_000) + "\n");
        await RunAsync("web", "t1", task =>
        {
            for (int i = 0; i < 10_000; i++)
            {
                task.Write(Now.AddTicks(i), line);
            }
            task.Write(Now.AddSeconds(1), "the end\n");
        });

        Assert.Matches(
            "^skep: .* logs more than 2.0 MiB per second\nthe end\n$", string.Concat(await SearchAsync("web", new() { Pattern = "end" })));
    }

    [Fact]
    public async Task Of_a_quiet_service_are_not_pushed_out_by_a_noisy_one()
    {
        await RestartAsync(new(TimeSpan.FromDays(7), 2 * MiB));
        await RunAsync("quiet", "t1", task => task.Write(Now, "the cause\n"));

        await RunAsync("noisy", "t2", task => task.Write(Now, [.. Enumerable.Range(0, 20_000).Select(static i => $"{i,1000}\n")]));

        Assert.Equal(["the cause\n"], await SearchAsync("quiet"));
        Assert.EndsWith(" 19999\n", (await SearchAsync("noisy"))[^1], StringComparison.Ordinal);
        Assert.InRange(new DirectoryInfo(LogDirectory).GetFiles("*", SearchOption.AllDirectories).Sum(static f => f.Length), MiB, 2 * MiB);
    }

    [Fact]
    public async Task Are_deleted_after_their_retention()
    {
        await RunAsync("old", "t1", task => task.Write(Now, "line\n"));
        _time.Advance(TimeSpan.FromDays(6.9));
        await RestartAsync();
        Assert.Single(await SearchAsync("old"));

        _time.Advance(TimeSpan.FromDays(0.2));
        await RestartAsync();

        Assert.Empty(await SearchAsync("old"));
        Assert.Empty(Directory.GetFileSystemEntries(LogDirectory));
    }

    [Fact]
    public async Task Keep_binary_output_and_find_a_match_across_the_pieces_of_a_long_line()
    {
        byte[] binary = [.. Enumerable.Range(0, 256).Select(static b => (byte)b).Where(static b => b != '\n'), (byte)'\n'];
        await RunAsync("web", "t1", task =>
        {
            task.Write(Now, new string('a', 16_384) + "nee");
            task.Write(Now, ByteString.CopyFrom(binary), LogStream.Stderr);
            task.Write(Now, "dle\n");
            task.Write(Now, [.. Enumerable.Repeat(new string('b', 16_384), 100)]);
        });

        List<LogMessage> all = await MessagesAsync("web", new(), null);
        Assert.Equal((LogStream.Stderr, ByteString.CopyFrom(binary)), (all[0].Stream, all[0].Data));
        Assert.Equal(100 * 16_384, all.Skip(2).Sum(static message => message.Data.Length));
        Assert.All(all, static message => Assert.InRange(message.Data.Length, 1, LineJoiner.MaxLineBytes));
        Assert.Equal(16_384 + "needle\n".Length, Assert.Single(await SearchAsync("web", new() { Pattern = "needle" })).Length);
    }

    [Fact]
    public async Task That_could_not_be_written_are_fetched_once_the_disk_works_again()
    {
        await File.WriteAllTextAsync(LogDirectory, "in the way");
        var task = new LoggingTask("web", "t1");
        task.Write(Now, "line\n");
        _logs.Observe(task.Running, task);
        await UntilAsync("the write fails", () => _log.Of(8941).Any());

        File.Delete(LogDirectory);
        await EndAsync(task);

        Assert.Equal(["line\n"], await SearchAsync("web"));
        Assert.Single(_log.Of(8942));
    }

    [Fact]
    public async Task That_were_lost_to_a_failing_disk_are_reported_and_marked_once_it_works_again()
    {
        await File.WriteAllTextAsync(LogDirectory, "in the way");
        var task = new LoggingTask("web", "t1");
        task.Write(Now, "line\n");
        _logs.Observe(task.Running, task);
        await UntilAsync("the failure is reported", () => _failure is not null);
        await _logs.FinishAsync("t1");

        File.Delete(LogDirectory);
        await UntilAsync("the failure has ended", () => _failure is null);

        Assert.StartsWith("skep: the last lines of this task may be missing", Assert.Single(await SearchAsync("web")));
    }

    [Theory]
    [InlineData(100_000, 90_000, 0, 5_000)] // 5 %
    [InlineData(1_000_000, 900_000, 0, 10_240)] // at most 10 GiB
    [InlineData(100_000, 1_048, 3_000, 2_000)] // 2 GiB stay free
    [InlineData(100_000, 0, 100, 8)]
    public void Give_way_to_other_data(long disk, long free, long used, long budget) =>
        Assert.Equal(budget * MiB, LogRetention.Default.BudgetBytes(disk * MiB, free * MiB, used * MiB));

    private KeptLogs Open(LogRetention? retention = null) => new(
        LogDirectory,
        retention ?? new(TimeSpan.FromDays(7), 200 * MiB),
        (_, _, _, line) =>
        {
            lock (_exported)
            {
                _exported.Add(line.Length < 100 ? System.Text.Encoding.UTF8.GetString(line.Span) : "");
            }
        },
        reason => _failure = reason,
        _time,
        _log);

    private async Task RestartAsync(LogRetention? retention = null)
    {
        await _logs.DisposeAsync();
        _logs = Open(retention);
    }

    private Task UntilAsync(string what, Func<bool> isMet) => Poll.UntilAsync(what, () =>
    {
        _time.Advance(TimeSpan.FromMilliseconds(200));
        return isMet();
    });

    private async Task<LoggingTask> FollowAsync(Action<LoggingTask, DateTimeOffset> write, int lines)
    {
        var task = new LoggingTask("web", "t1");
        write(task, _firstWrite);
        _logs.Observe(task.Running, task);
        await UntilAsync("the lines are kept", () => _exported.Count == lines);
        return task;
    }

    private Task RunAsync(string service, string id, Action<LoggingTask> write)
    {
        var task = new LoggingTask(service, id);
        write(task);
        return EndAsync(task);
    }

    private Task EndAsync(LoggingTask task)
    {
        _logs.Observe(task.Ended, task);
        return _logs.FinishAsync(task.Running.Id);
    }

    private async Task<List<string>> SearchAsync(string service, LogQuery? query = null, LoggingTask? live = null) =>
        (await MessagesAsync(service, query ?? new(), live)).ConvertAll(static message => message.Data.ToStringUtf8());

    private async Task<List<LogMessage>> MessagesAsync(string service, LogQuery query, LoggingTask? live)
    {
        List<LogMessage> found = [];
        var search = new LogSearch(query, lines => Task.Run(() => found.AddRange(lines.Messages)), _time, CancellationToken.None);
        LiveLog[] tasks = live is null ? [] : [new(new(service, live.Running.Id, 1), live, IsKept: false)];
        Assert.Null(await search.RunAsync(await _logs.Archive.ListAsync([service], CancellationToken.None), tasks));
        return found;
    }
}
