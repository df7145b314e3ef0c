using Docker.Swarmkit.V1;
using Microsoft.Extensions.Time.Testing;
using Skep.Agent.Tasks;

namespace Skep.Agent.Tests.Tasks;

public sealed class StatusReportsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly StatusReports _reports;

    public StatusReportsTests() => _reports = new(_time);

    private static TaskStatus At(TaskState state) => new() { State = state };

    [Fact]
    public async Task Interim_states_are_reported_only_if_the_task_takes_longer_than_100_ms()
    {
        _reports.Put("quick", At(TaskState.Starting), isInterim: true);
        _reports.Put("slow", At(TaskState.Accepted), isInterim: true);
        Task<IReadOnlyList<KeyValuePair<string, TaskStatus>>> next = _reports.NextBatchAsync(CancellationToken.None);
        _time.Advance(TimeSpan.FromMilliseconds(60));
        _reports.Put("slow", At(TaskState.Preparing), isInterim: true);
        _reports.Put("quick", At(TaskState.Running));
        Assert.Equal(TaskState.Running, Assert.Single(await next).Value.State);
        _reports.Acknowledge(await next);

        next = _reports.NextBatchAsync(CancellationToken.None);
        Assert.False(next.IsCompleted);
        _time.Advance(TimeSpan.FromMilliseconds(45));
        Assert.Equal(TaskState.Preparing, Assert.Single(await next).Value.State);
    }

    [Fact]
    public async Task A_status_stays_until_it_is_acknowledged()
    {
        _reports.Put("t", At(TaskState.Running));
        IReadOnlyList<KeyValuePair<string, TaskStatus>> batch = await _reports.NextBatchAsync(CancellationToken.None);
        Assert.Equal(batch, await _reports.NextBatchAsync(CancellationToken.None));
        _reports.Acknowledge(batch);
        Assert.Equal(0, _reports.Count);
    }

    [Fact]
    public async Task A_status_newer_than_the_batch_is_not_acknowledged_with_it()
    {
        _reports.Put("t", At(TaskState.Starting));
        IReadOnlyList<KeyValuePair<string, TaskStatus>> batch = await _reports.NextBatchAsync(CancellationToken.None);
        _reports.Put("t", At(TaskState.Running));
        _reports.Acknowledge(batch);
        KeyValuePair<string, TaskStatus> next = Assert.Single(await _reports.NextBatchAsync(CancellationToken.None));
        Assert.Equal(TaskState.Running, next.Value.State);
    }

    [Fact]
    public async Task An_older_status_does_not_replace_the_waiting_one()
    {
        _reports.Put("t", At(TaskState.Shutdown));
        _reports.Put("t", At(TaskState.Running));
        Assert.Equal(TaskState.Shutdown, Assert.Single(await _reports.NextBatchAsync(CancellationToken.None)).Value.State);
    }

    [Fact]
    public async Task A_batch_holds_no_more_than_1024()
    {
        for (int i = 0; i < 3000; i++)
        {
            _reports.Put($"t{i}", At(TaskState.Running));
        }

        var sizes = new List<int>();
        while (_reports.Count > 0)
        {
            IReadOnlyList<KeyValuePair<string, TaskStatus>> batch = await _reports.NextBatchAsync(CancellationToken.None);
            sizes.Add(batch.Count);
            _reports.Acknowledge(batch);
        }

        Assert.Equal([1024, 1024, 952], sizes);
    }

    [Fact]
    public async Task The_next_status_wakes_a_waiting_reader()
    {
        Task<IReadOnlyList<KeyValuePair<string, TaskStatus>>> waiting = _reports.NextBatchAsync(CancellationToken.None);
        Assert.False(waiting.IsCompleted);
        _reports.Put("t", At(TaskState.Running));
        Assert.Single(await waiting.WaitAsync(TimeSpan.FromSeconds(5)));
    }

    [Fact]
    public void A_removed_task_reports_nothing()
    {
        _reports.Put("t", At(TaskState.Running));
        _reports.Forget("t");
        Assert.Equal(0, _reports.Count);
    }
}
