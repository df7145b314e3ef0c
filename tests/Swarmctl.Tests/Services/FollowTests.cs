using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Services;

/// <summary><c>--detach=false</c>: what is written while a service is waited for, how that ends, and the exit code.</summary>
public sealed class FollowTests : IAsyncLifetime
{
    private readonly FakeManager _manager = new();
    private Service _service = new();
    private int _looks;

    public async ValueTask InitializeAsync()
    {
        await _manager.StartAsync();
        _service = _manager.Control.AddService(1, "3.0.5", "");
        _service.SpecVersion = new() { Index = 41 };
        EachSecond(static _ => { });
    }

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Fact]
    public async Task Progress_prints_one_line_per_change_until_the_service_has_converged()
    {
        SwarmTask task = Add("t1", TaskState.Preparing);
        EachSecond(second => task.Status.State = second < 3 ? TaskState.Starting : TaskState.Running);

        CommandResult result = (await RunAsync("service update redis --image redis:3.0.6 --detach=false")).Succeeds();

        Assert.Equal(
            $"{RedisCluster.ServiceId}\n1: preparing\n0/1 running\n1: starting\n1: running\n1/1 running\nredis has "
            + "converged: 1/1 running for 5s\n",
            result.Output);
    }

    [Fact]
    public async Task Progress_that_stops_names_the_command_that_explains_it()
    {
        SwarmTask first = Add("t1", TaskState.Rejected), third = Add("t3", TaskState.Preparing), second = Add("t2", TaskState.Rejected);
        first.DesiredState = second.DesiredState = TaskState.Shutdown;
        third.Meta.CreatedAt = Timestamp.FromDateTimeOffset(RedisCluster.Start.AddSeconds(9));
        EachSecond(now => third.Status.State = now < 4 ? TaskState.Preparing : TaskState.Running);

        CommandResult result = (await RunAsync("service update redis --image redis:3.0.6 --detach=false")).Succeeds();

        Assert.Contains(
            "0/1 running; tasks exit right after they start: `swarmctl service why redis` explains why\n",
            result.Output,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(UpdateStatus.Types.UpdateState.Paused, "update paused due to failure or early termination of task t1")]
    [InlineData(UpdateStatus.Types.UpdateState.RollbackCompleted, "rollback completed")]
    public async Task An_update_whose_tasks_fail_within_the_monitor_time_is_no_success(UpdateStatus.Types.UpdateState state, string message)
    {
        Add("t1", TaskState.Running);
        _service.UpdateStatus = new() { State = state, Message = message };

        CommandResult result = await RunAsync("service update redis --image redis:3.0.6 --detach=false");

        Assert.Equal((255, $"Error: redis: {message}\n"), (result.ExitCode, result.Errors));
        Assert.StartsWith(RedisCluster.ServiceId, result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rollback_that_is_over_before_the_first_poll_names_its_cause()
    {
        Add("t1", TaskState.Running);
        _service.UpdateStatus = new() { State = UpdateStatus.Types.UpdateState.RollbackCompleted, Message = "rollback completed" };
        _manager.Why.Service = new() { Notes = { new Reason { Kind = Reason.Types.Kind.RollingBack, Summary = "errors rose" } } };

        CommandResult result = await RunAsync("service update redis --image redis:3.0.6 --detach=false");

        Assert.Equal((255, "Error: redis: rollback completed: errors rose\n"), (result.ExitCode, result.Errors));
    }

    [Fact]
    public async Task The_reason_comes_from_the_manager_if_it_runs_Skep()
    {
        Add("t1", TaskState.Pending).Status.Err = "no suitable node (insufficient resources on 3 nodes)";
        _manager.Why.Service = new()
        {
            Reasons =
            {
                new Reason { Kind = Reason.Types.Kind.Updating, Summary = "update in progress" },
                new Reason
                {
                    Kind = Reason.Types.Kind.NoNode,
                    Summary = "redis.1: asks 64 GiB of memory;\nthe largest node has 24 GiB (node-2)",
                    Mend = "Lower --memory-reservation.",
                },
            },
        };

        CommandResult result = await RunAsync("service update redis --memory-reservation 64g --detach=false");

        Assert.Equal(
            (
                255,
                "Error: redis: 0/1 running; 1 of 1 tasks cannot be placed: redis.1: asks 64 GiB of memory; the largest node has 24 GiB "
                + "(node-2) → Lower --memory-reservation.\n"),
            (result.ExitCode, result.Errors));
    }

    [Fact]
    public async Task A_reason_is_written_once_where_the_manager_begins_with_the_same_words()
    {
        const string Message = "update paused due to failure or early termination of task t1";
        Add("t1", TaskState.Failed).Status.Err = "cannot execute 'x'";
        _service.UpdateStatus = new() { State = UpdateStatus.Types.UpdateState.Paused, Message = Message };
        _manager.Why.Service = new() { Reasons = { new Reason { Summary = $"{Message}: node-1 could not start it: cannot execute 'x'" } } };

        CommandResult result = await RunAsync("service update redis --image redis:3.0.6 --detach=false");

        Assert.Equal($"Error: redis: {Message}: node-1 could not start it: cannot execute 'x'\n", result.Errors);
    }

    [Fact]
    public async Task The_reason_comes_from_the_task_if_the_manager_cannot_explain()
    {
        _manager.Why.IsDockers = true;
        Add("t1", TaskState.Pending).Status.Err = "no suitable node (insufficient resources on 3 nodes)";

        CommandResult result = await RunAsync("service update redis --memory-reservation 64g --detach=false");

        Assert.Equal(
            (255, "Error: redis: 0/1 running; 1 of 1 tasks cannot be placed: no suitable node (insufficient resources on 3 nodes)\n"),
            (result.ExitCode, result.Errors));
    }

    [Fact]
    public async Task A_timeout_reports_the_missing_condition()
    {
        Add("t1", TaskState.Preparing);

        CommandResult result = await RunAsync("service update redis --image redis:3.0.6 --detach=false --timeout 1m30s");

        Assert.Equal((255, "Error: redis: not converged after 1m30s, 0/1 running: 1 is preparing\n"), (result.ExitCode, result.Errors));
        Assert.InRange(_manager.Clock.GetUtcNow() - RedisCluster.Start, TimeSpan.FromSeconds(90), TimeSpan.FromSeconds(95));
    }

    [Fact]
    public async Task The_command_waits_while_a_leader_is_elected()
    {
        Add("t1", TaskState.Running);
        EachSecond(second =>
        {
            if (second is 1 or 2 or 5)
            {
                _manager.Clock.Advance(TimeSpan.FromSeconds(1));
                throw new RpcException(new Status(StatusCode.Unavailable, "no leader is known"));
            }
        });

        (await RunAsync("service update redis --image redis:3.0.6 --detach=false")).Succeeds();
    }

    [Fact]
    public async Task The_command_does_not_wait_forever_for_a_leader()
    {
        EachSecond(_ =>
        {
            _manager.Clock.Advance(TimeSpan.FromSeconds(10));
            throw new RpcException(new Status(StatusCode.Unavailable, "no leader is known"));
        });

        CommandResult result = await RunAsync("service update redis --image redis:3.0.6 --detach=false");

        Assert.Equal((255, "Error: no leader is known\n"), (result.ExitCode, result.Errors));
    }

    [Theory]
    [InlineData("--timeout 10s", "--timeout requires --detach=false: without it, the command does not wait")]
    [InlineData("--detach=false --timeout soon", "invalid argument \"soon\" for --timeout: expected a duration such as 10s, 1m30s or 2h")]
    [InlineData("--detach=false --timeout -1s", "invalid argument \"-1s\" for --timeout: expected a duration above 0 and up to 596h")]
    public async Task A_timeout_that_means_nothing_changes_nothing(string flags, string error)
    {
        (await RunAsync("service update redis --image redis:3.0.6 " + flags)).Fails(error);
        Assert.Empty(_manager.Control.Changes);
    }

    [Fact]
    public async Task The_command_also_waits_for_a_rollback()
    {
        Add("t1", TaskState.Running);
        _service.UpdateStatus = new() { State = UpdateStatus.Types.UpdateState.RollbackStarted, Message = "manually requested rollback" };
        EachSecond(
            second => _service.UpdateStatus.State = second < 9
                ? UpdateStatus.Types.UpdateState.RollbackStarted
                : UpdateStatus.Types.UpdateState.RollbackCompleted);

        CommandResult result = (await RunAsync("service rollback redis --detach=false")).Succeeds();

        Assert.EndsWith("redis has converged: 1/1 running for 5s\n", result.Output, StringComparison.Ordinal);
        Assert.Equal(
            UpdateServiceRequest.Types.Rollback.Previous,
            Assert.IsType<UpdateServiceRequest>(Assert.Single(_manager.Control.Changes)).Rollback);
    }

    [Fact]
    public async Task The_command_scales_several_services_and_waits_for_all()
    {
        AddWeb();
        Add("t1", TaskState.Running);
        Add("w1", TaskState.Running).ServiceId = "web-id";
        EachSecond(second =>
        {
            if (second == 2)
            {
                Add("w2", TaskState.Running, slot: 2).ServiceId = "web-id";
            }
        });

        CommandResult result = (await RunAsync("service scale redis=1 web=2 --detach=false")).Succeeds();

        Assert.Equal(
            """
            redis scaled to 1
            web scaled to 2
            redis 1: running
            redis: 1/1 running
            web 1: running
            web: 1/2 running
            web 2: running
            web: 2/2 running
            redis has converged: 1/1 running for 5s
            web has converged: 2/2 running for 5s

            """,
            result.Output);
    }

    [Fact]
    public async Task Scaling_changes_the_replicas_alone_and_can_be_repeated()
    {
        AddWeb();
        ServiceSpec expected = _service.Spec.Clone();
        expected.Replicated.Replicas = 4;

        CommandResult result = await RunAsync("service scale redis=4 lost=2 web=1");

        Assert.Equal(
            (255, "redis scaled to 4\nweb scaled to 1\n", "Error: service lost not found\n"),
            (result.ExitCode, result.Output, result.Errors));
        Assert.Equal(expected, Assert.IsType<UpdateServiceRequest>(Assert.Single(_manager.Control.Changes)).Spec);
    }

    [Theory]
    [InlineData("service scale redis=2 web", "invalid argument \"web\": expected a service with its replicas, such as web=3")]
    [InlineData("service scale redis=2 web=-1", "invalid argument \"web=-1\": expected a service with its replicas, such as web=3")]
    [InlineData("service scale redis=2 redis=3", "redis is named twice")]
    [InlineData("service scale", "expected services with their replicas, such as web=3")]
    public async Task What_cannot_be_read_scales_nothing(string command, string error)
    {
        (await RunAsync(command)).Fails(error);
        Assert.Empty(_manager.Control.Changes);
    }

    [Fact]
    public async Task A_global_service_is_not_scaled()
    {
        _service.Spec.Global = new();
        (await RunAsync("service scale redis=2"))
            .Fails("redis is global and has one task on every node: only replicated services can be scaled");
    }

    // A second passes with each look at the tasks of a service.
    private void EachSecond(Action<int> happens) => _manager.Control.OnListTasks = () =>
    {
        happens(++_looks);
        _manager.Clock.Advance(TimeSpan.FromSeconds(1));
    };

    private void AddWeb() => _manager.Control.Services.Add(new Service
    {
        Id = "web-id",
        SpecVersion = new() { Index = 41 },
        Spec = new() { Annotations = new() { Name = "web" }, Replicated = new() { Replicas = 1 }, Task = new() },
    });

    private SwarmTask Add(string id, TaskState state, ulong slot = 1)
    {
        var task = new SwarmTask
        {
            Id = id,
            Slot = slot,
            ServiceId = RedisCluster.ServiceId,
            SpecVersion = new() { Index = 41 },
            Spec = new(),
            DesiredState = TaskState.Running,
            Meta = new() { CreatedAt = Timestamp.FromDateTimeOffset(RedisCluster.Start) },
            Status = new() { State = state },
        };
        _manager.Control.Tasks.Add(task);
        return task;
    }

    private Task<CommandResult> RunAsync(string command) => _manager.RunAsync(command.Split(' '));
}
