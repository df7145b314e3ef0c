using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Specs;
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
        if (state.ClonedSpecVersion != (service.SpecVersion?.Index ?? 0))
        {
            state.ClearClonedSpecVersion();
        }
        bool isSuspended = state.HasClonedSpecVersion || service.Spec.ReplicatedJob?.TotalCompletions == 0 || service.Spec.IsStopped();
        (string, string, bool) settings = (expression, labels[SkepLabels.TimeZone] ?? "", isSuspended);
        if (settings != (state.Schedule, state.TimeZone, state.Suspended))
        {
            // Times before the update were not missed.
            (state.Schedule, state.TimeZone, state.Suspended) = settings;
            DateTimeOffset updated = service.Meta?.UpdatedAt?.ToDateTimeOffset() ?? now;
            handled = updated > handled ? updated : handled;
        }
        Advance(state, handled, now);
        return state;
    }

    /// <summary>Marks all times up to one as handled, and finds the next.</summary>
    public static void Advance(JobSchedule state, DateTimeOffset until, DateTimeOffset now)
    {
        var times = Timetable.Of(state.Schedule, state.TimeZone, until, now);
        state.HandledUntil = times.HandledUntil;
        (state.NextAt, state.Error) = state.Suspended ? (null, "") : (times.NextAt, times.Error);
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
