using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using Skep.Manager.Why;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.Specs.Validation;
using Skep.Store;
using Action = Skep.V1.PlannedObject.Types.Action;

namespace Skep.Manager.Stacks;

/// <summary>What a deployment does to one service, regardless of the others.</summary>
/// <param name="IsRunningJob">It runs with its declared spec, and is waited for, because starting it again would interrupt it.</param>
internal sealed record ServiceChange(Action Action, bool HasNewTasks = false, bool IsRunningJob = false, bool IsForced = false)
{
    public static ServiceChange Of(ResolvedService service, ClusterStore store, WhySnapshot cluster)
    {
        if (SkepLabels.Requested(service.Spec).IsScheduled)
        {
            if (service.Stored is null)
            {
                return new(Action.Create);
            }
            bool isSame = SkepLabels.Of(service.Stored).IsScheduled && service.Spec.Equals(service.Stored.Spec);
            return new(isSame ? Action.None : Action.Update);
        }
        if (service.Stored is not { } stored)
        {
            return new(Action.Create, HasNewTasks: true);
        }
        if (stored.Spec.IsJob())
        {
            // Every update runs a job, so a new registry login and new hints for its placement wait for the next run.
            ServiceSpec wanted = DataLabels.Copy([SkepLabels.VolumeGroup, SkepLabels.BindCreate], stored.Spec, service.Spec);
            if (!IsSameButForLogin(StackNodes.Without(wanted), StackNodes.Without(stored.Spec)))
            {
                return new(Action.Update, HasNewTasks: true);
            }
            var lastRun = StepProgress.Of(stored, DateTimeOffset.MinValue, cluster);
            return lastRun.Failure is null ? new(Action.None, IsRunningJob: !lastRun.IsReady) : new(Action.Run, HasNewTasks: true);
        }

        // Only an update that replaces the tasks fills a slot that has given up. Another container spec does that by itself.
        if (IsSameButForLogin(ContainerOf(service.Spec), ContainerOf(stored.Spec))
            && StepProgress.Of(stored, cluster.Now, cluster).HasGivenUp)
        {
            return new(Action.Update, HasNewTasks: true, IsForced: true);
        }
        if (service.Spec.Equals(stored.Spec) && !stored.IsPausedByFailure())
        {
            return new(Action.None);
        }
        if (ServiceRules.Check(service.Spec).All.Count > 0)
        {
            return new(Action.Update);
        }
        ServiceSnapshot present = store.Read(view => ServiceSnapshot.Of(stored.Id, view, null));
        return new(Action.Update, present.Tasks.Any(static t => t.IsWanted())
            ? FitTrial.Of(store, present, service.Spec, cluster.Now).ReplacesTasks
            : !IsSameButForLogin(new() { Task = service.Spec.Task }, new() { Task = stored.Spec.Task }));
    }

    private static bool IsSameButForLogin(ServiceSpec spec, ServiceSpec stored)
    {
        ServiceSpec copy = spec.Clone();
        copy.Task?.Container?.PullOptions = stored.Task?.Container?.PullOptions;
        return copy.Equals(stored);
    }

    private static ServiceSpec ContainerOf(ServiceSpec spec) => new() { Task = new() { Container = spec.Task?.Container } };
}
