using System.Runtime.CompilerServices;
using Skep.Supervisor.Protocol;

namespace Skep.Agent.Executors.Process;

/// <summary>An entry of a task's log.</summary>
/// <param name="UnixNs">When it was read from the task.</param>
/// <param name="Stderr">True for stderr, false for stdout.</param>
/// <param name="Data">A line with its newline, or a piece of a very long one.</param>
internal sealed record LogEntry(long UnixNs, bool Stderr, byte[] Data);

/// <summary>
/// Talks to the node's supervisor. If the supervisor ends, it starts another one and repeats requests that can safely be repeated.
/// </summary>
internal sealed class SupervisorClient(SupervisorLauncher launcher) : IAsyncDisposable
{
    /// <summary>How often a running task's supervisor is pinged, and how long it has to respond.</summary>
    public static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(15);

    private const int Attempts = 4;

    private readonly SemaphoreSlim _turn = new(1, 1);
    private SupervisorSession? _session;
    private volatile Task _ping = Task.CompletedTask;

    /// <summary>
    /// Whether a supervisor may know tasks: it is running, was killed, or has left records of ended tasks. If not, no supervisor needs to
    /// be started just to query it.
    /// </summary>
    public bool MayKnowTasks => _session is { IsClosed: false } || launcher.MayKnowTasks;

    /// <summary>Checks that the supervisor responds. Callers share a request in flight.</summary>
    /// <exception cref="SupervisorUnavailableException">It does not.</exception>
    public async Task PingAsync(CancellationToken ct)
    {
        // Supervisors of all releases respond to a request to stop a task that does not exist.
        Task ping = _ping.IsCompleted ? _ping = StopAsync("ping", 0, -1, CancellationToken.None) : _ping;
        try
        {
            await ping.WaitAsync(PingInterval, ct);
        }
        catch (SupervisorException)
        {
            // A refusal is a response, too.
        }
        catch (TimeoutException)
        {
            throw new SupervisorUnavailableException(
                $"no response for {PingInterval.TotalSeconds} s, so the task's state is unknown; check the process swarmd-supervisor");
        }
    }

    /// <summary>Returns all tasks that the supervisor knows.</summary>
    public async Task<IReadOnlyList<TaskReport>> ListAsync(CancellationToken ct) => (await SessionAsync(ct)).All();

    /// <summary>Returns the supervisor's description of itself; starts a supervisor if there is none.</summary>
    public async Task<Welcome> WelcomeAsync(CancellationToken ct) => (await SessionAsync(ct)).Welcome;

    /// <summary>Returns the state of a task; null if the supervisor does not know it.</summary>
    public async Task<TaskReport?> FindAsync(string taskId, CancellationToken ct) => (await SessionAsync(ct)).Find(taskId);

    /// <summary>Starts a task; returns when its process is running. A task that was started before stays unchanged.</summary>
    /// <exception cref="SupervisorException">The task cannot be started.</exception>
    public async Task StartAsync(StartRequest request, CancellationToken ct)
    {
        try
        {
            // A supervisor of 0.3.0 runs until its last task has ended, and would reject the field.
            bool limitsSwap = request.LimitsSwap && (await WelcomeAsync(ct)).SwapLimits;
            await RequestAsync(FrameKind.Start, (request with { LimitsSwap = limitsSwap }).Write, ct);
        }
        catch (SupervisorException e) when (e.Code == ReplyCode.AlreadyExists)
        {
        }
    }

    /// <summary>Asks a task to stop; after the grace period, all its processes are killed. Returns when the signal has been sent.</summary>
    /// <param name="signal">0 for the task's own stop signal.</param>
    /// <param name="graceMs">A negative number for the task's own grace period.</param>
    public async Task StopAsync(string taskId, int signal, long graceMs, CancellationToken ct)
    {
        try
        {
            await RequestAsync(FrameKind.Stop, StopOf(taskId, signal, graceMs), ct);
        }
        catch (SupervisorException e) when (e.Code == ReplyCode.NotFound)
        {
        }
    }

    /// <summary>Stops a task, and returns when it has ended.</summary>
    /// <inheritdoc cref="StopAsync"/>
    public async Task StopToEndAsync(string taskId, int signal, long graceMs, CancellationToken ct)
    {
        while (true)
        {
            SupervisorSession session = await SessionAsync(ct);
            try
            {
                await session.RequestAsync(FrameKind.Stop, StopOf(taskId, signal, graceMs), ct);
                await session.WaitForEndAsync(taskId, ct);
                return;
            }
            catch (SupervisorException e) when (e.Code == ReplyCode.NotFound)
            {
                return;
            }
            catch (SupervisorGoneException)
            {
                // The supervisor has ended, and with it the grace period: repeat the request to the next one.
            }
        }
    }

