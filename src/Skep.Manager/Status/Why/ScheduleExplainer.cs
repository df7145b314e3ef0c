using Skep.Api;
using Skep.Specs.Schedules;
using Skep.V1;
using Kind = Skep.V1.Reason.Types.Kind;
using RowState = Skep.V1.ServiceRow.Types.State;

namespace Skep.Manager.Why;

/// <summary>Explains a scheduled job from its runs. Pure.</summary>
internal static class ScheduleExplainer
{
    /// <summary>The job's state, apart from problems with the tasks of a run in progress.</summary>
    public static RowState StateOf(JobSchedule schedule) => schedule.Suspended ? RowState.Stopped
        : schedule.Error.Length > 0 || schedule.LastFailure() is not null ? RowState.Failing
        : schedule.InProgress() is not { } run ? RowState.Scheduled
        : run.SkippedTimes > 0 ? RowState.Waiting
        : RowState.Running;

    /// <summary>The reasons, worst first.</summary>
    public static IEnumerable<Reason> Explain(JobSchedule schedule, string name)
    {
        if (schedule.HasClonedSpecVersion)
        {
            yield return new()
            {
                Kind = Kind.Schedule,
                Summary = "its schedule is suspended, because the cluster was restored as a new one, and the original may still run it",
                Mend = $"swarmctl service update --force {name}",
            };
        }
        else if (schedule.Suspended)
        {
            yield return new()
            {
                Kind = Kind.Schedule,
                Summary = "its schedule is suspended, because it has no replicas",
                Mend = $"swarmctl service scale {name}=1",
            };
        }
        if (schedule.Error.Length > 0)
        {
            yield return new()
            {
                Kind = Kind.Schedule,
                Summary = $"the leader cannot evaluate its schedule: {schedule.Error}",
                Mend = "Install or update tzdata on every manager.",
            };
        }
        if (schedule.InProgress() is { SkippedTimes: > 0 } run)
        {
            yield return new()
            {
                Kind = Kind.TimesSkipped,
                Summary = $"{UserText.Count(run.SkippedTimes, "scheduled time")} skipped, because run {run.Number} is still in progress",
                Mend = $"Choose a longer interval. If the run is stuck, replace it: swarmctl service run --replace {name}",
                Since = run.StartedAt,
            };
        }
        if (schedule.LastFailure() is { } failed)
        {
            yield return new()
            {
                Kind = Kind.RunFailed,
                Summary = $"run {failed.Number} failed: {failed.Error}",
                Mend = $"See swarmctl service logs {name}. To try again before the next time: swarmctl service run {name}",
                Since = failed.EndedAt,
            };
        }
        if (schedule.InProgress() is null && schedule.NextAt is { } next)
        {
            yield return new() { Kind = Kind.Schedule, Summary = $"its next run is at {JobRuns.FormatTime(next)}" };
        }
    }
}
