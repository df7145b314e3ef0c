using Docker.Swarmkit.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Stacks;

public sealed class A_one_off_command : StackTest
{
    [Theory]
    [InlineData(TaskState.Pending, "no node has taken it within 2m")]
    [InlineData(TaskState.Preparing, "its node has not prepared it within 15m")]
    public async Task Is_given_up_and_removed_if_it_does_not_start(TaskState state, string error)
    {
        Manager.Control.Nodes.Clear();
        SwarmTask task = AddTask(AddService("shop", "web")).Clone();
        (task.Id, task.ServiceId, task.Status.State) = ("stuck", RedisCluster.ServiceId, state);
        Manager.Control.Tasks.RemoveAll(static other => other.ServiceId == RedisCluster.ServiceId);
        Manager.Control.Tasks.Add(task);

        // The command's clock advances only once it has looked at its task, so that a slow machine does not cause the first timeout.
        int lists = 0;
        Manager.Control.OnListTasks = () => Interlocked.Increment(ref lists);
        Task<CommandResult> run = RunAsync("run shop web true");
        int listsBeforeWait = state == TaskState.Pending ? 2 : 3;
        while (!run.IsCompleted)
        {
            Manager.Clock.Advance(TimeSpan.FromSeconds(Volatile.Read(ref lists) >= listsBeforeWait ? 10 : 0));
            await Task.Yield();
        }

        Assert.Contains($"the command was not started: {error}", (await run).Errors, StringComparison.Ordinal);
        Assert.IsType<RemoveServiceRequest>(Manager.Control.Changes[^1]);
    }
}
