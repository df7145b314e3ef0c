using Grpc.Core;
using Grpc.Net.Client;
using Skep.V1;

namespace Skep.Acceptance.Running;

public sealed class Commands_through_a_follower
{
    private const int Attempts = 10; // the end of the response races with the end of the request

    [Fact]
    public async Task End_with_their_exit_code_while_their_input_is_open()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(managers: 2);
        await c.CreateAsync("idle", "exec sleep 1000");
        SwarmTask task = (await c.RunsAsync("idle", 1))[0];
        var request = new ConnectionRequest { TaskId = task.Id, Exec = new() { Command = { "sh", "-c", "exit 3" } } };
        int ended = 0;

        await Wait.Until($"{Attempts} commands have ended", async () =>
        {
            Daemon leader = await c.LeaderAsync();
            Assert.Equal(3, await ExitCodeAsync(c.Daemons.Single(d => d != leader), request));
            return ++ended == Attempts;
        });
    }

    // An election makes a call unavailable, and it is tried again. A reset of the stream is the fault.
    private static async Task<int> ExitCodeAsync(Daemon manager, ConnectionRequest request)
    {
        using GrpcChannel channel = SkepCluster.ChannelTo(manager.Socket);
        using AsyncDuplexStreamingCall<ClientFrame, TaskFrame> call = new TaskConnections.TaskConnectionsClient(channel).Exec();
        await call.RequestStream.WriteAsync(new() { Request = request });
        try
        {
            return (await call.ResponseStream.ReadAllAsync().LastAsync()).End.ExitCode;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Internal)
        {
            throw Xunit.Sdk.FailException.ForFailure(e.Message);
        }
    }
}
