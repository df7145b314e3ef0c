using Skep.V1;

namespace Skep.Node.Traffic;

/// <summary>What the daemon's side of the traffic process needs from its node.</summary>
internal sealed record TrafficProcessOptions(string StateDirectory, TrafficSettings Settings, TimeProvider Time)
{
    /// <summary>Starts a process for the state directory, and completes with its exit code. The token kills it.</summary>
    public Func<string, CancellationToken, Task<int>> Run { get; init; } =
        (directory, kill) => TrafficLauncher.RunAsync(directory, hasRouter: Settings.Router is not null, kill);

    /// <summary>Whether the process must continue if the daemon ends now.</summary>
    public Func<bool> OutlivesDaemon { get; init; } = static () => true;

    /// <summary>Responds to the requests of the process.</summary>
    public Func<Envelope, CancellationToken, Task<Envelope>> Serve { get; init; } =
        static (_, _) => throw new IOException("the daemon serves no requests");
}
