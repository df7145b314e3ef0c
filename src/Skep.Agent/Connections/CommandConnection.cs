using Google.Protobuf;
using Grpc.Core;
using Skep.Agent.Executors;
using Skep.V1;

namespace Skep.Agent.Connections;

/// <summary>Relays a command's input, output and exit code.</summary>
internal static class CommandConnection
{
    /// <summary>The shell's exit code for a command that cannot be executed.</summary>
    public const int CannotRun = 126;

    public static async Task<ConnectionEnd> CarryAsync(
        IController controller,
        ExecRequest request,
        ClientFrames client,
        IClientStreamWriter<TaskFrame> responses)
    {
        if (controller is not IExecController able)
        {
            return new ConnectionEnd { ExitCode = CannotRun, Error = "commands cannot be run in tasks of this kind" };
        }

        // End the command when its client disconnects, because no one could read its output or stop it.
        IExecProcess process = await able.ExecAsync(request, client.Gone);
        await using (process)
        {
            _ = client.ReadAsync(frame => frame.FrameCase switch
            {
                ClientFrame.FrameOneofCase.Input => process.WriteAsync(frame.Input.Memory, client.Gone),
                ClientFrame.FrameOneofCase.InputEnded => process.EndInputAsync(client.Gone),
                ClientFrame.FrameOneofCase.Resized => process.ResizeAsync(frame.Resized, client.Gone),
                ClientFrame.FrameOneofCase.Signal => process.SignalAsync(frame.Signal, client.Gone),
                _ => Task.CompletedTask,
            });
            int exitCode = await process.ReadAsync(
                async (isError, data) =>
                {
                    var bytes = ByteString.CopyFrom(data.Span);
                    await responses.WriteAsync(isError ? new TaskFrame { Errors = bytes } : new TaskFrame { Output = bytes }, client.Gone);
                },
                client.Gone);
            return new ConnectionEnd { ExitCode = exitCode };
        }
    }
}
