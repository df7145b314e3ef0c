using System.Diagnostics.Metrics;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>The leader's metrics of moves, backups and restores.</summary>
internal sealed class VolumeOperationMetrics : IDisposable
{
    private readonly Meter _meter = new("Skep");
    private readonly Counter<long> _ended;

    public VolumeOperationMetrics(ClusterStore store, TimeProvider time)
    {
        _ended = _meter.CreateCounter<long>("skep.volumes.operations", description: "Moves, backups and restores that have ended");
        _meter.CreateObservableGauge(
            "skep.backup.problem",
            () => OfEach(schedule => VolumeProblems.Of(schedule, time.GetUtcNow()) is null ? 0 : 1),
            description: "1 if a scheduled backup has failed or is overdue");
        _meter.CreateObservableGauge(
            "skep.backup.last_success_timestamp_seconds",
            () => OfEach(static schedule => schedule.SucceededAt?.Seconds ?? 0),
            description: "When a scheduled backup last succeeded, in Unix time");

        IEnumerable<Measurement<long>> OfEach(Func<BackupSchedule, long> value) => store.Read(BackupSchedules.All)
            .Select(schedule => new Measurement<long>(value(schedule), new KeyValuePair<string, object?>("volume", schedule.Volume)));
    }

    public void Count(VolumeOperation ended) =>
        _ended.Add(1, new("kind", $"{ended.Kind}".ToLowerInvariant()), new("result", $"{ended.State}".ToLowerInvariant()));

    public void Dispose() => _meter.Dispose();
}
