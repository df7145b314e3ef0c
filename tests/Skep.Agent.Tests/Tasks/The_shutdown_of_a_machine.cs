using Docker.Swarmkit.V1;
using Microsoft.Extensions.Time.Testing;
using Skep.Agent.Tests.Support;
using Skep.Api;
using Kind = Docker.Swarmkit.V1.AssignmentsMessage.Types.Type;

namespace Skep.Agent.Tests.Tasks;

public sealed class The_shutdown_of_a_machine
{
    private readonly SwarmTask _web = Of("web", new() { Container = new() });
    private readonly SwarmTask _db = Of("db", new() { Container = new() { Mounts = { new Mount { Source = "/srv", Target = "/data" } } } });
    private readonly SwarmTask _attachment = Of("attachment", new() { Attachment = new() });

    [Fact]
    public async Task Is_announced_first_stops_data_last_and_leaves_attachments()
    {
        await using FakeManager manager = await StartAsync(_db, _web, _attachment);
        await using var agent = new RunningAgent(manager);
        await Task.WhenAll(((string[])["db", "web", "attachment"]).Select(id => manager.UntilReportedAsync(id, TaskState.Running)));

        await agent.Agent.ShutDownAsync(static _ => { });

        Assert.True(NodeTraits.IsShuttingDown(manager.Sessions.All[^1].Description));
        Assert.Equal(
            ["shutdown web", "shutdown db"],
            agent.Executor.Calls.All.Where(static c => c.StartsWith("shutdown", StringComparison.Ordinal)));
        Assert.Equal(TaskErrors.MachineShutdown, (await manager.UntilReportedAsync("db", TaskState.Shutdown)).Message);
    }

    [Fact]
    public async Task Starts_no_task_that_a_leader_of_an_earlier_release_still_assigns()
    {
        await using FakeManager manager = await StartAsync(_db);
        await using var agent = new RunningAgent(manager);
        await manager.UntilReportedAsync("db", TaskState.Running);
        manager.Greeting = GreetingWith(_db, _web);

        await agent.Agent.ShutDownAsync(static _ => { });

        await manager.Reports.UntilAsync(
            static r => r.Updates.Any(static u => u.Status.Err == "its machine is shutting down"), "the reason");
        Assert.DoesNotContain("start web", agent.Executor.Calls.All);
    }

    [Fact]
    public async Task Ends_although_the_managers_refuse_the_node_and_a_task_does_not_stop()
    {
        var time = new FakeTimeProvider();
        await using FakeManager manager = await StartAsync(_db, _web);
        await using var agent = new RunningAgent(manager, time);
        await Task.WhenAll(manager.UntilReportedAsync("db", TaskState.Running), manager.UntilReportedAsync("web", TaskState.Running));
        manager.OnSession = static () => Grpc.Core.StatusCode.Unavailable;
        agent.Executor.OnCall = static (call, task, ct) =>
            (call, task.Definition.Id) is ("shutdown", "web") ? task.Ending.Task.WaitAsync(ct) : Task.CompletedTask;
        TimeSpan limit = default;

        Task shutdown = agent.Agent.ShutDownAsync(given => limit = given).WaitAsync(FakeManager.Timeout);
        while (!shutdown.IsCompleted)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
        }

        await shutdown;
        Assert.Equal(TimeSpan.FromSeconds(75), limit);
        await agent.Executor.Calls.UntilAsync(static call => call == "shutdown db", "the stop of the other task");
    }

    private static async Task<FakeManager> StartAsync(params SwarmTask[] tasks)
    {
        FakeManager manager = await FakeManager.StartAsync();
        manager.Greeting = GreetingWith(tasks);
        return manager;
    }

    private static (Func<SessionMessage>, Func<AssignmentsMessage>) GreetingWith(params SwarmTask[] tasks) => (
        static () => new() { SessionId = "s1" },
        () => new() { Type = Kind.Complete, ResultsIn = "1", Changes = { tasks.Select(FakeManager.Give) } });

    private static SwarmTask Of(string id, TaskSpec spec) =>
        new() { Id = id, Spec = spec, Status = new() { State = TaskState.Assigned }, DesiredState = TaskState.Running };
}
