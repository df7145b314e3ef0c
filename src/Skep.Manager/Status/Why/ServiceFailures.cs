using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>Counts the failures of a service, and decides whether it is unstable. Pure.</summary>
internal static class ServiceFailures
{
    /// <summary>A service is unstable when a task, its replacement and the replacement of that have crashed.</summary>
    public const int UnstableRounds = Specs.Convergence.ServiceHealth.CrashLoopFailures;

    /// <summary>A series of crashes ends after this time without one.</summary>
    public static readonly TimeSpan QuietPeriod = TimeSpan.FromMinutes(10);

    /// <summary>The failures by service id. They survive pruning of the task history and leader changes.</summary>
    public static StoredKind<StoredFailures> Stored { get; } = new("skep.failures.v1", StoredFailures.Parser);

    /// <summary>Whether a task counts as a failure.</summary>
    public static bool IsFailure(SwarmTask task) => task.Observed() is TaskState.Failed or TaskState.Rejected;

    /// <summary>The crashes that make a service unstable; null if it is not.</summary>
    public static CrashSeries? Instability(StoredFailures? failures) =>
        failures?.Series is { Rounds: >= UnstableRounds } series ? series : null;

    /// <summary>When a series ends unless another task crashes.</summary>
    public static DateTimeOffset EndOf(CrashSeries series) => series.Last.Since.ToDateTimeOffset() + QuietPeriod;

    /// <summary>Counts a failure. Failures must come in the order of their times.</summary>
    public static void Add(StoredFailures failures, Service service, SwarmTask task, Node? node)
    {
        var at = task.ReportedAt().ToTimestamp();
        failures.Total++;
        failures.LastAt = at;

        // A rejected task has not run, a job may retry, and a task of an earlier spec says nothing about the current one.
        if (task.Observed() != TaskState.Failed || JobProgress.IsJob(service) || new DirtyCheck(service).IsDirty(task, node))
        {
            return;
        }
        EndIfQuiet(failures, task.ReportedAt());
        CrashSeries series = failures.Series ??= new() { FirstAt = at };
        series.Crashes++;
        series.Last = EndingExplainer.Explain(task, node, service.Spec.Annotations.Name);
        if (series.RoundAt is null || task.CreatedAt() >= series.RoundAt.ToDateTimeOffset())
        {
            series.Rounds++;
            series.RoundAt = at;
        }
    }

    /// <summary>Ends the series of crashes if the quiet period has passed.</summary>
    public static void EndIfQuiet(StoredFailures failures, DateTimeOffset now)
    {
        if (failures.Series is { } series && EndOf(series) <= now)
        {
            failures.Series = null;
        }
    }

    /// <summary>The reason of an unstable service, with the cause and the fix of its last crash.</summary>
    public static Reason Explain(CrashSeries series, DateTimeOffset now)
    {
        double minutes = Math.Max(1, Math.Ceiling((now - series.FirstAt.ToDateTimeOffset()).TotalMinutes));
        string span = minutes <= 120 ? UserText.Count(minutes, "minute") : UserText.Count(Math.Ceiling(minutes / 60), "hour");
        Reason reason = series.Last.Clone();
        reason.Kind = Reason.Types.Kind.Unstable;
        reason.Summary = $"unstable: {series.Crashes} crashes in {span}; last crash: {series.Last.Summary}";
        reason.Since = series.FirstAt;
        return reason;
    }
}
