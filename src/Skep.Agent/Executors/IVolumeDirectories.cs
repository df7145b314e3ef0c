using Skep.Storage;

namespace Skep.Agent.Executors;

/// <summary>The files of an engine's named volumes. Failures are <see cref="TaskTemporaryException"/>s and I/O errors.</summary>
public interface IVolumeDirectories
{
    /// <summary>Null if the volume does not exist.</summary>
    Task<VolumeDirectory?> FindAsync(string name, CancellationToken ct);

    /// <summary>Creates the volume unless it exists.</summary>
    Task<VolumeDirectory> CreateAsync(string name, CancellationToken ct);

    /// <summary>Fails if a container runs with the volume, be it a task's or not.</summary>
    Task CheckUnusedAsync(string name, CancellationToken ct);

    /// <summary>Deletes the volume and its data. The engine refuses while a container runs with it.</summary>
    Task RemoveAsync(string name, CancellationToken ct);
}
