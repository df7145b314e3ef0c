using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Agent.Tests.Executors.Docker;
using Skep.Agent.Tests.Support;
using Skep.V1;
using static Docker.Swarmkit.V1.AssignmentsMessage.Types.Type;

namespace Skep.Agent.Tests.Endpoints;

/// <summary>The node has no data path. It watches the table only if it has a data plane's socket.</summary>
public sealed class A_routed_task_that_stops : IAsyncLifetime
{
    private readonly string _socket = Path.GetTempFileName();
    private readonly TaskCompletionSource<uint> _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SwarmTask _task = DockerRun.NewTask(static t => t.Spec.Container.StopGracePeriod = new() { Seconds = 600 });
    private FakeManager _manager = null!;
    private RunningAgent _agent = null!;

    public async ValueTask InitializeAsync()
    {
        _manager = await FakeManager.StartAsync();
        _manager.Messages.Writer.TryWrite(new SessionMessage { SessionId = "s" });
        _manager.Routers.Respond = request => request.Timeout.Seconds + request.Timeout.Nanos == 0 ? Task.FromResult(1u) : _drained.Task;
    }

    public async ValueTask DisposeAsync()
    {
        await _agent.DisposeAsync();
        await _manager.DisposeAsync();
        File.Delete(_socket);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Is_withdrawn_and_then_drained_before_its_stop_signal(bool hasTable)
    {
        await StopAsync(hasTable);

        await _manager.Routers.Drains.UntilAsync(static drain => drain.Timeout.Seconds > 0, "the drain");
        Assert.Contains(_task.Id, _manager.Endpoints.Withdrawals.All);
        Assert.InRange(_manager.Routers.Drains.All[^1].Timeout.Seconds, 500, 600);
        Assert.DoesNotContain($"shutdown {_task.Id}", _agent.Executor.Calls.All);
        _drained.SetResult(0);

        await _manager.UntilReportedAsync(_task.Id, TaskState.Shutdown);
    }

    [Fact]
    public async Task Is_drained_again_at_a_new_leader()
    {
        int calls = 0;
        _manager.Routers.Respond = _ => Interlocked.Increment(ref calls) == 1
            ? Task.FromException<uint>(new RpcException(new(StatusCode.Unavailable, "not the leader")))
            : _drained.Task;
        await StopAsync(hasTable: true);

        await _manager.Routers.Drains.CountAsync(2);

        Assert.DoesNotContain($"shutdown {_task.Id}", _agent.Executor.Calls.All);
    }

    [Fact]
    public async Task Stops_after_its_grace_period_if_the_leader_does_not_respond()
    {
        _task = DockerRun.NewTask(static t => t.Spec.Container.StopGracePeriod = new() { Nanos = 100_000_000 });
        _manager.Routers.Respond = _ => _drained.Task;

        await StopAsync(hasTable: true);

        await _manager.UntilReportedAsync(_task.Id, TaskState.Shutdown);
        Assert.Contains(_task.Id, _manager.Endpoints.Withdrawals.All);
    }

    [Theory]
    [InlineData(StatusCode.OK)]
    [InlineData(StatusCode.Unimplemented)]
    [InlineData(StatusCode.PermissionDenied)]
    public async Task Is_not_withdrawn_by_a_node_without_a_table_if_the_cluster_has_no_routers(StatusCode code)
    {
        _manager.Routers.Respond = _ =>
            code == StatusCode.OK ? Task.FromResult(0u) : Task.FromException<uint>(new RpcException(new(code, "unknown")));

        await StopAsync(hasTable: false);

        await _manager.UntilReportedAsync(_task.Id, TaskState.Shutdown);
        Assert.Empty(_manager.Endpoints.Withdrawals.All);
        Assert.Empty(_manager.Endpoints.Watches.All);
    }

    private async Task StopAsync(bool hasTable)
    {
        _agent = new RunningAgent(_manager, dataPlaneSocket: hasTable ? _socket : null);
        _manager.Assign(Complete, "", "1", FakeManager.Give(_task));
        await _manager.UntilReportedAsync(_task.Id, TaskState.Running);
        if (hasTable)
        {
            var entry = new EndpointEntry { Key = "t", RouteTask = new() { TaskId = _task.Id, Ports = { 80 }, Serving = true } };
            await _manager.Endpoints.Watches.CountAsync(1);
            _manager.Endpoints.Watches.All[0].Writer.TryWrite(
                new() { Sequence = 1, Complete = true, Version = new() { Epoch = 1, Index = 1 }, Put = { entry } });
            await _manager.Endpoints.Acks.UntilAsync(static ack => ack.Sequence == 1, "the table");
        }
        _manager.Assign(Incremental, "1", "2", FakeManager.Give(new(_task) { DesiredState = TaskState.Shutdown }));
    }
}
