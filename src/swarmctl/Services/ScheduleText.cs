using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.Specs.Schedules;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Services;

/// <summary>The next time and the past runs of a scheduled job.</summary>
internal static class ScheduleText
{
    public const string Unsupported = "the leader does not support scheduled jobs: they need Skep 0.3 or later on all managers";

    /// <summary>The job's state; null if it has no schedule, or the leader does not support them.</summary>
    public static async Task<JobSchedule?> ReadAsync(Session s, Service service, CancellationToken ct)
    {
        try
        {
            return (await new Lists.ListsClient(s.Connection.Invoker).CountsAsync(new() { ServiceId = service.Id }, cancellationToken: ct))
                .Services.FirstOrDefault()?.Schedule;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            return null;
        }
    }

    /// <summary>The state in a few words, for lists.</summary>
    public static string Brief(JobSchedule schedule, DateTimeOffset now) => schedule.Suspended ? "suspended"
        : schedule.NextAt is null ? "schedule error"
        : schedule.InProgress() is { SkippedTimes: > 0 } run ? $"{UserText.Count(run.SkippedTimes, "time")} skipped"
        : $"{(schedule.LastFailure() is null ? "" : "last run failed, ")}next run {HumanTime.Ago(schedule.NextAt, now)}";

    /// <summary>Prints the schedule and the runs; nothing for a service without a schedule.</summary>
    public static async Task WriteAsync(Session s, Service service, CancellationToken ct)
    {
        if (!SkepLabels.Of(service).IsScheduled)
        {
            return;
        }
        string name = service.Spec.Annotations.Name;
        if (await ReadAsync(s, service, ct) is not { } schedule)
        {
            s.Around.Warn($"{name}: {Unsupported}");
            return;
        }
        s.Output.WriteLine();
        s.Output.WriteLine(OneLine.Of($"Schedule of {name}: {schedule.Describe()}"));
        s.Output.WriteLine(schedule.NextAt is { } next
            ? $"Next run: {JobRuns.FormatTime(next)} ({HumanTime.Ago(next, s.Now)})"
            : $"Next run: none ({(schedule.Suspended ? "suspended: it has no replicas" : OneLine.Of(schedule.Error))})");
        if (schedule.Runs.Count == 0)
        {
            return;
        }
        TabText table = TabText.ForList().Header("Run", "Scheduled", "Started", "Duration", "State", "Skipped", "Error");
        foreach (JobRun run in schedule.Runs)
        {
            TimeSpan duration = (run.EndedAt?.ToDateTimeOffset() ?? s.Now) - run.StartedAt.ToDateTimeOffset();
            table.Line(string.Join(
                '\t',
                run.Number,
                run.ScheduledAt is { } time ? JobRuns.FormatTime(time) : "manual",
                HumanTime.Ago(run.StartedAt, s.Now),
                GoDuration.Format(TimeSpan.FromSeconds(Math.Max(0, Math.Round(duration.TotalSeconds)))),
                run.State.ToString().ToUpperInvariant(),
                run.SkippedTimes,
                OneLine.Of(run.Error)));
        }
        s.Output.WriteLine();
        s.Output.Write(table);
    }
}
