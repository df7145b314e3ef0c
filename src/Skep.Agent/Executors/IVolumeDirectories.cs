using Skep.Storage;
using Skep.V1;

namespace Skep.Agent.Executors;

/// <summary>The files of an engine's named volumes. Failures are <see cref="TaskTemporaryException"/>s and I/O errors.</summary>
public interface IVolumeDirectories
{
    /// <summary>Null if the volume does not exist.</summary>
    Task<VolumeDirectory?> FindAsync(string name, CancellationToken ct);

    /// <summary>What the disk has under a name, which may be nothing.</summary>
    Task<DiskVolume> InspectAsync(string name, CancellationToken ct);

    /// <summary>What the disk has of all named volumes. One call at a time.</summary>
    Task<VolumeReport> ListAsync(CancellationToken ct);

    /// <summary>What the engine would find at the sources of binds.</summary>
    Task<List<BindSource>> InspectPathsAsync(IEnumerable<string> paths, CancellationToken ct);

    /// <summary>The name of a foreign container with a task's image and command that writes to its data, or null.</summary>
    Task<string?> FindTwinAsync(SwarmTask task, CancellationToken ct) => Task.FromResult<string?>(null);

    /// <summary>Creates the source of a bind.</summary>
    void CreatePath(string path);

    /// <summary>Deletes the <see cref="Api.AcceptFile"/> from the source of a bind.</summary>
    void DeleteAcceptFile(string path);

    /// <summary>Calls back at the start, and whenever a volume may have changed, until the engine closes the connection.</summary>
    Task WatchAsync(Action onChange, CancellationToken ct);

    /// <summary>Writes the identity of a volume.</summary>
    Task MarkAsync(string name, VolumeIdentity identity, CancellationToken ct);

    /// <summary>Creates the volume unless it exists.</summary>
    /// <param name="owner">The label of the team that it belongs to, or empty.</param>
    Task<VolumeDirectory> CreateAsync(string name, string owner, CancellationToken ct);

    /// <summary>Fails if a container runs with the volume, be it a task's or not.</summary>
    Task CheckUnusedAsync(string name, CancellationToken ct);

    /// <summary>Fails if a container runs with the volume, and can write to it.</summary>
    Task CheckUnwrittenAsync(string name, CancellationToken ct);

    /// <summary>Fails if a container runs that can write to a host directory, or to something inside it.</summary>
    Task CheckPathUnwrittenAsync(string path, CancellationToken ct) => throw new IOException("this engine has no host directories");

    /// <summary>Deletes the volume and its data. The engine refuses while a container runs with it.</summary>
    Task RemoveAsync(string name, CancellationToken ct);
}
