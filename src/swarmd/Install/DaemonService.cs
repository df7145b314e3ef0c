using Skep.Node;

namespace Swarmd.Install;

/// <summary>The installed daemon as a system service.</summary>
internal abstract class DaemonService
{
    /// <summary>This machine's service: a systemd unit, or without systemd an unsupervised process.</summary>
    public static DaemonService OfThisMachine(string stateDirectory) =>
        Directory.Exists("/run/systemd/system") ? new SystemdService(SystemCommand.TryAsync) : new UnsupervisedDaemon(stateDirectory);

    /// <summary>Its display name.</summary>
    public abstract string Name { get; }

    /// <summary>Registers the service for the binaries in a directory.</summary>
    /// <returns>Whether anything has changed.</returns>
    public abstract Task<bool> DefineAsync(string binaries, CancellationToken ct);

    public abstract Task<bool> RunsAsync(CancellationToken ct);

    /// <summary>Starts the daemon, and returns when it is ready.</summary>
    /// <exception cref="NodeStartException">It does not become ready; the message contains its last log lines.</exception>
    public abstract Task StartAsync(string binaries, CancellationToken ct);

    /// <summary>Stops and unregisters the service.</summary>
    public abstract Task RemoveAsync(CancellationToken ct);
}
