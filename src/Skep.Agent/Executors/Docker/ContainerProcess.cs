using Skep.Api;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Stops the traffic to a container whose process exits while the engine does not respond. The task keeps its state, because only the
/// engine knows the exit code.
/// </summary>
internal sealed class ContainerProcess(ContainerWatch watch, ContainerStop stop, ITaskNetwork? network)
{
    private long _pid;
    private bool _isVisible, _hasExited;

    /// <summary>Whether the engine has been unavailable since it last showed the container as running.</summary>
    public bool HasLostEngine { get; private set; }

    /// <summary>The state of a container that was started.</summary>
    /// <exception cref="TaskTemporaryException">The engine does not respond.</exception>
    /// <exception cref="TaskRejectedException">Someone has started the container again after its exit.</exception>
    public async Task<Inspection> InspectAsync(CancellationToken ct)
    {
        Inspection inspection;
        try
        {
            inspection = await watch.RecentAsync(ct);
        }
        catch (TaskTemporaryException e)
        {
            HasLostEngine = true;
            if (!_isVisible || Directory.Exists($"/proc/{_pid}"))
            {
                throw;
            }
            _hasExited = true;
            await (network?.WithdrawAsync(ct) ?? Task.CompletedTask);
            throw new TaskTemporaryException($"{e.Message}; {TaskErrors.ProcessExited}", e);
        }

        HasLostEngine &= inspection.Container?.State?.Running != true;
        if (inspection.Container is { State: { Running: true } state } container && state.Pid != _pid)
        {
            // A withdrawal is permanent.
            if (_hasExited)
            {
                await stop.StopAsync(ct);
                throw new TaskRejectedException("the container exited, and was restarted by another program");
            }

            (_pid, _isVisible) = (state.Pid, BelongsTo(state.Pid, container.ID));
        }

        return inspection;
    }

    // The engine may be in another PID namespace, where the same number is another process. Engines name cgroups after containers.
    public static bool BelongsTo(long pid, string containerId)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/cgroup").Contains(containerId, StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
