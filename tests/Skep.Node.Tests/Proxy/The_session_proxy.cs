using System.Threading.Channels;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Skep.Identity.Authorization;
using Skep.Node.Proxy;
using Skep.V1;
using Method = Skep.V1.ProxiedCall.Types.Method;

namespace Skep.Node.Tests.Proxy;

public sealed class The_session_proxy
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly CallerIdentity Agent = CallerIdentity.Local("n1", NodeRole.Worker, "cluster");

    private readonly FakeTimeProvider _time = new();
    private readonly CurrentUplink _uplink = new();
    private readonly Channel<Arrival> _atLeader = Channel.CreateUnbounded<Arrival>();
    private readonly List<ByteString> _atAgent = [];
    private readonly TaskCompletionSource _catchingUp = new();
    private readonly TaskCompletionSource<bool> _caughtUp = new();
    private readonly SessionProxy _proxy;

    public The_session_proxy()
    {
        _proxy = new(
            _uplink,
            ct =>
            {
                _catchingUp.SetResult();
                return _caughtUp.Task.WaitAsync(ct);
            },
            _time);
        Elect();
    }

    [Fact]
    public async Task Resumes_a_session_at_the_next_leader_with_the_nodes_health()
    {
        Task<ProxiedResponse> session = CallAsync(Method.Session, new SessionRequest());
        Arrival first = await NextAsync(Method.Session);
        await first.Respond(new SessionMessage { SessionId = "s1" }.ToByteString());
        var health = new NodeHealthReport { Findings = { new CheckFinding { Name = "disk" } } };
        _ = CallAsync(Method.ReportHealth, health);
        (await NextAsync(Method.ReportHealth)).End(StatusCode.OK);

        Elect(first);

        Arrival resumed = await NextAsync(Method.ResumeSession);
        await resumed.Respond(new SessionMessage { SessionId = "s1" }.ToByteString());
        Arrival report = await NextAsync(Method.ReportHealth);
        Assert.Equal(health.ToByteString(), report.Call.Request);
        Assert.Equal("s1", SessionRequest.Parser.ParseFrom(resumed.Call.Request).SessionId);
        Assert.True(report.Call.IsRepeated && resumed.Call.IsRepeated);
        report.End(StatusCode.OK);
        resumed.End(StatusCode.NotFound);
        Assert.Equal(((int)StatusCode.NotFound, 0), ((await session).StatusCode, _proxy.SessionCount));
    }

    [Fact]
    public async Task Repeats_the_nodes_health_until_the_next_leader_has_it()
    {
        _ = CallAsync(Method.Session, new SessionRequest());
        Arrival first = await NextAsync(Method.Session);
        await first.Respond(new SessionMessage { SessionId = "s1" }.ToByteString());
        _ = CallAsync(Method.ReportHealth, new NodeHealthReport());
        (await NextAsync(Method.ReportHealth)).End(StatusCode.OK);
        Elect(first);
        await (await NextAsync(Method.ResumeSession)).Respond(new SessionMessage { SessionId = "s1" }.ToByteString());

        (await NextAsync(Method.ReportHealth)).End(StatusCode.Unavailable);

        await Poll.UntilAsync("the report is repeated", () =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return _atLeader.Reader.Count > 0;
        });
        await NextAsync(Method.ReportHealth);
    }

    [Fact]
    public async Task Acknowledges_a_report_only_when_a_leader_has()
    {
        Task<ProxiedResponse> report = CallAsync(Method.UpdateTaskStatus, new UpdateTaskStatusRequest());
        Elect(await NextAsync(Method.UpdateTaskStatus));
        Arrival repeated = await NextAsync(Method.UpdateTaskStatus);
        Assert.False(report.IsCompleted);

        repeated.End(StatusCode.OK);
        Assert.Equal((int)StatusCode.OK, (await report).StatusCode);
    }

    [Fact]
    public async Task Closes_the_log_subscriptions_of_the_previous_leader()
    {
        _ = CallAsync(Method.ListenForLogs, new ListenSubscriptionsRequest());
        Arrival first = await NextAsync(Method.ListenForLogs);
        await first.Respond(new SubscriptionMessage { Id = "open" }.ToByteString());

        Elect(first);
        await NextAsync(Method.ListenForLogs);

        Assert.Equal(new() { Id = "open", Close = true }, SubscriptionMessage.Parser.ParseFrom(_atAgent[^1]));
    }

    [Fact]
    public async Task Fails_a_call_if_no_leader_is_reached_in_time()
    {
        _uplink.Reset();
        Task<ProxiedResponse> heartbeat = CallAsync(Method.Heartbeat, new HeartbeatRequest());
        _time.Advance(SessionProxy.LeaderTimeout);
        Assert.Equal((int)StatusCode.Unavailable, (await heartbeat).StatusCode);
    }

    [Fact]
    public async Task Sends_no_assignments_from_a_store_that_has_not_caught_up()
    {
        bool hasSent = false;
        Task stream = _proxy.HoldAsync(Agent, "s1", _ => Task.FromResult(hasSent = true), CancellationToken.None);
        await (await NextAsync(Method.HoldSession)).Respond(ByteString.Empty);
        await _catchingUp.Task.WaitAsync(Timeout);

        _time.Advance(SessionProxy.LeaderTimeout);

        Assert.Contains("lags behind", (await Assert.ThrowsAsync<RpcException>(() => stream.WaitAsync(Timeout))).Status.Detail);
        Assert.False(hasSent);
    }

    [Fact]
    public async Task Ends_the_assignments_with_the_session()
    {
        _caughtUp.SetResult(true);
        Task stream = _proxy.HoldAsync(Agent, "s1", static ct => new TaskCompletionSource().Task.WaitAsync(ct), CancellationToken.None);
        Arrival hold = await NextAsync(Method.HoldSession);
        await hold.Respond(ByteString.Empty);

        hold.End(StatusCode.InvalidArgument);

        Assert.Equal(StatusCode.InvalidArgument, (await Assert.ThrowsAsync<RpcException>(() => stream.WaitAsync(Timeout))).StatusCode);
    }

    [Theory]
    [InlineData(0, FollowerLag.MaxStalledChecks)]
    [InlineData(1, FollowerLag.MaxBehindChecks)]
    [InlineData(100, -1)]
    public void Is_bypassed_when_the_store_stalls_or_falls_far_behind(int appliedPerCheck, int bypassedAtCheck)
    {
        var lag = new FollowerLag();
        IEnumerable<int> checks = Enumerable.Range(0, 100);
        Assert.Equal(
            bypassedAtCheck, checks.FirstOrDefault(i => lag.IsExcessive((ulong)(i * appliedPerCheck), (ulong)(1000 + (i * 100))), -1));
    }

    private void Elect(Arrival? interrupted = null)
    {
        _uplink.Set((call, respond, ct) =>
        {
            var ended = new TaskCompletionSource<ProxiedResponse>(TaskCreationOptions.RunContinuationsAsynchronously);
            _atLeader.Writer.TryWrite(new(call, respond, code => ended.SetResult(AgentCall.End(code))));
            return ended.Task.WaitAsync(ct);
        });
        interrupted?.End(StatusCode.Aborted);
    }

    private Task<ProxiedResponse> CallAsync(Method method, IMessage request) => _proxy.CallAsync(
        new(method, Agent, request.ToByteString()),
        message =>
        {
            _atAgent.Add(message);
            return Task.CompletedTask;
        },
        CancellationToken.None).WaitAsync(Timeout);

    private async Task<Arrival> NextAsync(Method method)
    {
        Arrival next = await _atLeader.Reader.ReadAsync().AsTask().WaitAsync(Timeout);
        Assert.Equal(method, next.Call.Method);
        return next;
    }

    private sealed record Arrival(AgentCall Call, Func<ByteString, Task> Respond, Action<StatusCode> End);
}
