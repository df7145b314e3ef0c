using Skep.V1;

namespace Skep.Agent.Executors;

/// <summary>A controller that can run additional commands in its task.</summary>
public interface IExecController
{
    /// <summary>Starts a command in the running task's context: its files, user and limits.</summary>
    /// <exception cref="TaskRejectedException">It cannot be started; the message says why.</exception>
    /// <exception cref="TaskTemporaryException">It cannot be started at present.</exception>
    Task<IExecProcess> ExecAsync(ExecRequest request, CancellationToken ct);
}

/// <summary>A command that runs in a task. Disposing it ends the command.</summary>
public interface IExecProcess : IAsyncDisposable
{
    /// <summary>Streams the command's output until it exits, and returns its exit code.</summary>
    /// <param name="write">Receives one chunk at a time; true for standard error.</param>
    Task<int> ReadAsync(Func<bool, ReadOnlyMemory<byte>, ValueTask> write, CancellationToken ct);

    /// <summary>Writes to the command's standard input.</summary>
    Task WriteAsync(ReadOnlyMemory<byte> input, CancellationToken ct);

    /// <summary>Closes the command's standard input.</summary>
    Task EndInputAsync(CancellationToken ct);

    Task ResizeAsync(TerminalSize size, CancellationToken ct);

    /// <summary>Sends the command a signal, such as <c>SIGTERM</c>.</summary>
    Task SignalAsync(string signal, CancellationToken ct);
}
