using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;
using Kind = Skep.V1.Reason.Types.Kind;
using State = Docker.Swarmkit.V1.UpdateStatus.Types.UpdateState;

namespace Skep.Manager.Why;

/// <summary>Finds changes that would unblock a service, based on why it is pending.</summary>
internal static class FixFinder
{
    private const int MaxFixes = 6;
    private const int MaxChanges = 50;

    /// <summary>The fixes for a service, the best first.</summary>
    public static IEnumerable<Fix> For(Service service, WhySnapshot cluster, ClusterStore store)
    {
        ServiceExplanation why = new ServiceExplainer(cluster).Explain(service);
        HashSet<Kind> reasons = [.. why.Reasons.Concat(why.Tasks.SelectMany(static t => t.Reasons)).Select(static r => r.Kind)];
        var fixes = new List<Fix>();
        Fix? moreMemory = MoreMemory(service, why, cluster);
        Fix? lastHealthy = ToLastHealthy(service, cluster);
        if (lastHealthy is not null)
        {
            fixes.Add(lastHealthy);
        }
        else if (service is { UpdateStatus.State: State.Paused, PreviousSpec: { } previous } && !service.AwaitsPromotion()
            && !ServiceRevisions.IsSame(previous, service.Spec))
        {
            // A forced update would overwrite the previous spec, which a rollback needs.
            fixes.Add(FixRequests.RollBack(service, "The service reverts to its previous spec."));
        }
        else if (moreMemory is null && why.Schedule is null && reasons.Overlaps([Kind.GivenUp, Kind.UpdatePaused]))
        {
            fixes.Add(TryAgain(service));
        }
        if (moreMemory is not null)
        {
            fixes.Add(moreMemory);
        }
        if (reasons.Overlaps([Kind.NoNode, Kind.NoEligibleNode]))
        {
            fixes.AddRange(new PlacementFixes(service, cluster, store).Find());
        }
        return fixes.Take(MaxFixes).Select(fix => WithPreview(fix, service, cluster));
    }

    /// <summary>Null unless the current revision has failed, and the last healthy one has another spec, and a task could start.</summary>
    public static Fix? ToLastHealthy(Service service, WhySnapshot cluster) =>
        cluster.RevisionsOf(service) is { All: [{ State: Revision.Types.State.Failed } current, ..], LastHealthy: { } healthy } revisions
        && current.Restores != healthy.Number && revisions.WhyNotRestorable(healthy) is null && !WaitsForItsData(service, cluster)
        && !RunsOnChange(service)
            ? revisions.RollBack(healthy)
            : null;

    /// <summary>Adds what a fix changes, and how many running tasks it replaces.</summary>
    public static Fix WithPreview(Fix fix, Service service, WhySnapshot cluster)
    {
        if (fix.UpdateService is { } request)
        {
            ServiceSpec spec = request.Rollback == UpdateServiceRequest.Types.Rollback.Previous ? service.PreviousSpec : request.Spec;
            var check = new DirtyCheck(new() { Spec = spec, SpecVersion = LabelLevel.Record(LabelLevel.MaxIndex, SkepLabels.Level) });
            fix.Changes.Add(SpecChanges.Between(service.Spec, spec, withValues: true).Take(MaxChanges));
            fix.ReplacedTasks = (ulong)cluster.TasksOf(service.Id)
                .Count(t => t.IsWanted() && t.Observed() == TaskState.Running && check.IsDirty(t, cluster.NodeOf(t)));
        }
        return fix;
    }

    // Such a job is often a migration, whose earlier revision must not run against newer data.
    private static bool RunsOnChange(Service service) => service.Spec.IsJob() && !SkepLabels.Of(service).IsScheduled;

    // No revision runs without its data, and the loss of that data's node may be why the current one counts as failed.
    private static bool WaitsForItsData(Service service, WhySnapshot cluster)
    {
        SwarmTask[] wanted = Array.FindAll(cluster.TasksOf(service.Id), static task => task.IsWanted());
        return wanted.Length > 0 && wanted.All(task => cluster.VolumeFaultOf(task) is not null || HasVolumeOnLostNode(task));

        bool HasVolumeOnLostNode(SwarmTask task) =>
            cluster.VolumesOf(task).Held.Any(held => TaskFacts.IsUnreachable(cluster.FindNode(held.NodeId)));
    }

    // Null unless a task has exceeded the limit that the service has now. A task that has left the history had the current spec.
    private static Fix? MoreMemory(Service service, ServiceExplanation why, WhySnapshot cluster)
    {
        if (why.Reasons.FirstOrDefault(static r => TaskErrors.IsOutOfMemory(r.EngineMessage)) is not { } reason
            || EndingExplainer.HigherMemoryLimit(service.Spec.Task) is not { } higher
            || cluster.TasksOf(service.Id).Any(t => t.Id == reason.FailedTaskId && EndingExplainer.HigherMemoryLimit(t.Spec) != higher))
        {
            return null;
        }
        ServiceSpec spec = service.Spec.Clone();
        spec.Task.Resources.Limits.MemoryBytes = higher;
        return FixRequests.Update(
            service,
            spec,
            $"Raise the memory limit to {AmountText.Size(higher)}",
            why.Schedule is null ? "Doubles the limit and replaces all tasks, including running ones." : "Doubles the limit of later runs.",
            "--memory-limit",
            EndingExplainer.FlagValue(higher));
    }

    private static Fix TryAgain(Service service)
    {
        ServiceSpec spec = service.Spec.Clone();
        spec.Task.ForceUpdate++;
        string effect = JobProgress.IsJob(service)
            ? "The whole job runs again, including completed tasks."
            : "Keeps the spec and replaces all tasks, including running ones.";
        return FixRequests.Update(service, spec, "Try again", effect, "--force");
    }
}
