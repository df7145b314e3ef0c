using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Agent.Executors;
using Skep.Agent.Executors.Docker;
using static Skep.Agent.Tests.Executors.Docker.DockerRun;

namespace Skep.Agent.Tests.Executors.Docker;

[Needs(Need.Docker)]
public sealed class ContainerLogTests(EngineFixture fixture)
{
    [Fact]
    public async Task Lines_come_with_their_stream_and_time()
    {
        await using var run = new DockerRun(await fixture.GetAsync());
        SwarmTask task = Shell("echo out; echo err >&2");
        await run.OutputOfAsync(task);
        List<LogMessage> messages = await MessagesOfAsync(run.Controller(task));
        Assert.Contains(messages, m => m.Stream == LogStream.Stdout && m.Data.ToStringUtf8() == "out\n");
        Assert.Contains(messages, m => m.Stream == LogStream.Stderr && m.Data.ToStringUtf8() == "err\n");
        Assert.All(
            messages,
            m => Assert.InRange(m.Timestamp.ToDateTimeOffset(), DateTimeOffset.UtcNow.AddMinutes(-5), DateTimeOffset.UtcNow.AddMinutes(1)));
    }

    [Fact]
    public async Task Streams_tail_and_since_choose_what_is_read()
    {
        await using var run = new DockerRun(await fixture.GetAsync());
        SwarmTask task = Shell("echo e >&2; sleep 0.1; echo 1; echo 2; echo 3; sleep 0.05; echo 4");
        await run.OutputOfAsync(task);
        IController controller = run.Controller(task);
        Assert.Equal("e\n", await LogOfAsync(controller, new LogSubscriptionOptions { Streams = { LogStream.Stderr } }));
        Assert.Equal("3\n4\n", await LogOfAsync(controller, new LogSubscriptionOptions { Streams = { LogStream.Stdout }, Tail = -3 }));
        Assert.Equal("3\n4\n", await LogOfAsync(controller, new LogSubscriptionOptions { Streams = { LogStream.Stdout }, Tail = 2 }));
        Timestamp last = (await MessagesOfAsync(controller, new LogSubscriptionOptions { Streams = { LogStream.Stdout } }))[^1].Timestamp;
        Assert.Equal("4\n", await LogOfAsync(controller, new LogSubscriptionOptions { Since = last }));
    }

    [Fact]
    public async Task Following_begins_before_the_container_does_and_ends_with_it()
    {
        await using var run = new DockerRun(await fixture.GetAsync());
        SwarmTask task = Shell("echo one; sleep 0.3; echo two");
        IController controller = run.Controller(task);
        Task<string> log = LogOfAsync(controller, new LogSubscriptionOptions { Follow = true });
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());
        Assert.Equal("one\ntwo\n", await log);
    }

    [Fact]
    public async Task A_terminal_has_one_stream_of_lines()
    {
        await using var run = new DockerRun(await fixture.GetAsync());
        SwarmTask task = Shell("echo a; echo b >&2", t => t.Spec.Container.Tty = true);
        await run.OutputOfAsync(task);
        List<LogMessage> messages = await MessagesOfAsync(run.Controller(task));
        Assert.Equal(["a\r\n", "b\r\n"], messages.Select(m => m.Data.ToStringUtf8()));
        Assert.All(messages, m => Assert.Equal(LogStream.Stdout, m.Stream));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_long_line_has_all_of_its_bytes_and_no_others(bool hasTerminal)
    {
        await using var run = new DockerRun(await fixture.GetAsync());
        SwarmTask task = Shell(
            "i=0; while [ $i -lt 5000 ]; do printf '%05d äöü' $i; i=$((i+1)); done; echo", t => t.Spec.Container.Tty = hasTerminal);
        await run.OutputOfAsync(task);
        List<LogMessage> messages = await MessagesOfAsync(run.Controller(task));
        string expected = string.Concat(Enumerable.Range(0, 5000).Select(i => $"{i:D5} äöü")) + (hasTerminal ? "\r\n" : "\n");
        Assert.Equal(expected, System.Text.Encoding.UTF8.GetString([.. messages.SelectMany(m => m.Data)]));
        Assert.All(messages, m => Assert.NotNull(m.Timestamp));
    }

    [Fact]
    public async Task A_terminal_that_never_ends_its_line_is_read_piece_by_piece()
    {
        // Whoever shows progress ends lines with a carriage return alone.
        byte[] written =
        [
            .. Enumerable.Range(0, 150_000).SelectMany(i => System.Text.Encoding.ASCII.GetBytes($"{i:D7} %\r")),
            (byte)'\n',
            .. "next\n"u8,
        ];
        using var sent = new MemoryStream();
        foreach (byte[] line in new[] { written[..^5], written[^5..] })
        {
            foreach (byte[] piece in line.Chunk(16 * 1024))
            {
                sent.Write("2026-01-02T03:04:05.678901234Z "u8);
                sent.Write(piece);
            }
        }

        sent.Position = 0;
        var reader = System.IO.Pipelines.PipeReader.Create(sent);
        var read = new MemoryStream();
        while (await ContainerLog.PieceAsync(reader, TestContext.Current.CancellationToken) is { } message)
        {
            Assert.Equal(678_901_234, message.Timestamp.Nanos);
            message.Data.WriteTo(read);
        }

        Assert.Equal(written, read.ToArray());
    }
}
