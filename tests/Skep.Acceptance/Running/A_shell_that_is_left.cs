using Grpc.Core;
using Grpc.Net.Client;
using Skep.V1;

namespace Skep.Acceptance.Running;

public sealed class A_shell_that_is_left
{
    [Fact]
    public async Task Ends_although_its_terminal_is_silent()
    {
        await using SkepCluster c = await SkepCluster.StartAsync(workers: 0);
        await c.CreateAsync("idle", "exec sleep 1000");
        var shell = new ExecRequest { Command = { "sh", "-c", "printf /proc/$$; read x" }, Terminal = new() { Columns = 80, Rows = 24 } };
        var request = new ConnectionRequest { TaskId = (await c.RunsAsync("idle", 1))[0].Id, Exec = shell };
        using GrpcChannel channel = SkepCluster.ChannelTo(c.Socket);
        string process;
        using (AsyncDuplexStreamingCall<ClientFrame, TaskFrame> call = new TaskConnections.TaskConnectionsClient(channel).Exec())
        {
            await call.RequestStream.WriteAsync(new() { Request = request });
            Assert.True(await call.ResponseStream.MoveNext());
            process = call.ResponseStream.Current.Output.ToStringUtf8();
            Assert.True(Directory.Exists(process), process);
        }

        await Wait.Until("the shell has ended", () => !Directory.Exists(process));
    }
}
