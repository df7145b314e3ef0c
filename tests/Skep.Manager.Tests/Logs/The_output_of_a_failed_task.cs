using System.Text;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Time.Testing;
using Skep.Manager.Logs;
using Skep.Manager.Tests.Support;
using Skep.Manager.Why;
using Skep.V1;
using static Skep.Manager.Tests.Logs.LogFixture;

namespace Skep.Manager.Tests.Logs;

public sealed class The_output_of_a_failed_task
{
    private readonly FakeTimeProvider _clock = new();

    [Fact]
    public async Task Is_part_of_its_reason_only_on_request_and_is_fetched_once()
    {
        await using LogFixture f = await StartedAsync();
        (WhyExplainer why, LogStream<SubscriptionMessage> agent) = await FailAsync(f);

        Task<Reason> explained = ReasonAsync(why, withOutput: true);
        SubscriptionMessage request = await agent.Messages.NextAsync("the request for the log");
        LogStream<PublishLogsMessage> publisher = f.Publish("n1");
        await publisher.SendAsync(Line(request.Id, "n1", "FATAL: SMTP_HOST is not set\n"));
        await publisher.SendAsync(new() { SubscriptionId = request.Id, Close = true });
        await explained.Within("the explanation");

        Assert.Equal(["FATAL: SMTP_HOST is not set"], (await explained).Output);
        Assert.Equal(-LogTail.MaxLines - 1, request.Options.Tail);
        Task<Reason> again = ReasonAsync(why, withOutput: true);
        await again.Within("the explanation, without the agent");
        Assert.Equal(await explained, await again);
        Assert.Empty((await ReasonAsync(why, withOutput: false)).Output);
    }

    [Fact]
    public async Task Is_left_out_if_its_node_does_not_respond()
    {
        await using LogFixture f = await StartedAsync();
        (WhyExplainer why, LogStream<SubscriptionMessage> agent) = await FailAsync(f);

        Task<Reason> explained = ReasonAsync(why, withOutput: true);
        await agent.Messages.NextAsync("the request for the log");
        _clock.Advance(FailureOutputs.Timeout);
        await explained.Within("the explanation");

        Assert.Equal((Reason.Types.Kind.Failed, 0), ((await explained).Kind, (await explained).Output.Count));
        Assert.True((await agent.Messages.NextAsync("the end of the request")).Close);
    }

    [Fact]
    public void Is_the_last_lines_however_the_log_is_split()
    {
        byte[] log = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Range(1, 30).Select(i => $"grün {i}\r\n\n")) + "unfinished");
        string[] expected = [.. Enumerable.Range(22, 9).Select(i => $"grün {i}"), "unfinished"];
        Assert.All([1, 7, log.Length], size => Assert.Equal(expected, Tail(log.Chunk(size))));
    }

    [Fact]
    public void Has_bounded_lines() => Assert.Equal(
        [new string('x', LogTail.MaxLineBytes) + "…", "next"], Tail([Encoding.UTF8.GetBytes(new string('x', 1_000_000) + "\nnext")]));

    [Fact]
    public void Shows_escape_sequences_as_text() => Assert.Equal(
        ["\\x1b[2J\\x0da\\x9b\\u202e \ufffd"], Tail([Encoding.UTF8.GetBytes("\u001b[2J\ra\u009b\u202e\t"), [0xff]]));

    private static string[] Tail(IEnumerable<byte[]> pieces)
    {
        var tail = new LogTail();
        foreach (byte[] piece in pieces)
        {
            tail.Add(piece);
        }
        return tail.Complete();
    }

    private static async Task<Reason> ReasonAsync(WhyExplainer why, bool withOutput) =>
        (await why.WhyTask(new() { TaskId = "t1", WithOutput = withOutput }, null!)).Task.Reasons[0];

    private async Task<(WhyExplainer Why, LogStream<SubscriptionMessage> Agent)> FailAsync(LogFixture f)
    {
        await f.AddTaskAsync("t1", "n1", TaskState.Failed);
        return (new(f.Store, new(), new(), _clock) { Outputs = new(f.Hub, _clock) }, f.Listen("n1"));
    }
}