    /// <summary>Stops a task, waits for its grace period at most, and removes it.</summary>
    public async Task StopAndRemoveAsync(string taskId, CancellationToken ct)
    {
        await StopToEndAsync(taskId, 0, -1, ct);
        await RemoveAsync(taskId, ct);
    }

    /// <summary>Removes a task with its log and exit status; kills it first if it is running.</summary>
    public async Task RemoveAsync(string taskId, CancellationToken ct)
    {
        await RequestAsync(FrameKind.Remove, w => w.Text(taskId), ct);
        _session?.Forget(taskId);
    }

    /// <summary>
    /// Waits until a task has ended, even if the supervisor is replaced several times. Null if no supervisor knows the task.
    /// </summary>
    public async Task<TaskReport?> WaitForEndAsync(string taskId, CancellationToken ct)
    {
        while (true)
        {
            SupervisorSession session = await SessionAsync(ct);
            try
            {
                return await session.WaitForEndAsync(taskId, ct);
            }
            catch (SupervisorGoneException)
            {
                // The next supervisor finds the task again, or reports that it is gone.
            }
        }
    }

    /// <summary>Reads a task's log, on a separate connection so that other requests need not wait.</summary>
    /// <exception cref="SupervisorException">The task does not exist.</exception>
    public async IAsyncEnumerable<LogEntry> ReadLogAsync(LogRequest request, [EnumeratorCancellation] CancellationToken ct)
    {
        using var frames = new FrameStream(await launcher.ConnectAsync(ct));
        await frames.GreetAsync(watch: false, ct);
        await frames.WriteAsync(FrameKind.Logs, 1, request.Write, ct);
        while (await frames.ReadAsync(ct) is { } frame)
        {
            if (frame.Kind == FrameKind.LogEnd)
            {
                yield break;
            }
            yield return Take(frame);
        }
        throw new SupervisorGoneException();

        static LogEntry Take(Frame frame)
        {
            var r = new WireReader(frame.Payload.Span);
            return frame.Kind switch
            {
                FrameKind.LogRecord => new LogEntry(r.I64(), r.U8() == 2, r.Bytes().ToArray()),
                FrameKind.Reply => throw new SupervisorException((ReplyCode)r.U8(), r.Text()),
                _ => throw new WireException($"unexpected frame of kind {frame.Kind}"),
            };
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_session is not null)
        {
            await _session.DisposeAsync();
        }
        _turn.Dispose();
    }

    private static Action<WireWriter> StopOf(string taskId, int signal, long graceMs) => w =>
    {
        w.Text(taskId);
        w.I32(signal);
        w.I64(graceMs);
    };

    private async Task RequestAsync(FrameKind kind, Action<WireWriter> payload, CancellationToken ct)
    {
        for (int attempt = 1; ; attempt++)
        {
            SupervisorSession session = await SessionAsync(ct);
            try
            {
                await session.RequestAsync(kind, payload, ct);
                return;
            }
            catch (SupervisorGoneException) when (attempt < Attempts)
            {
            }
            catch (SupervisorGoneException e)
            {
                throw new SupervisorUnavailableException($"the supervisor exited {Attempts} times during one request", e);
            }
        }
    }

    private async Task<SupervisorSession> SessionAsync(CancellationToken ct)
    {
        if (_session is { IsClosed: false } open)
        {
            return open;
        }
        await _turn.WaitAsync(ct);
        try
        {
            for (int attempt = 1; ; attempt++)
            {
                if (_session is { IsClosed: false } opened)
                {
                    return opened;
                }
                if (_session is not null)
                {
                    await _session.DisposeAsync();
                    _session = null;
                }
                try
                {
                    return _session = await SupervisorSession.OpenAsync(new FrameStream(await launcher.ConnectAsync(ct)), ct);
                }
                catch (SupervisorGoneException) when (attempt < Attempts)
                {
                    // A supervisor that was about to exit has accepted the connection.
                }
                catch (Exception e) when (e is SupervisorGoneException or WireException)
                {
                    throw new SupervisorUnavailableException($"the supervisor's response is invalid: {e.Message}", e);
                }
            }
        }
        finally
        {
            _turn.Release();
        }
    }
}
