using Skep.V1;

namespace Skep.Agent.Executors;

/// <summary>A controller whose task may have volumes that only its image declares.</summary>
public interface IImageVolumeController
{
    /// <exception cref="TaskTemporaryException">The engine does not respond.</exception>
    Task<List<ImageVolume>> FindImageVolumesAsync(CancellationToken ct);

    /// <summary>Makes the task's removal leave those that it has written.</summary>
    void KeepWrittenImageVolumes();
}
