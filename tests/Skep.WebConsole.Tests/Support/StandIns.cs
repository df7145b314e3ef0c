using Grpc.Core;
using Skep.Access;
using Skep.Api;
using Skep.V1;

namespace Skep.WebConsole.Tests.Support;

/// <summary>A clock that only the test moves. Its timers are real ones, because real sockets are waited for.</summary>
internal sealed class HeldClock : TimeProvider
{
    public DateTimeOffset Now { get; set; } = DateTimeOffset.UtcNow;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => Now;

    public override long GetTimestamp() => Now.Ticks;
}

/// <summary>Tasks whose shells answer each frame with its input, and whose files have no end.</summary>
internal sealed class EchoTasks : TaskConnections.TaskConnectionsBase
{
    public TaskCompletionSource ShellClosed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Who opened the last shell.</summary>
    public Principal? Caller { get; private set; }

    public override Task Forward(IAsyncStreamReader<ClientFrame> from, IServerStreamWriter<TaskFrame> to, ServerCallContext context) =>
        Exec(from, to, context);

    public override async Task Exec(IAsyncStreamReader<ClientFrame> from, IServerStreamWriter<TaskFrame> to, ServerCallContext context)
    {
        Caller = Principal.Of(context);
        try
        {
            await foreach (ClientFrame frame in from.ReadAllAsync())
            {
                await to.WriteAsync(
                    frame.Request?.TaskId == "gone" ? throw Refusal.Invalid("no such task") : new TaskFrame { Output = frame.Input });
            }
        }
        finally
        {
            ShellClosed.TrySetResult();
        }
    }

    public override async Task Copy(IAsyncStreamReader<ClientFrame> from, IServerStreamWriter<TaskFrame> to, ServerCallContext context)
    {
        while (true)
        {
            await to.WriteAsync(new TaskFrame { Output = Google.Protobuf.ByteString.CopyFrom(new byte[8192]) }, context.CancellationToken);
        }
    }
}
