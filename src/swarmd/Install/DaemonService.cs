using Skep.Node;

namespace Swarmd.Install;

/// <summary>The installed daemon as a service of the machine.</summary>
internal abstract class DaemonService
{
    /// <summary>The service of this machine: systemd's, or without systemd a process that nobody starts again.</summary>
    /// <param name="stateDirectory">The daemon's.</param>
    public static DaemonService OfThisMachine(string stateDirectory) =>
        Directory.Exists("/run/systemd/system") ? new SystemdService(SystemCommand.TryAsync) : new LooseDaemon(stateDirectory);

    /// <summary>What people call it.</summary>
    public abstract string Name { get; }

    /// <summary>Has the machine start the programs in a folder.</summary>
    /// <returns>Whether anything has changed.</returns>
    public abstract Task<bool> DefineAsync(string programs, CancellationToken ct);

    /// <summary>Whether the daemon runs.</summary>
    public abstract Task<bool> RunsAsync(CancellationToken ct);

    /// <summary>Starts the daemon, and returns when it serves.</summary>
    /// <exception cref="NodeStartException">It does not; the message has what it said last.</exception>
    public abstract Task StartAsync(string programs, CancellationToken ct);

    /// <summary>Has the machine forget the service.</summary>
    public abstract Task RemoveAsync(CancellationToken ct);
}
