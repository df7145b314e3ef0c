using System.Runtime.InteropServices;
using Google.Protobuf;
using Grpc.Core;
using Skep.V1;
using Swarmctl.Connection;

namespace Swarmctl.Tasks;

/// <summary>Connects the standard streams, the terminal and the signals of this process to a command in a task.</summary>
internal static class CommandStreams
{
    private const int PieceBytes = 32 * 1024;

    /// <returns>How the command has ended; null if the connection was lost.</returns>
    public static async Task<ConnectionEnd?> RelayAsync(Session s, string taskId, ExecRequest exec, CancellationToken ct)
    {
        bool isTerminal = exec.Terminal is not null;
        using AsyncDuplexStreamingCall<ClientFrame, TaskFrame> call = new TaskConnections.TaskConnectionsClient(s.Connection.Invoker)
            .Exec(cancellationToken: ct);
        using var input = new InputSender(call.RequestStream);
        await input.SendAsync(new ClientFrame { Request = new() { TaskId = taskId, Exec = exec } });
        using RawTerminal? raw = isTerminal && s.Around.InputIsTerminal() ? RawTerminal.Enter() : null;
        using PosixSignalRegistration? resized = isTerminal
            ? PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => input.Post(new ClientFrame { Resized = RawTerminal.Size() }))
            : null;
        using PosixSignalRegistration? ended = isTerminal ? null : PassOn(PosixSignal.SIGTERM, "SIGTERM", input);
        using PosixSignalRegistration? interrupted = isTerminal ? null : PassOn(PosixSignal.SIGINT, "SIGINT", input);
        _ = FeedAsync(s.Around.OpenInput(), input);
        return await ReadAsync(s, call.ResponseStream, ct);
    }

    /// <summary>Makes the command's end that of this process.</summary>
    public static void Conclude(Session s, ConnectionEnd end)
    {
        if (end.Error.Length > 0)
        {
            s.Errors.WriteLine("Error: " + end.Error);
        }

        s.ExitCode = end.ExitCode;
    }

    private static async Task<ConnectionEnd?> ReadAsync(Session s, IAsyncStreamReader<TaskFrame> responses, CancellationToken ct)
    {
        using Stream output = s.Around.KeyOutput(), errors = s.Around.ErrorOutput();
        while (await responses.MoveNext(ct))
        {
            TaskFrame frame = responses.Current;
            if (frame.FrameCase == TaskFrame.FrameOneofCase.End)
            {
                return frame.End;
            }

            (Stream to, ByteString data) = frame.FrameCase == TaskFrame.FrameOneofCase.Errors
                ? (errors, frame.Errors)
                : (output, frame.Output);
            await to.WriteAsync(data.Memory, ct);
            await to.FlushAsync(ct);
        }

        return null;
    }

    // The first signal is forwarded to the command; the second ends swarmctl, in case the command ignores it.
    private static PosixSignalRegistration PassOn(PosixSignal signal, string name, InputSender input)
    {
        int count = 0;
        return PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = Interlocked.Increment(ref count) == 1;
            input.Post(new ClientFrame { Signal = name });
        });
    }

    private static async Task FeedAsync(Stream from, InputSender input)
    {
        byte[] piece = new byte[PieceBytes];
        try
        {
            int read;
            while ((read = await from.ReadAsync(piece)) > 0)
            {
                await input.SendAsync(new ClientFrame { Input = ByteString.CopyFrom(piece, 0, read) });
            }

            await input.SendAsync(new ClientFrame { InputEnded = true });
        }
        catch (Exception e) when (e is RpcException or IOException or ObjectDisposedException)
        {
            // The command has ended, or the connection: the response tells which.
        }
    }

    /// <summary>Input, signals and sizes come from several threads; one frame is written at a time.</summary>
    private sealed class InputSender(IClientStreamWriter<ClientFrame> to) : IDisposable
    {
        private readonly SemaphoreSlim _turn = new(1);

        public async Task SendAsync(ClientFrame frame)
        {
            await _turn.WaitAsync();
            try
            {
                await to.WriteAsync(frame);
            }
            finally
            {
                _turn.Release();
            }
        }

        public void Post(ClientFrame frame) => _ = SendAsync(frame);

        public void Dispose() => _turn.Dispose();
    }
}
