using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Store;
using Skep.V1;
using Kind = Skep.V1.Reason.Types.Kind;
using State = Docker.Swarmkit.V1.UpdateStatus.Types.UpdateState;

namespace Skep.Manager.Why;

/// <summary>Finds changes that would unblock a service, based on why it is pending.</summary>
internal static class FixFinder
{
    private const int MaxFixes = 6;

    /// <summary>The fixes for a service, the best first.</summary>
    public static IEnumerable<Fix> For(Service service, WhySnapshot cluster, ClusterStore store)
    {
        ServiceExplanation why = new ServiceExplainer(cluster).Explain(service);
        HashSet<Kind> reasons = [.. why.Reasons.Concat(why.Tasks.SelectMany(static t => t.Reasons)).Select(static r => r.Kind)];
        var fixes = new List<Fix>();
        Fix? moreMemory = MoreMemory(service, why, cluster);
        if (service is { UpdateStatus.State: State.Paused, PreviousSpec: not null })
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
        return fixes.Take(MaxFixes);
    }

    // Null unless a task has exceeded the limit that the service has now. A task that has left the history had the current spec.
    private static Fix? MoreMemory(Service service, ServiceExplanation why, WhySnapshot cluster)
    {
        if (why.Reasons.FirstOrDefault(static r => EndingExplainer.IsOutOfMemory(r.EngineMessage)) is not { } reason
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
