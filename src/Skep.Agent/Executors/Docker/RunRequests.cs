using System.Net;

namespace Skep.Agent.Executors.Docker;

/// <summary>Sends the engine requests about the container of a one-off command, which may exit at any time.</summary>
internal sealed class RunRequests(string name, EngineServices services)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Of the container, in the engine's API.</summary>
    public string Path { get; } = $"/containers/{Uri.EscapeDataString(name)}";

    /// <returns>False if the request may not have reached the container.</returns>
    public async Task<bool> PostIfRunningAsync(string action, CancellationToken ct)
    {
        try
        {
            await services.Engine.PostAsync($"{Path}/{action}", Timeout, ct);
            return true;
        }
        catch (EngineException e) when (e.StatusCode is HttpStatusCode.Conflict or HttpStatusCode.NotFound)
        {
            // It has not started yet, or has exited.
            return true;
        }
        catch (Exception e) when (e is EngineException or TaskTemporaryException)
        {
            // The output and the exit code must still be read.
            DockerLog.RunRequestFailed(services.Logger, action, e.Message);
            return false;
        }
    }
}
