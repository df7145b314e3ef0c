using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Problems;
using Skep.Scheduling;
using Skep.Specs;
using Skep.V1;
using RowState = Skep.V1.ServiceRow.Types.State;

namespace Skep.Manager.Why;

/// <summary>The problems of services. Their states are given, and this adds how bad each is, and how long it may last.</summary>
internal static class ServiceProblems
{
    // Longer than a single restart, and than the pull of a large image.
    private static readonly TimeSpan FailingDelay = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan StartingDelay = TimeSpan.FromMinutes(15);

    // Longer than the usual gap of a stop-first update.
    private static readonly TimeSpan DowntimeDelay = TimeSpan.FromSeconds(45);

    // An automatic rollback may be over between two looks.
    private static readonly TimeSpan RollbackNotice = TimeSpan.FromSeconds(30);

    // A job's result stays until its next run, so nothing else would end the problem of one that has finished after all.
    private static readonly TimeSpan UncertainJobNotice = TimeSpan.FromHours(24);

    public static IEnumerable<Problem> Find(ClusterDigest digest)
    {
        WhySnapshot cluster = digest.Snapshot();
        return digest.Services(static _ => true).OrderBy(static service => service.Rank)
            .Select(service => OfRollback(service, cluster) ?? OfState(service, cluster) ?? OfUncertainExit(service, cluster))
            .OfType<Problem>();
    }

    private static Problem? OfState(ServiceDigest service, WhySnapshot cluster)
    {
        // A scheduled job has recovered only when a run has succeeded.
        bool isWell = service.HasConverged && service is not { Schedule: not null, State: RowState.Running };
        bool testsCanaries = service.State == RowState.Updating && service.Service.AwaitsPromotion()
            && service.Count.RunningTasks > service.Count.DesiredTasks;
        if (isWell || testsCanaries)
        {
            return null;
        }
        (ProblemSeverity severity, TimeSpan? delay) = Judge(service, cluster);
        var problem = new Problem(ProblemKinds.Service, service.Service.Id, severity, delay, () => Describe(service, cluster));
        return Redundancy.AddTo(problem, service, cluster);
    }

    private static (ProblemSeverity, TimeSpan?) Judge(ServiceDigest service, WhySnapshot cluster)
    {
        ProblemSeverity severity = Problem.CriticalIf(IsOutage(service, cluster));
        return service.State switch
        {
            RowState.Paused or RowState.Unstable => (severity, TimeSpan.Zero),
            RowState.Failing => (severity, service.Schedule is null ? FailingDelay : TimeSpan.Zero),

            // The incident of the node that is down names this service.
            _ when service.Count.LostTasks > 0 && WantedTasks(service, cluster).Any(cluster.IsLost) => (severity, null),
            RowState.Waiting => (severity, FailingDelay),
            _ when WantedTasks(service, cluster).Any(task => WaitsForPerson(task, cluster)) => (severity, FailingDelay),
            _ when service.Service.Spec.IsJob() => (ProblemSeverity.NoSeverity, null),
            _ when HasLongDowntime(service, cluster) => (ProblemSeverity.Critical, TimeSpan.Zero),
            _ when cluster.TasksOf(service.Service.Id).Any(task => IsOverdue(task, cluster)) => (severity, TimeSpan.Zero),

            // No incident, but the next machine must not be rebooted yet.
            _ when cluster.TasksOf(service.Service.Id).Any(TaskFacts.IsStoppingWithMachine) => (severity, null),
            _ when IsReturningFromShutdown(service, cluster) => (severity, null),
            _ => (ProblemSeverity.NoSeverity, null),
        };
    }

    private static bool IsReturningFromShutdown(ServiceDigest service, WhySnapshot cluster) => cluster.TasksOf(service.Service.Id)
        .GroupBy(static task => (task.Slot, Node: task.Slot == 0 ? task.NodeId : ""))
        .Where(static slot => slot.Any(static task => task.IsWanted() && task.Observed() < TaskState.Running))
        .Any(static slot => TaskErrors.IsMachineShutdown(slot.Where(static t => !t.IsWanted()).MaxBy(TaskFacts.CreatedAt)?.Status));

    private static bool IsOutage(ServiceDigest service, WhySnapshot cluster) =>
        service.IsDown || (cluster.RouteOutageOf(service.Service) is { } outage && RouteOutages.IsSevere(outage));

    // A service that has never been healthy has no clients yet, and a backup or a move has its own limit.
    private static bool HasLongDowntime(ServiceDigest service, WhySnapshot cluster) => service.IsDown
        && WantedTasks(service, cluster).Any(task => IsStartingFor(task, DowntimeDelay, cluster) && !IsInOperation(task, cluster))
        && cluster.RevisionsOf(service.Service).LastHealthy is not null && DownFor(service, cluster) >= DowntimeDelay;

