using System.Net.Http.Headers;

namespace Skep.Offers.Tests.Http;

/// <summary>Each wrong call gets Mesos's own status.</summary>
public sealed class Calls_of_frameworks() : ServedCluster(asksForLogins: false)
{
    private const string Own = """ "framework_id":{"value":"m-0000"} """;

    [Fact]
    public async Task Subscribe_to_a_chunked_stream_with_an_id()
    {
        Subscription s = await SubscribeAsync("/master" + Scheduler, SubscribeCall());

        Assert.Equal("m-0000", (string?)(await s.NextAsync("SUBSCRIBED"))["framework_id"]!["value"]);
        Assert.Equal(
            (true, "application/json"), (s.Answer.Headers.TransferEncodingChunked, s.Answer.Content.Headers.ContentType!.ToString()));
        Assert.True(Guid.TryParse(s.Answer.Headers.GetValues("Mesos-Stream-Id").Single(), out _));
    }

    [Theory]
    [InlineData("nonsense", 400)]
    [InlineData("{" + Own + "}", 400)]
    [InlineData("""{"type":"ACCEPT",""" + Own + "}", 400)]
    [InlineData("""{"type":"REVIVE"}""", 400)]
    [InlineData("""{"type":"REVIVE","framework_id":{"value":"other"}}""", 400)]
    [InlineData("""{"type":"ACKNOWLEDGE","acknowledge":{"agent_id":{"value":"a"},"task_id":{"value":"t"},"uuid":"AQI="},""" + Own + "}", 400)]
    [InlineData("""{"type":"UPDATE_FRAMEWORK","update_framework":{"framework_info":{"user":"nobody","name":"n"}},""" + Own + "}", 400)]
    [InlineData("""{"type":"UNKNOWN",""" + Own + "}", 501)]
    [InlineData("""{"type":"REVIVE",""" + Own + "}", 202)]
    [InlineData("""{"type":"REQUEST","request":{},""" + Own + "}", 202)]
    [InlineData("""{"type":"DECLINE","decline":{"offer_ids":[{"value":"old"}]},""" + Own + "}", 202)]
    public async Task Are_checked_by_their_body(string body, int status)
    {
        Subscription s = await SubscribeAsync(Scheduler, SubscribeCall());

        Assert.Equal(status, await StatusAsync(Scheduler, body, change: s.Sign));
    }

    [Fact]
    public async Task Are_checked_by_their_method_and_headers()
    {
        Task<int> With(Action<HttpRequestMessage> change) => StatusAsync(Scheduler, SubscribeCall(), change: change);

        Assert.Equal(405, await StatusAsync(Scheduler));
        Assert.Equal(400, await With(r => r.Content!.Headers.ContentType = null));
        Assert.Equal(415, await With(r => r.Content!.Headers.ContentType = new("text/plain")));
        Assert.Equal(406, await With(r => r.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue("text/html"))));
        Assert.Equal(400, await With(r => r.Headers.Add("Mesos-Stream-Id", "x")));
        Assert.Equal(413, await StatusAsync(Scheduler, new string(' ', 5 << 20), change: r => r.Headers.ExpectContinue = true));
    }

    [Fact]
    public async Task Are_refused_beyond_their_limits()
    {
        Subscription s = await SubscribeAsync(Scheduler, SubscribeCall());
        Task<int> Call(string fields) => StatusAsync(Scheduler, $"{{{Own},{fields}}}", change: s.Sign);

        Assert.Equal(400, await Call($$""" "type":"ACCEPT","accept":{"operations":[{{string.Join(',', Enumerable.Repeat("{}", 1_001))}}]} """));
        Assert.Equal(400, await Call($$""" "type":"KILL","kill":{"task_id":{"value":"{{new string('t', 256)}}"} } """));
    }

    [Fact]
    public async Task Need_the_id_of_the_current_stream()
    {
        const string Revive = """{"type":"REVIVE",""" + Own + "}";
        Subscription first = await SubscribeAsync(Scheduler, SubscribeCall());
        Subscription second = await SubscribeAsync(Scheduler, "{" + Own + "," + SubscribeCall(""","id":{"value":"m-0000"}""")[1..]);
        Subscription watcher = await SubscribeAsync("/api/v1", """{"type":"SUBSCRIBE"}""");

        Assert.Equal("Framework failed over", (string?)(await first.NextAsync("ERROR"))["message"]);
        Assert.Equal((400, 400), (await StatusAsync(Scheduler, Revive), await StatusAsync(Scheduler, Revive, change: first.Sign)));
        second.Answer.Dispose();
        await watcher.NextAsync("FRAMEWORK_UPDATED");
        Assert.Equal(403, await StatusAsync(Scheduler, Revive, change: second.Sign));
    }

    [Fact]
    public async Task Are_sent_to_the_leader_or_asked_to_wait()
    {
        Leader = new(IsSelf: false, "10.0.0.2:5050");
        HttpResponseMessage answer = await SendAsync(Scheduler + "?a=b", "nonsense");
        Assert.Equal((307, "//10.0.0.2:5050/api/v1/scheduler?a=b"), ((int)answer.StatusCode, answer.Headers.Location!.OriginalString));

        Leader = new(IsSelf: false, WhyNone: "no leader");

        Assert.Equal((503, 200), (await StatusAsync(Scheduler, SubscribeCall()), await StatusAsync("/health")));
    }

    [Fact]
    public async Task Are_not_sent_back_to_the_same_manager_by_a_leader_on_the_loopback_of_another_machine()
    {
        Leader = new(IsSelf: false, $"127.0.0.1:{Port}");
        HttpResponseMessage answer = await SendAsync(Scheduler, SubscribeCall());

        Assert.Equal(503, (int)answer.StatusCode);
        Assert.Contains($"--offers 0.0.0.0:{Port} --offers-tls", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);

        // Managers on one machine have different ports.
        Leader = new(IsSelf: false, $"127.0.0.1:{Port - 1}");
        Assert.Equal(307, await StatusAsync(Scheduler, SubscribeCall()));
    }

    [Theory]
    [InlineData("/master/mesos.scheduler.Call", "v0 protocol")]
    [InlineData("/api/v1/executor", "custom executors")]
    public async Task Of_other_protocols_are_refused_with_a_sentence(string path, string words)
    {
        HttpResponseMessage answer = await SendAsync(path, "");

        Assert.Equal(501, (int)answer.StatusCode);
        Assert.Contains(words, await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Origin", "https://example.com")]
    [InlineData("Host", "rebound.example.com")]
    public async Task Of_web_pages_are_refused(string header, string value) =>
        Assert.Equal(403, await StatusAsync(Scheduler, SubscribeCall(), change: r => r.Headers.Add(header, value)));
}
