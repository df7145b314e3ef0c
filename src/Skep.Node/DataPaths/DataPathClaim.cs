using Skep.Networking.Model;
using Skep.Node.Addresses;

namespace Skep.Node.DataPaths;

/// <summary>This daemon's claim to the data path of its network namespace. Disposing it releases the lock, and nothing else.</summary>
internal sealed class DataPathClaim(NodeOptions options, string engineSocket) : IDisposable
{
    private DataPathLock? _lock;
    private bool _isAnothers;

    /// <summary>Takes the lock for the data path from before a restart, if its links are still there and may carry traffic.</summary>
    /// <exception cref="IOException">The record cannot be read.</exception>
    public DataPathState? Resume() =>
        options.DataPathAddress != DataPathFlags.None && DataPathOwnership.Recorded(options.StateDirectory) is { } state
        && MachineInterfaces.List().Any(static link => link.Name == Reserved.TransitLink)
        && (_lock = DataPathLock.TryTake(options.StateDirectory)) is not null ? state : null;

    /// <summary>Checks the machine and takes the lock; returns why that is not possible, or null.</summary>
    public async Task<string?> AcquireAsync(CancellationToken ct)
    {
        // Permanent, because the other daemon's lock is also free while it restarts, with its tasks still running.
        _isAnothers |= DataPathLock.HolderOf(options.StateDirectory) == DataPathHolder.AnotherNode;
        if (_isAnothers)
        {
            return DataPathLock.WhyTaken;
        }

        if ((await DataPathNeedsProbe.ReadAsync(options.DataPathPort, engineSocket, ct)).WhyUnmet(options.DataPathPort) is { } why)
        {
            return why;
        }

        if ((_lock ??= DataPathLock.TryTake(options.StateDirectory)) is null)
        {
            _isAnothers = true;
            return DataPathLock.WhyTaken;
        }

        return null;
    }

    public void Dispose() => _lock?.Dispose();
}