    private static bool IsInOperation(SwarmTask task, WhySnapshot cluster) =>
        cluster.BlockerOf(task) is StartBlocker.Held { Hold.OperationId.Length: > 0 };

    // A hold without an operation ends only when someone restores or releases the volume.
    private static bool WaitsForPerson(SwarmTask task, WhySnapshot cluster) =>
        LocalVolumes.MountsAny(task.Spec) && cluster.BlockerOf(task) is StartBlocker.Held { Hold.OperationId: "" };

    // Since the last change of a task that has ended or is stopping. A successor may have waited long beside its running predecessor.
    private static TimeSpan DownFor(ServiceDigest service, WhySnapshot cluster) => cluster.Now - cluster.TasksOf(service.Service.Id)
        .Where(static task => !task.IsWanted()).Select(TaskFacts.UpdatedAt).DefaultIfEmpty().Max();

    private static bool IsOverdue(SwarmTask task, WhySnapshot cluster) => task.IsWanted()
        ? IsStartingFor(task, StartingDelay, cluster)
        : !task.HasEnded() && !cluster.IsLost(task) && cluster.Now - task.UpdatedAt() > StartingDelay;

    private static bool IsStartingFor(SwarmTask task, TimeSpan time, WhySnapshot cluster) =>
        task.Observed() < TaskState.Running && cluster.Now - task.CreatedAt() > time;

    private static IEnumerable<SwarmTask> WantedTasks(ServiceDigest service, WhySnapshot cluster) =>
        cluster.TasksOf(service.Service.Id).Where(static task => task.IsWanted());

    private static Problem? OfRollback(ServiceDigest digest, WhySnapshot cluster)
    {
        (Service service, DateTimeOffset since) = (digest.Service, cluster.Now - RollbackNotice);
        bool hasChanged = service.UpdateStatus is not null && service.Meta.UpdatedAt?.ToDateTimeOffset() > since;
        if (!hasChanged || cluster.RevisionsOf(service).RolledBackSince(since) is not { } failed)
        {
            return null;
        }
        string summary = $"Revision {failed.Number} was rolled back: {UpdateMessages.CauseIn(failed.Message)}";
        return new(ProblemKinds.Service, service.Id, ProblemSeverity.Warning, TimeSpan.Zero, () =>
            Text(service, summary, "Correct the change, and deploy it again."));
    }

    private static Problem? OfUncertainExit(ServiceDigest digest, WhySnapshot cluster)
    {
        if (digest.UncertainExit is not { } task
            || (digest.Service.Spec.IsJob() && cluster.Now - TaskTimes.ReportedAt(task) > UncertainJobNotice))
        {
            return null;
        }
        return new(ProblemKinds.Service, digest.Service.Id, ProblemSeverity.Warning, TimeSpan.Zero, () =>
        {
            Reason reason = new ServiceExplainer(cluster).OfUncertainExit(digest.Service, task);
            return Text(digest.Service, $"It has exited, and {reason.Summary}", reason.Mend);
        });
    }

    private static ProblemText Describe(ServiceDigest service, WhySnapshot cluster)
    {
        var explainer = new ServiceExplainer(cluster);
        Reason? reason = explainer.ReasonFor(service);
        string fix = reason is { Mend.Length: > 0 } ? reason.Mend : $"See swarmctl service why {service.Name}";
        if (FixFinder.ToLastHealthy(service.Service, cluster) is { } back)
        {
            string retry = RunsDespitePause(service, cluster) && StackLabels.StackOf(service.Service.Spec.Annotations) is not null
                ? "Its tasks run again, so if the change was not the cause, deploy its stack again. Otherwise: "
                : "";
            fix = $"{retry}{back.Title}: {back.Command}";
        }
        string summary = Headline.Of(service, reason, cluster);

        // Crashes may be over, as those of a power failure are. A task without a node waits until someone acts.
        if (service.IsFailing && service.State != RowState.Waiting && explainer.WhyUnschedulable(service.Service) is { } wait)
        {
            summary = $"{summary}. A task also waits: {wait.Summary}";
            fix = wait.Mend.Length > 0 ? $"{wait.Mend.TrimEnd('.')}. For the failures: {fix}" : fix;
        }
        return Text(service.Service, summary, fix);
    }

    // As after the power failure of a node during the update.
    private static bool RunsDespitePause(ServiceDigest service, WhySnapshot cluster) => service.State == RowState.Paused
        && WantedTasks(service, cluster).All(task => task.IsHealthy(cluster.NodeOf(task)))
        && WantedTasks(service, cluster).Any(task => !new DirtyCheck(service.Service).IsDirty(task, cluster.NodeOf(task)));

    private static ProblemText Text(Service service, string summary, string fix) =>
        new(service.Spec.Annotations.Name, summary, fix, $"services/{service.Id}");
}
