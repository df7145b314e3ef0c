using Docker.Swarmkit.V1;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Agent.Session;
using Skep.Agent.Tasks;
using Skep.Agent.Tests.Support;

namespace Skep.Agent.Tests.Session;

public sealed class ManagerSessionTests
{
    [Fact]
    public async Task A_session_reports_its_registration_only_after_its_parts_have_started()
    {
        await using FakeManager manager = await FakeManager.StartAsync();
        manager.Messages.Writer.TryWrite(new SessionMessage { SessionId = "s1" });
        TimeProvider time = TimeProvider.System;
        using GrpcChannel channel = FakeManager.Open(manager.Known);
        using var heartbeats = new Heartbeats(channel, static () => [], FakeManager.Open, time);
        var session = new ManagerSession(
            channel, manager.Address, heartbeats, new StatusReports(time), static (_, _) => Task.CompletedTask, time, NullLogger.Instance);
        List<string> steps = [];

        Task running = session.RunAsync(
            new SessionRequest(),
            onMessage: static (_, _) => Task.CompletedTask,
            onRegistered: () => steps.Add("registered"),
            beside: _ => [StartAndEnd()],
            CancellationToken.None);

        await Assert.ThrowsAsync<SessionException>(() => running.WaitAsync(FakeManager.Timeout));
        Assert.Equal(["started", "registered"], steps);

        Task StartAndEnd()
        {
            steps.Add("started");
            return Task.CompletedTask;
        }
    }
}
