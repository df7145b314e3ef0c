using Skep.V1;

namespace Skep.Agent.Executors.Docker;

/// <summary>Holds back the container of a one-off task until its client has attached, so that none of its output is lost.</summary>
internal sealed class ContainerRun(RunRequests requests, string taskId, ContainerWatch watch, EngineServices services)
{
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromMinutes(1);

    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<ContainerAttachment> _attached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PartialInput _input = new(taskId, requests, services);
    private int _clients;

    /// <summary>Call it when nothing else is left to do before the start.</summary>
    /// <exception cref="TaskRejectedException">No client has attached in time.</exception>
    public async Task UntilAttachedAsync(CancellationToken ct)
    {
        _ready.TrySetResult();
        try
        {
            await _attached.Task.WaitAsync(ClientTimeout, services.Options.Time, ct);
        }
        catch (TimeoutException e)
        {
            throw new TaskRejectedException("the command was not started, because swarmctl stack run did not connect to it", e);
        }
    }

    /// <summary>A terminal can be given its size only now.</summary>
    public async Task NoteStartAsync(CancellationToken ct) => await (await _attached.Task).ApplySizeAsync(ct);

    /// <summary>Kills a command whose input has broken off with an earlier run of the daemon.</summary>
    public Task KillIfInterruptedAsync() => _attached.Task.IsCompleted || !_input.IsMarked ? Task.CompletedTask : _input.KillAsync();

    /// <exception cref="TaskRejectedException">Another client was first, or the engine has refused.</exception>
    public async Task<IExecProcess> AttachAsync(TerminalSize? size, bool hasTerminal, CancellationToken ct)
    {
        if (Interlocked.Increment(ref _clients) > 1)
        {
            throw new TaskRejectedException("another client has attached to the task");
        }

        await _ready.Task.WaitAsync(ct);
        string path = $"{requests.Path}/attach?stream=1&stdin=1&stdout=1&stderr=1";
        try
        {
            HijackedStream stream = await services.Engine.TakeOverAsync(path, null, ct);
            var attachment = new ContainerAttachment(stream, hasTerminal, requests, _input, watch) { Size = size };
            if (hasTerminal)
            {
                _input.Begin(stream);
            }

            _attached.SetResult(attachment);
            return attachment;
        }
        catch (EngineException e)
        {
            throw new TaskRejectedException(e.Message, e);
        }
    }
}
