using Docker.DotNet.Models;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Limits the log of a container for which neither its service nor the engine's configuration does. No request returns the engine's default
/// log options: they show only in a container that was created without any. So the first container is created twice if its log has no
/// limit, and the result applies to the following ones.
/// </summary>
internal sealed class LogRotation(EngineClient engine, TimeProvider time)
{
    private const string Driver = "json-file";
    private const string MaxSize = "max-size";

    // The engine may be restarted with another configuration between two requests.
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(10);

    private volatile Observation? _unlimited;

    /// <summary>Adds the limits to a request without log settings, if the engine is known to have none.</summary>
    public void AddIfKnown(HostConfig request)
    {
        if (IsDefault(request) && _unlimited is { } seen && seen.Outages == engine.Outages && time.GetElapsedTime(seen.At) < MaxAge)
        {
            request.LogConfig = Limited();
        }
    }

    /// <summary>Adds the limits to a request without log settings, if the container that the engine created from it has none.</summary>
    /// <returns>Whether the request has changed, so that the container must be created again.</returns>
    public bool AddIfMissing(HostConfig request, HostConfig created)
    {
        if (!IsDefault(request) || created.LogConfig is not { Type: Driver } log || log.Config?.ContainsKey(MaxSize) == true)
        {
            return false;
        }

        _unlimited = new(engine.Outages, time.GetTimestamp());
        request.LogConfig = Limited();
        return true;
    }

    private static bool IsDefault(HostConfig request) =>
        request.LogConfig is not { } log || (string.IsNullOrEmpty(log.Type) && log.Config is not { Count: > 0 });

    // The engine adds its other default options for this driver.
    private static LogConfig Limited() =>
        new() { Type = Driver, Config = new Dictionary<string, string> { [MaxSize] = "10m", ["max-file"] = "3" } };

    private sealed record Observation(int Outages, long At);
}
