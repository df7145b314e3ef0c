using Skep.V1;

namespace Skep.Api;

/// <summary>Backs up and restores topics on the leader, one operation at a time. A failure is an <see cref="IOException"/>.</summary>
public interface IStreamsRecords
{
    /// <summary>Fails if a backup could not begin.</summary>
    Task CheckAsync(StreamsSelection selection, CancellationToken ct);

    /// <returns>Warnings, and the topics of which it has records.</returns>
    Task<VolumeStepResult> BackUpAsync(StreamsSelection selection, Stream output, CancellationToken ct);

    /// <summary>Reads a backup into topics that clients do not see yet.</summary>
    /// <returns>The step that gives them their names, which returns warnings.</returns>
    Task<Func<CancellationToken, Task<List<string>>>> StageAsync(StreamsSelection selection, Stream input, CancellationToken ct);

    /// <summary>Deletes the topics of a restore that has not completed.</summary>
    Task DiscardAsync(CancellationToken ct);
}
