using System.CommandLine;
using System.Runtime.InteropServices;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Tasks;

/// <summary><c>swarmctl exec TASK COMMAND [ARG…]</c>: runs a command in a task, on whichever node that is.</summary>
internal static class ExecCommand
{
    public const string Name = "exec";

    private const int PieceBytes = 32 * 1024;

    private static readonly Argument<string[]> Words = CommandFactory.Words("task command [arg...]");
    private static readonly Option<string[]> Env = CommonFlags.List("--env", "Environment variables, as NAME=VALUE").Alias("-e");
    private static readonly Option<string> User = CommonFlags.Text("--user", "User to run as (default: the task's)").Alias("-u");
    private static readonly Option<string> Directory = CommonFlags.Text("--workdir", "Working directory (default: the task's)").Alias(
        "-w");
    private static readonly Option<bool> Terminal = new("--tty", "-t")
    {
        Description = "Allocate a pseudo-TTY (default: if standard input and output are terminals)",
    };
    private static readonly Option<bool> Interactive = new("--interactive", "-i")
    {
        Description = "Accepted for compatibility with docker exec; standard input is always attached",
    };

    public static Command Make() => CommandFactory.Make(
        Name, "Run a command in a running task on any node", RunAsync, Words, Env, Interactive, Terminal, User, Directory);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        string[] words = s.Flags.GetValue(Words) ?? [];
        if (words.Length < 2)
        {
            throw new UserException("exec needs a task and a command, such as: swarmctl exec web.1 ls /");
        }

        bool isTerminal = s.Has(Terminal) ? s.Flags.GetValue(Terminal) : s.Around.InputIsTerminal() && s.Around.IsTerminal();
        SwarmTask task = await RunningTask.FindAsync(s, words[0], ct);
        var exec = new ExecRequest
        {
            Command = { words[1..] },
            Env = { s.Flags.GetValue(Env) ?? [] },
            User = s.Flags.GetValue(User) ?? "",
            Dir = s.Flags.GetValue(Directory) ?? "",
            Terminal = isTerminal ? RawTerminal.Size() : null,
        };
        using AsyncDuplexStreamingCall<ClientFrame, TaskFrame> call = new TaskConnections.TaskConnectionsClient(s.Connection.Invoker)
            .Exec(cancellationToken: ct);
        using var input = new InputSender(call.RequestStream);
        await input.SendAsync(new ClientFrame { Request = new() { TaskId = task.Id, Exec = exec } });
        using RawTerminal? raw = isTerminal && s.Around.InputIsTerminal() ? RawTerminal.Enter() : null;
        using PosixSignalRegistration? resized = isTerminal
            ? PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => input.Post(new ClientFrame { Resized = RawTerminal.Size() }))
            : null;
        using PosixSignalRegistration? ended = isTerminal ? null : PassOn(PosixSignal.SIGTERM, "SIGTERM", input);
        using PosixSignalRegistration? interrupted = isTerminal ? null : PassOn(PosixSignal.SIGINT, "SIGINT", input);
        _ = FeedAsync(s.Around.OpenInput(), input);
        ConnectionEnd end = await ReadAsync(s, call.ResponseStream, ct);
        if (end.Error.Length > 0)
        {
            raw?.Dispose();
            s.Errors.WriteLine("Error: " + end.Error);
        }

        s.ExitCode = end.ExitCode;
    }

    private static async Task<ConnectionEnd> ReadAsync(Session s, IAsyncStreamReader<TaskFrame> responses, CancellationToken ct)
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

        throw new UserException("the connection to the task was lost: the command may still run for a moment; run it again");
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
