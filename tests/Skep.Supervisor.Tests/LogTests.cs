using System.Text;
using CsCheck;
using Skep.Agent.Executors.Process;
using Skep.Supervisor.Logs;
using Skep.Supervisor.Protocol;
using static Skep.Supervisor.Tests.SupervisorHarness;

namespace Skep.Supervisor.Tests;

public sealed class LogTests
{
    [Fact]
    [Needs(Need.Root)]
    public async Task A_log_keeps_its_maximum_size_by_dropping_the_oldest_lines()
    {
        await using var h = new SupervisorHarness();
        await h.RunAsync(Shell("t", "seq 1 200000") with { LogMaxBytes = 256 * 1024 });
        long size = Directory.EnumerateFiles(h.StateDir + "/processes/t", "log.*").Sum(path => new FileInfo(path).Length);
        Assert.InRange(size, 128 * 1024, 256 * 1024);
        string[] lines = (await h.LogOf("t")).Trim().Split('\n');
        Assert.Equal("200000", lines[^1]);
        Assert.Equal(Enumerable.Range(200_001 - lines.Length, lines.Length), lines.Select(int.Parse));
    }

    [Fact]
    [Needs(Need.Root)]
    public async Task Tail_and_since_select_lines()
    {
        await using var h = new SupervisorHarness();
        await h.RunAsync(Shell("t", "seq 1 100; echo noise >&2"));
        Assert.Equal("99\n100\n", await h.LogOf("t", new LogRequest("t", Stderr: false, Tail: 2)));
        Assert.Equal("", await h.LogOf("t", new LogRequest("t", Tail: 0)));
        long inAnHour = (DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 3600) * 1_000_000_000;
        Assert.Equal("", await h.LogOf("t", new LogRequest("t", SinceUnixNs: inAnHour)));
    }

    [Fact]
    [Needs(Need.Root)]
    public async Task A_line_that_takes_several_records_counts_as_one_for_the_tail()
    {
        await using var h = new SupervisorHarness();
        await h.RunAsync(Shell("t", "echo first; head -c 50000 /dev/zero | tr '\\0' x; echo; printf last"));
        string both = await h.LogOf("t", new LogRequest("t", Tail: 2));
        Assert.Equal((new string('x', 50_000) + "\nlast").Length, both.Length);
        Assert.Equal("last", await h.LogOf("t", new LogRequest("t", Tail: 1)));
    }

    [Fact]
    [Needs(Need.Root)]
    public async Task A_follower_gets_new_lines_immediately_and_ends_with_the_task()
    {
        await using var h = new SupervisorHarness();
        await h.Client.StartAsync(Shell("t", "trap 'echo last; exit' TERM; echo first; while :; do sleep 0.01; done"), h.Ct);
        string text = "";
        await foreach (LogEntry entry in h.Client.ReadLogAsync(new LogRequest("t", Follow: true), h.Ct))
        {
            text += Encoding.UTF8.GetString(entry.Data);
            if (text == "first\n")
            {
                await h.Client.StopAsync("t", 0, 20_000, h.Ct);
            }
        }
        Assert.Equal("first\nlast\n", text);
    }

    [Fact]
    [Needs(Need.Root)]
    public async Task A_follower_that_does_not_read_uses_no_memory_and_does_not_delay_the_task()
    {
        await using var h = new SupervisorHarness();
        await h.Client.StartAsync(Shell("t", "read x < /proc/self/stat; seq 1 2000000; echo done") with { LogMaxBytes = 256 * 1024 }, h.Ct);
        IAsyncEnumerator<LogEntry> reader = h.Client.ReadLogAsync(new LogRequest("t", Follow: true), h.Ct).GetAsyncEnumerator(h.Ct);
        Assert.True(await reader.MoveNextAsync());
        Assert.Equal(0, (await h.EndOf("t")).ExitCode);
        string status = File.ReadAllLines($"/proc/{await h.SupervisorPid()}/status").Single(
            l => l.StartsWith("VmRSS:", StringComparison.Ordinal));
        Assert.True(long.Parse(status.Split(' ', StringSplitOptions.RemoveEmptyEntries)[^2]) < 150_000, status);
        await reader.DisposeAsync();
    }

    [Fact]
    public void Lines_are_complete_however_their_bytes_arrive()
    {
        Gen.Select(Gen.Byte[0, 20].Select(b => b == 0 ? (byte)'\n' : b).Array[0, 300], Gen.Int[1, 50].Array[1, 20]).ForAll((bytes, cuts) =>
        {
            var splitter = new LineSplitter();
            var records = new List<byte[]>();
            void Add(ReadOnlySpan<byte> record) => records.Add(record.ToArray());
            for (int at = 0, cut = 0; at < bytes.Length; cut++)
            {
                int size = Math.Min(cuts[cut % cuts.Length], bytes.Length - at);
                splitter.Feed(bytes.AsSpan(at, size), Add);
                at += size;
            }
            splitter.Flush(Add);
            return records.SelectMany(r => r).SequenceEqual(bytes)
                && records.SkipLast(1).All(r => r[^1] == '\n' && r.AsSpan().IndexOf((byte)'\n') == r.Length - 1);
        });
    }

    [Fact]
    public void An_endless_line_is_split_into_records_of_maximum_size()
    {
        var splitter = new LineSplitter();
        var sizes = new List<int>();
        void Add(ReadOnlySpan<byte> record) => sizes.Add(record.Length);
        splitter.Feed(new byte[10_000], Add);
        splitter.Feed(new byte[30_000], Add);
        splitter.Flush(Add);
        Assert.Equal([LineSplitter.MaxRecordBytes, LineSplitter.MaxRecordBytes, 40_000 - (2 * LineSplitter.MaxRecordBytes)], sizes);
    }

    [Fact]
    public void An_incomplete_record_after_a_kill_is_skipped()
    {
        string directory = Directory.CreateTempSubdirectory("skep-log-").FullName;
        try
        {
            using (var log = new LogAppender(directory, 1024 * 1024))
            {
                log.Add(LogFormat.Stdout, 1, "whole\n"u8);
            }
            using (FileStream torn = File.Open(LogFormat.PathOf(directory, 0), FileMode.Append))
            {
                torn.Write([1, 2, 3]);
            }
            using (var log = new LogAppender(directory, 1024 * 1024))
            {
                log.Add(LogFormat.Stdout, 2, "next\n"u8);
            }
            using var cursor = new LogCursor(directory);
            var texts = new List<string>();
            while (cursor.TryNext(out _, out _, out ReadOnlySpan<byte> record))
            {
                texts.Add(Encoding.UTF8.GetString(record));
            }
            Assert.Equal(["whole\n", "next\n"], texts);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }
}
