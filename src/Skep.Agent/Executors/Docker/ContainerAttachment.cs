using Skep.V1;

namespace Skep.Agent.Executors.Docker;

/// <summary>The standard streams of a container's own process.</summary>
internal sealed class ContainerAttachment(
    HijackedStream stream, bool hasTerminal, RunRequests requests, PartialInput partial, ContainerWatch watch) : IExecProcess
{
    private volatile bool _hasPartialInput;

    public TerminalSize? Size { get; set; }

    public async Task<int> ReadAsync(Func<bool, ReadOnlyMemory<byte>, ValueTask> write, CancellationToken ct)
    {
        await stream.ReadOutputAsync(hasTerminal, write, ct);

        // The stream can end before the process does.
        Inspection inspection = await watch.InspectAsync(ct);
        while (inspection.Container is { State.Running: true })
        {
            await watch.NextAsync(inspection, ct);
            inspection = await watch.InspectAsync(ct);
        }

        return inspection switch
        {
            { Container: null } => throw new TaskRejectedException("the container was removed"),
            { WasStarted: false } => throw new TaskRejectedException($"the command did not start: {inspection.Container.State!.Error}"),
            _ => (int)inspection.Container.State!.ExitCode,
        };
    }

    public Task WriteAsync(ReadOnlyMemory<byte> input, CancellationToken ct)
    {
        _hasPartialInput = true;
        partial.Begin(stream);
        return stream.WriteAsync(input, ct).AsTask();
    }

    public Task EndInputAsync(CancellationToken ct)
    {
        _hasPartialInput = false;

        // With a terminal, the engine would take this for the client's departure, and send no more output.
        if (!hasTerminal)
        {
            stream.EndWriting();
            partial.End();
        }

        return Task.CompletedTask;
    }

    public Task ResizeAsync(TerminalSize size, CancellationToken ct)
    {
        Size = size;
        return ApplySizeAsync(ct);
    }

    public Task ApplySizeAsync(CancellationToken ct) => hasTerminal && Size is { Columns: > 0, Rows: > 0 } size
        ? requests.PostIfRunningAsync(FormattableString.Invariant($"resize?h={size.Rows}&w={size.Columns}"), ct)
        : Task.CompletedTask;

    public Task SignalAsync(string signal, CancellationToken ct) =>
        requests.PostIfRunningAsync($"kill?signal={Uri.EscapeDataString(signal)}", ct);

    /// <summary>
    /// A lost client does not interrupt a migration. But a process is killed if it would wait at its terminal for ever, or take a part of
    /// its input for the whole.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        // Closing the stream ends the input, so it stays open while the engine does not respond.
        await (hasTerminal || _hasPartialInput ? partial.KillAsync() : Task.CompletedTask);
        await stream.DisposeAsync();
    }
}
