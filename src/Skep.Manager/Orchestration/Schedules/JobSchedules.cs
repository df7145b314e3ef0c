using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Specs.Labels;
using Skep.Specs.Schedules;
using Skep.Store;
using Skep.V1;
using State = Skep.V1.JobRun.Types.State;

namespace Skep.Manager.Orchestration;

/// <summary>The stored state of scheduled jobs, and its transitions.</summary>
internal static class JobSchedules
{
    public const int MaxRuns = 10;

    /// <summary>
    /// After a smaller step back of the clock no time is repeated. A larger one corrects a wrong clock, as in cron: waiting for that
    /// clock's time could take years.
    /// </summary>
    public static readonly TimeSpan ClockCorrection = TimeSpan.FromHours(3);

    /// <summary>The states by service.</summary>
    public static StoredKind<JobSchedule> Stored { get; } = new("skep.job-schedule.v1", JobSchedule.Parser);

    /// <summary>A copy of the stored state, adjusted to the service's spec and the clock. Null if the service has no schedule.</summary>
    public static JobSchedule? Of(Service? service, JobSchedule? stored, DateTimeOffset now)
    {
        var labels = SkepLabels.Of(service);
        if (service is null || service.PendingDelete || labels[SkepLabels.Schedule] is not { } expression)
        {
            return null;
        }
        JobSchedule state = stored?.Clone() ?? new();
        DateTimeOffset handled = state.HandledUntil?.ToDateTimeOffset() ?? DateTimeOffset.MinValue;
        (string, string, bool) settings =
            (expression, labels[SkepLabels.TimeZone] ?? "", service.Spec.ReplicatedJob?.TotalCompletions == 0);
        if (settings != (state.Schedule, state.TimeZone, state.Suspended))
        {
            // Times before the update were not missed.
            (state.Schedule, state.TimeZone, state.Suspended) = settings;
            DateTimeOffset updated = service.Meta?.UpdatedAt?.ToDateTimeOffset() ?? now;
            handled = updated > handled ? updated : handled;
        }
        Advance(state, handled - now > ClockCorrection ? now : handled);
        return state;
    }

    /// <summary>Marks all times up to one as handled, and finds the next.</summary>
    public static void Advance(JobSchedule state, DateTimeOffset until)
    {
        (state.HandledUntil, state.Error) = (until.ToTimestamp(), "");
        try
        {
            state.NextAt = state.Suspended ? null : CronSchedule.Parse(state.Schedule, state.TimeZone).NextAfter(until)?.ToTimestamp();
        }
        catch (FormatException e)
        {
            (state.NextAt, state.Error) = (null, e.Message);
        }
    }

    /// <param name="scheduledAt">Null for a run that a user has started.</param>
    public static JobRun Begin(JobSchedule state, ulong number, Timestamp? scheduledAt, DateTimeOffset now)
    {
        var run = new JobRun { Number = number, State = State.Running, ScheduledAt = scheduledAt, StartedAt = now.ToTimestamp() };
        JobRun[] runs = [run, .. state.Runs.Where(earlier => earlier.Number != number).Take(MaxRuns - 1)];
        state.Runs.Clear();
        state.Runs.Add(runs);
        state.TotalRuns++;
        return run;
    }

    /// <summary>Ends the run in progress, if there is one.</summary>
    public static void End(JobSchedule state, State result, DateTimeOffset now, string error = "")
    {
        if (state.InProgress() is { } run)
        {
            (run.State, run.EndedAt, run.Error) = (result, now.ToTimestamp(), error);
            state.FailedRuns += result == State.Failed ? 1u : 0;
            state.LastSuccessAt = result == State.Complete ? run.EndedAt : state.LastSuccessAt;
        }
    }

    /// <summary>Stores a state together with the iteration of a new run, so that no leader repeats or loses the run.</summary>
    public static void Write(WriteTransaction tx, Service service, JobSchedule state)
    {
        Stored.Put(tx, service.Id, state);
        if (state.InProgress() is { } run && run.Number != NewTask.JobIterationOf(service))
        {
            service = service.Clone();
            service.JobStatus = new() { JobIteration = new() { Index = run.Number }, LastExecution = run.StartedAt };
            tx.Update(service);
        }
    }
}
