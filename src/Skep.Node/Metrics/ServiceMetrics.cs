using System.Diagnostics.Metrics;
using Skep.V1;

namespace Skep.Node.Metrics;

/// <summary>The state of each service, and the counts of its tasks.</summary>
internal static class ServiceMetrics
{
    public const string Prefix = "skep.service.";

    public static RenewedMeter Start(Func<IReadOnlyList<ServiceRow>> services, TimeProvider time) => new(
        (places, meter) =>
        {
            Func<List<ServiceRow>> rows = places.Limit(services, static row => row.Name);
            Func<IEnumerable<Measurement<long>>> Each(Func<ServiceRow, ulong> read) =>
                () => rows().Select(row => new Measurement<long>(long.CreateSaturating(read(row)), NameOf(row)));

            meter.CreateObservableGauge(
                Prefix + "desired_tasks", Each(static r => r.WantedTasks), description: "Tasks that should run, or complete in a job");
            meter.CreateObservableGauge(Prefix + "running_tasks", Each(static r => r.RunningTasks), description: "Running tasks");
            meter.CreateObservableGauge(Prefix + "lost_tasks", Each(static r => r.LostTasks), description: "Tasks on nodes that are down");
            meter.CreateObservableCounter(
                Prefix + "failures", Each(static r => r.Failures), description: "Tasks that failed or were rejected");

            Func<IEnumerable<Measurement<long>>> EachJob(Func<JobSchedule, long> read) =>
                () => rows().Where(static row => row.Schedule is not null).Select(r => new Measurement<long>(read(r.Schedule), NameOf(r)));

            meter.CreateObservableCounter(Prefix + "runs", EachJob(static s => (long)s.TotalRuns), description: "Runs of a scheduled job");
            meter.CreateObservableCounter(Prefix + "failed_runs", EachJob(static s => (long)s.FailedRuns), description: "Runs that failed");
            meter.CreateObservableCounter(
                Prefix + "skipped_runs", EachJob(static s => (long)s.SkippedTimes), description: "Times skipped for a run in progress");
            meter.CreateObservableGauge(
                Prefix + "last_success_timestamp_seconds",
                EachJob(static s => s.LastSuccessAt?.Seconds ?? 0),
                description: "When a run last completed; 0 if none has");

            Func<List<ServiceRow>> states = places.Limit(services, static row => (row.Name, row.State));
            meter.CreateObservableGauge(
                Prefix + "state",
                () => states().Select(static r => new Measurement<long>(1, NameOf(r), new("state", r.State.ToString().ToLowerInvariant()))),
                description: "1 for the current state");
        },
        time);

    private static KeyValuePair<string, object?> NameOf(ServiceRow row) => new("service", row.Name);
}
