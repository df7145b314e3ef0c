using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.V1;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// A command in a container, run with the engine's exec API: a request that turns its connection into a stream.
/// Source: docs.docker.com, Engine API, "Exec".
/// </summary>
internal sealed class ContainerExec : IExecProcess
{
    private static readonly TimeSpan ExitPollInterval = TimeSpan.FromMilliseconds(100);

    private readonly EngineClient _engine;
    private readonly string _id;
    private readonly bool _hasTerminal;
    private readonly HijackedStream _stream;

    private ContainerExec(EngineClient engine, string id, bool hasTerminal, HijackedStream stream) =>
        (_engine, _id, _hasTerminal, _stream) = (engine, id, hasTerminal, stream);

    public static async Task<ContainerExec> StartAsync(EngineClient engine, string container, ExecRequest request, CancellationToken ct)
    {
        bool hasTerminal = request.Terminal is not null;
        var requested = new JsonObject
        {
            ["AttachStdin"] = true,
            ["AttachStdout"] = true,
            ["AttachStderr"] = true,
            ["Tty"] = hasTerminal,
            ["Cmd"] = new JsonArray([.. request.Command.Select(static w => JsonValue.Create(w))]),
            ["Env"] = new JsonArray([.. request.Env.Select(static e => JsonValue.Create(e))]),
            ["User"] = request.User,
            ["WorkingDir"] = request.Dir,
        };
        try
        {
            JsonObject made = await engine.SendAsync(HttpMethod.Post, $"/containers/{Uri.EscapeDataString(container)}/exec", requested, ct);
            string id = made["Id"]!.GetValue<string>();
            var start = new JsonObject { ["Detach"] = false, ["Tty"] = hasTerminal };
            HijackedStream stream = await engine.TakeOverAsync($"/exec/{id}/start", start, ct);
            var exec = new ContainerExec(engine, id, hasTerminal, stream);
            if (request.Terminal is { } size)
            {
                await exec.ResizeAsync(size, ct);
            }

            return exec;
        }
        catch (EngineException e)
        {
            throw new TaskRejectedException(e.Message, e);
        }
    }

    public async Task<int> ReadAsync(Func<bool, ReadOnlyMemory<byte>, ValueTask> write, CancellationToken ct)
    {
        await _stream.ReadOutputAsync(_hasTerminal, write, ct);

        // The stream can end before the command does.
        JsonObject state;
        while ((state = await _engine.SendAsync(HttpMethod.Get, $"/exec/{_id}/json", null, ct))["Running"]?.GetValue<bool>() == true)
        {
            await Task.Delay(ExitPollInterval, ct);
        }

        return state["ExitCode"]?.GetValue<int>() ?? throw new TaskRejectedException("the engine did not report the command's exit code");
    }

    public Task WriteAsync(ReadOnlyMemory<byte> input, CancellationToken ct) => _stream.WriteAsync(input, ct).AsTask();

    public Task EndInputAsync(CancellationToken ct)
    {
        _stream.EndWriting();
        return Task.CompletedTask;
    }

    public async Task ResizeAsync(TerminalSize size, CancellationToken ct)
    {
        if (!_hasTerminal || size is not { Columns: > 0, Rows: > 0 })
        {
            return;
        }

        try
        {
            await _engine.SendAsync(
                HttpMethod.Post,
                string.Create(CultureInfo.InvariantCulture, $"/exec/{_id}/resize?h={size.Rows}&w={size.Columns}"),
                null,
                ct);
        }
        catch (Exception e) when (e is EngineException or TaskTemporaryException)
        {
            // The engine returns an error once the command has exited. Its output and exit code must still be read.
        }
    }

    public Task SignalAsync(string signal, CancellationToken ct) => SignalAsync(signal, withChildren: false, ct);

    // The engine has no API for this, so signal the process by its host pid. It leads its own process group.
    private async Task SignalAsync(string signal, bool withChildren, CancellationToken ct)
    {
        JsonObject state = await _engine.SendAsync(HttpMethod.Get, $"/exec/{_id}/json", null, ct);
        if (state["Running"]?.GetValue<bool>() == true && state["Pid"]?.GetValue<int>() is > 1 and { } pid)
        {
            if (withChildren)
            {
                HostProcess.Signal(-pid, signal);
            }

            HostProcess.Signal(pid, signal);
        }
    }

    /// <summary>Kills the command if it is still running, because the engine would not, and closes the stream.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(5));
            await SignalAsync("SIGKILL", withChildren: true, timeout.Token);
        }
        catch (Exception e) when (e is EngineException or TaskTemporaryException or OperationCanceledException or JsonException)
        {
            // The container is gone, and so is the command.
        }
        finally
        {
            // Only now, or the command could take a part of its input for the whole.
            await _stream.DisposeAsync();
        }
    }
}
