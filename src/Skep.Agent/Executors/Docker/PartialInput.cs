using Skep.Linux;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Keeps a one-off command from taking a part of its input for the whole. The engine ends the input when the stream closes, even if that
/// is because this daemon was killed. So another process holds the stream open while a mark is on disk, until the command is killed.
/// </summary>
internal sealed class PartialInput(string taskId, RunRequests requests, EngineServices services)
{
    private const int KillAttempts = 12;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private bool _isHeld;

    /// <summary>Whether this or an earlier run of the daemon has begun the input, and not ended it.</summary>
    public bool IsMarked => File.Exists(services.InputMarks.PathOf(taskId));

    /// <summary>Call it before each write.</summary>
    /// <exception cref="IOException">The stream cannot be held.</exception>
    public void Begin(HijackedStream stream)
    {
        if (!_isHeld)
        {
            services.InputMarks.Set(taskId, services.Options.Time.GetUtcNow());
            SocketHolder.HoldWhileExists(stream.Socket, services.InputMarks.PathOf(taskId));
            _isHeld = true;
        }
    }

    public void End() => services.InputMarks.Remove(taskId);

    /// <summary>Kills the command, and tries again while the engine does not respond.</summary>
    public async Task KillAsync()
    {
        for (int attempt = 0; attempt < KillAttempts; attempt++)
        {
            if (await requests.PostIfRunningAsync("kill?signal=SIGKILL", CancellationToken.None))
            {
                break;
            }

            await Task.Delay(RetryInterval, services.Options.Time);
        }

        End();
    }
}
