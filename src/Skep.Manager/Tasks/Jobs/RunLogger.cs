using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Skep.Manager.Loops;
using Skep.Manager.Orchestration;
using Skep.Specs.Schedules;
using Skep.Store;
using Skep.V1;
using State = Skep.V1.JobRun.Types.State;

namespace Skep.Manager.Jobs;

/// <summary>Logs the committed changes of scheduled jobs.</summary>
internal sealed partial class RunLogger(ClusterStore store, ILogger logger) : StoreWorker
{
    private const int LateSeconds = 60;

    public override DateTimeOffset? NextWake => null;

    // A new leader's orchestrator may commit before this loop subscribes, so the log starts with the state that it finds.
    public override void Load(IStoreLists view)
    {
        var states = JobSchedules.Stored.All(view).ToDictionary(StringComparer.Ordinal);
        foreach (Service service in view.List<Service>())
        {
            if (states.GetValueOrDefault(service.Id) is { } state)
            {
                Log(service.Spec.Annotations.Name, new(), state);
            }
        }
    }

    public override bool Concerns(StoreChange change) => change.Object is Resource;

    public override void Observe(StoreCommit commit)
    {
        foreach (StoreChange change in commit.Changes)
        {
            if (change is { Object: Resource resource, Old: Resource old } && JobSchedules.Stored.Read(resource) is var (id, after)
                && JobSchedules.Stored.Read(old) is var (_, before) && store.Read(view => view.Get<Service>(id)) is { } service)
            {
                Log(service.Spec.Annotations.Name, before, after);
            }
        }
    }

    public override Task StepAsync(CancellationToken ct) => Task.CompletedTask;

    private void Log(string name, JobSchedule before, JobSchedule after)
    {
        if (after.Error.Length > 0 && after.Error != before.Error)
        {
            LogInvalid(logger, name, after.Error);
        }
        if (after.HandledUntil.Seconds < before.HandledUntil?.Seconds)
        {
            LogClockCorrected(logger, name, before.HandledUntil);
        }
        if (after.LastFailure() is { } failed && failed.Number != before.LastFailure()?.Number)
        {
            LogFailed(logger, name, failed.Number, failed.Error);
        }
        JobRun? previous = before.InProgress();
        if (after.Runs.FirstOrDefault(r => r.Number == previous?.Number) is { State: State.Complete or State.Stopped } ended)
        {
            LogEnded(logger, name, ended.Number, ended.State);
        }
        if (after.InProgress() is not { } run)
        {
            return;
        }
        if (run.Number != previous?.Number)
        {
            LogStarted(logger, name, run.Number, run.StartedAt);
            if (run.StartedAt.Seconds - run.ScheduledAt?.Seconds >= LateSeconds)
            {
                LogLate(logger, name, run.Number, run.ScheduledAt!);
            }
        }
        if (run.SkippedTimes > 0 && previous is not { SkippedTimes: > 0 })
        {
            LogSkipping(logger, name, run.Number);
        }
    }

    [LoggerMessage(EventId = 8900, Level = LogLevel.Information, Message = "job {Service}: run {Run} started at {Time}")]
    private static partial void LogStarted(ILogger logger, string service, ulong run, Timestamp time);

    [LoggerMessage(EventId = 8901, Level = LogLevel.Information, Message = "job {Service}: run {Run} ended: {State}")]
    private static partial void LogEnded(ILogger logger, string service, ulong run, State state);

    [LoggerMessage(EventId = 8902, Level = LogLevel.Warning, Message = "job {Service}: run {Run} failed: {Error}")]
    private static partial void LogFailed(ILogger logger, string service, ulong run, string error);

    [LoggerMessage(EventId = 8903, Level = LogLevel.Warning, Message = "job {Service}: scheduled times are skipped until run {Run} ends")]
    private static partial void LogSkipping(ILogger logger, string service, ulong run);

    [LoggerMessage(EventId = 8904, Level = LogLevel.Warning, Message = "job {Service}: run {Run} covers all times missed since {Time}")]
    private static partial void LogLate(ILogger logger, string service, ulong run, Timestamp time);

    [LoggerMessage(EventId = 8905, Level = LogLevel.Error, Message = "job {Service} is not triggered: {Error}")]
    private static partial void LogInvalid(ILogger logger, string service, string error);

    [LoggerMessage(
        EventId = 8906,
        Level = LogLevel.Warning,
        Message = "job {Service}: the clock has stepped back from {Time}; the schedule continues from the current time")]
    private static partial void LogClockCorrected(ILogger logger, string service, Timestamp time);
}

/// <summary>Runs the <see cref="RunLogger"/>.</summary>
internal sealed class RunLoggerLoop(ClusterStore store, TimeProvider time, ILogger logger)
    : StoreWorkerLoop(store, new RunLogger(store, logger), time, logger);
