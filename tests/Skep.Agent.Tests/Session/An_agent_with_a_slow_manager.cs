using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Skep.Agent.Session;
using Skep.Agent.Tests.Support;
using Skep.Api;
using Skep.Identity.Files;

namespace Skep.Agent.Tests.Session;

public sealed class An_agent_with_a_slow_manager : IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource _thawed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private FakeManager _own = null!;
    private FakeManager _frozen = null!;
    private FakeManager _other = null!;

    public async ValueTask InitializeAsync()
    {
        (_own, _frozen, _other) = (await FakeManager.StartAsync(), await FakeManager.StartAsync(), await FakeManager.StartAsync());
        _own.HeartbeatsWaitFor = _frozen.HeartbeatsWaitFor = _thawed.Task;
        _own.Greeting = _other.Greeting = (Welcome, static () => new AssignmentsMessage());
    }

    public async ValueTask DisposeAsync()
    {
        await _own.DisposeAsync();
        await _frozen.DisposeAsync();
        await _other.DisposeAsync();
    }

    [Fact]
    public async Task Repeats_a_late_heartbeat_and_keeps_its_session_if_no_other_manager_does_better()
    {
        _other.OnHeartbeat = static () => StatusCode.Unavailable;
        await using RunningAgent agent = await RegisteredAsync();

        await AdvanceUntilAsync(() => _own.Heartbeats.All.Count >= 6 && _other.Heartbeats.All.Count > 0);

        Assert.Single(_own.Sessions.All);
        Assert.Empty(_other.Sessions.All);
        Assert.All(_own.Heartbeats.All, static id => Assert.Equal("s1", id));
    }

    [Theory]
    [InlineData(StatusCode.OK)]
    [InlineData(StatusCode.InvalidArgument)]
    public async Task Moves_its_session_to_the_manager_that_responds_and_never_tries_another_frozen_one(StatusCode response)
    {
        _other.OnHeartbeat = () => _other.Sessions.All.Count == 0 ? response : StatusCode.OK;
        await using RunningAgent agent = await RegisteredAsync();

        await AdvanceUntilAsync(() => _other.Sessions.All.Count > 0);

        Assert.Equal("s1", _other.Sessions.All[0].SessionId);
        Assert.Empty(_frozen.Sessions.All);
    }

    [Theory]
    [InlineData(0.1, 0.5)]
    [InlineData(1, 1)]
    [InlineData(5.5, 2)]
    [InlineData(20, 16.5)]
    [InlineData(3_600, 20)]
    public void Waits_longer_before_it_tries_the_others_if_its_period_is_long(double period, double wait) =>
        Assert.Equal(wait, Heartbeats.LateAfter(TimeSpan.FromSeconds(period)).TotalSeconds);

    [Fact]
    public async Task Leaves_a_frozen_manager_during_the_registration()
    {
        var remotes = new Remotes([_frozen.Known], new Random(1));
        await using var agent = new RunningAgent(_frozen, _time, remotes: remotes);
        await _frozen.Sessions.CountAsync(1);
        remotes.Add(new KnownManager("other", _other.Address));

        await AdvanceUntilAsync(() => _other.Sessions.All.Count > 0);

        Assert.NotEmpty(_frozen.Heartbeats.All);
        Assert.Single(_frozen.Sessions.All);
    }

    [Fact]
    [Slow]
    public async Task Closes_a_connection_that_is_silent_for_two_minutes()
    {
        _other.HeartbeatsWaitFor = _thawed.Task;
        await using RunningAgent agent = await RegisteredAsync();
        DateTimeOffset start = _time.GetUtcNow();

        await AdvanceUntilAsync(() => _own.Sessions.All.Count + _frozen.Sessions.All.Count + _other.Sessions.All.Count > 1);

        Assert.True(_time.GetUtcNow() - start >= TimeSpan.FromMinutes(2));
    }

    [Fact]
    public async Task Repeats_a_late_report_in_the_same_session()
    {
        var task = new SwarmTask
        {
            Id = Ids.New(),
            Spec = new() { Container = new() { Image = "x" } },
            Status = new() { State = TaskState.Assigned },
            DesiredState = TaskState.Running,
        };
        _own.HeartbeatsWaitFor = Task.CompletedTask;
        _own.ReportsWaitFor = _thawed.Task;
        _own.Greeting = (static () => new() { SessionId = "s1" }, () => new() { Changes = { FakeManager.Give(task) } });
        await using RunningAgent agent = await RegisteredAsync();

        await AdvanceUntilAsync(() => _own.Reports.All.Count > 1);
        _thawed.SetResult();

        await _own.UntilReportedAsync(task.Id, TaskState.Running);
        Assert.Single(_own.Sessions.All);
    }

    private SessionMessage Welcome() => new()
    {
        SessionId = "s1",
        Managers =
        {
            new WeightedPeer { Peer = new() { NodeId = _own.Known.NodeId, Addr = _own.Address } },
            new WeightedPeer { Peer = new() { NodeId = "frozen", Addr = _frozen.Address } },
            new WeightedPeer { Peer = new() { NodeId = "other", Addr = _other.Address } },
        },
    };

    private async Task<RunningAgent> RegisteredAsync()
    {
        var agent = new RunningAgent(_own, _time);
        await _own.Heartbeats.CountAsync(1);
        return agent;
    }

    // The agent sets its timers beside the test, so the clock moves in steps.
    private async Task AdvanceUntilAsync(Func<bool> done)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (await pace.WaitForNextTickAsync(deadline.Token) && !done())
        {
            _time.Advance(TimeSpan.FromMilliseconds(250));
        }
    }
}
