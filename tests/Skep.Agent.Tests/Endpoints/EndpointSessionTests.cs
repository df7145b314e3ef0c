using System.Threading.Channels;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Agent.Channels;
using Skep.Agent.Endpoints;
using Skep.Agent.Tests.Support;
using Skep.Networking.Model;
using Skep.V1;

namespace Skep.Agent.Tests.Endpoints;

public sealed class EndpointSessionTests : IAsyncLifetime
{
    private readonly CancellationTokenSource _ending = new();
    private readonly Watched<string> _delays = new("a delay");
    private readonly Watched<string> _stalls = new("a stall");
    private readonly FakeTimeProvider _time = new();
    private FakeManager _manager = null!;
    private GrpcChannel _channel = null!;
    private EndpointSession _session = null!;
    private Task _running = Task.CompletedTask;
    private Func<EndpointUpdate, Task> _apply = static _ => Task.CompletedTask;
    private bool _isNeeded = true;

    private FakeEndpoints Table => _manager.Endpoints;

    public async ValueTask InitializeAsync()
    {
        _manager = await FakeManager.StartAsync();
        _channel = FakeManager.Open(_manager.Known);
        _session = new(
            () => _isNeeded, (u, _) => _apply(u), _stalls.Add, new ObservedTime(_time, _delays), new Random(1), NullLogger.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        Assert.False(_running.IsCompleted, "only the end of the session may end the watch");
        await _ending.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _channel.Dispose();
        _ending.Dispose();
        await _manager.DisposeAsync();
    }

    [Fact]
    public async Task A_message_is_acknowledged_after_it_is_applied()
    {
        TaskCompletionSource applying = new(), applied = new();
        _apply = _ =>
        {
            applying.SetResult();
            return applied.Task;
        };
        Start();
        (await WatchAsync(1)).Writer.TryWrite(new() { Sequence = 1 });
        await applying.Task.WaitAsync(FakeManager.Timeout, TestContext.Current.CancellationToken);
        Assert.Equal([0UL], Table.Acks.All.Select(static ack => ack.Sequence));

        applied.SetResult();

        await Table.Acks.UntilAsync(static ack => ack.Sequence == 1, "the acknowledgment");
    }

    [Fact]
    public async Task A_message_that_cannot_be_applied_opens_a_new_call_after_a_delay()
    {
        _apply = static _ => throw new NetworkException("the table is older than the one in force");
        Start();
        (await WatchAsync(1)).Writer.TryWrite(new() { Sequence = 1 });

        await PassDelayAsync(1);

        await WatchAsync(2);
        Assert.DoesNotContain(Table.Acks.All, static ack => ack.Sequence == 1);
    }

    [Fact]
    public async Task The_call_is_opened_only_once_the_node_needs_the_table()
    {
        _isNeeded = false;
        Start();
        await PassDelayAsync(1);
        await _delays.CountAsync(2);
        Assert.Empty(Table.Watches.All);

        _isNeeded = true;
        await PassDelayAsync(2);

        await WatchAsync(1);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task The_next_call_has_the_digests_of_the_table_unless_an_update_was_interrupted(bool isInterrupted, int digests)
    {
        Start();
        ChannelWriter<EndpointUpdate> first = (await WatchAsync(1)).Writer;
        first.TryWrite(new() { Sequence = 1, Complete = true, Digests = { ["nodes"] = Google.Protobuf.ByteString.CopyFrom(1) } });
        first.TryWrite(new() { Sequence = 2, More = isInterrupted });
        first.Complete();

        await PassDelayAsync(1);

        await Table.Acks.CountAsync(4);
        Assert.Equal((true, digests), (Table.Acks.All[3].IsCompact, Table.Acks.All[3].Digests.Count));
    }

    [Fact]
    public async Task Managers_of_an_earlier_release_are_asked_again_until_they_are_upgraded()
    {
        Table.Refusal = new(StatusCode.Unimplemented, "Service is unimplemented.");
        Start();
        await _delays.CountAsync(1);
        Assert.Equal(ManagerSupport.EarlierManagers, _session.Support);
        Assert.Equal(["a manager does not serve it; upgrade all managers"], _stalls.All);

        Table.Refusal = null;
        await PassDelayAsync(1);
        (await WatchAsync(2)).Writer.TryWrite(new() { Sequence = 1 });

        await Table.Acks.UntilAsync(static ack => ack.Sequence == 1, "the acknowledgment");
        Assert.Equal(ManagerSupport.Assumed, _session.Support);
    }

    [Fact]
    public async Task Docker_managers_are_recognized()
    {
        Table.Refusal = new(StatusCode.Unimplemented, "unknown service skep.v1.Endpoints");
        Start();

        await _delays.CountAsync(1);

        Assert.Equal(ManagerSupport.DockerManagers, _session.Support);
    }

    [Fact]
    public async Task Withdrawals_without_a_manager_are_sent_to_the_next_one_unless_the_task_has_ended()
    {
        Assert.True(_session.WithdrawAsync("ended").IsCompletedSuccessfully);
        Assert.True(_session.WithdrawAsync("stopping").IsCompletedSuccessfully);
        _session.Forget("ended");

        Start();
        await Table.Withdrawals.CountAsync(1);
        await _session.WithdrawAsync("later");

        Assert.Equal(["stopping", "later"], Table.Withdrawals.All);
    }

    [Fact]
    public async Task A_withdrawal_that_gets_no_response_ends_after_its_timeout()
    {
        Table.WithdrawalsWaitFor = new TaskCompletionSource().Task;
        Start();
        Task withdrawal = _session.WithdrawAsync("t1");
        await Table.Withdrawals.CountAsync(1);
        Assert.False(withdrawal.IsCompleted);

        _time.Advance(EndpointSession.WithdrawTimeout);

        await withdrawal.WaitAsync(FakeManager.Timeout, TestContext.Current.CancellationToken);
    }

    private void Start() => _running = _session.RunAsync(new(_channel), _ending.Token);

    private async Task<Channel<EndpointUpdate>> WatchAsync(int number)
    {
        await Table.Watches.CountAsync(number);
        return Table.Watches.All[number - 1];
    }

    private async Task PassDelayAsync(int number)
    {
        await _delays.CountAsync(number);
        _time.Advance(TimeSpan.FromSeconds(10));
    }

    /// <summary>Reports each timer, so that the test advances the clock only after the delay has begun.</summary>
    private sealed class ObservedTime(FakeTimeProvider time, Watched<string> delays) : TimeProvider
    {
        public override long TimestampFrequency => time.TimestampFrequency;

        public override long GetTimestamp() => time.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            ITimer timer = time.CreateTimer(callback, state, dueTime, period);
            delays.Add($"{dueTime}");
            return timer;
        }
    }
}
